// devart's TypeScript worker. load.py describes the orders.
import { createInterface } from "node:readline";
import { Agent } from "../../../agents/sdk-ts/dist/index.js";

const agent = new Agent();

async function handle(task) {
  for (let number = 0; number < task.payload.count; number++) {
    await task.step(`step ${number}`, () => "", { effect: "pure" });
  }
}

for await (const line of createInterface(process.stdin)) {
  const order = JSON.parse(line);
  for (let created = 0; created < order.tasks; created++) {
    const response = await fetch(`${process.env.DEVART_API_URL}/api/tasks`, {
      method: "POST",
      headers: { Authorization: `Bearer ${process.env.DEVART_TOKEN}`, "Content-Type": "application/json" },
      body: JSON.stringify({ title: "bench", payload: order }),
    });
    if (!response.ok) throw new Error(await response.text());
  }
  await agent.run(handle, { concurrency: order.at_once, maxTasks: order.tasks });
  console.log("done");
}
