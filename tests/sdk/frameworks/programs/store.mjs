// Tasks that share LangGraph's store. One waits for approval after its update.
import { Annotation, InMemoryStore, START, StateGraph } from "@langchain/langgraph";
import { Agent } from "devart";
import { remember } from "./store_recipe.mjs";

const agent = new Agent();
const store = new InMemoryStore();
const publish = agent.tool("publish", () => "published", { approval: true });

await agent.run(async (task) => {
  const graph = new StateGraph(Annotation.Root({ user: Annotation(), fact: Annotation(), facts: Annotation() }))
    .addNode("remember", remember(task))
    .addEdge(START, "remember")
    .compile({ store });
  const { facts } = await graph.invoke({ user: "ada", fact: task.title });
  if (task.payload.waits) await publish({});
  return { seen: facts, stored: (await store.get(["memories"], "ada")).value.facts };
});
