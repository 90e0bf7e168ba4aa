// Edits a file in one call, and hangs in the middle of the next.
import { appendFileSync } from "node:fs";
import { Agent } from "devart";

const agent = new Agent();
await agent.run(async (task) => {
  const path = await task.workspace();
  await agent.tool("first", () => appendFileSync(`${path}/log`, "first "), { effect: "idempotent" })();
  await agent.tool("second", () => {
    appendFileSync(`${path}/log`, "half");
    console.log(`hangs in ${path}.`);
    return new Promise(() => undefined);
  }, { effect: "idempotent" })();
});
