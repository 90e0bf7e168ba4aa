// DBOS's TypeScript worker, which runs in the folder of the peers. load.py describes the orders.
import { createRequire } from "node:module";
import { createInterface } from "node:readline";

const { DBOS } = createRequire(`${process.cwd()}/`)("@dbos-inc/dbos-sdk");

async function steps(count) {
  for (let number = 0; number < count; number++) await DBOS.runStep(async () => "", { name: "step" });
}

const handle = DBOS.registerWorkflow(steps);
DBOS.setConfig({ name: "bench", systemDatabaseUrl: process.env.DATABASE_URL, logLevel: "error" });
await DBOS.launch();
for await (const line of createInterface(process.stdin)) {
  const order = JSON.parse(line);
  for (let started = 0; started < order.tasks; started++) await handle(order.count);
  console.log("done");
}
await DBOS.shutdown();
