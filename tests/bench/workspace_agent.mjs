// The TypeScript agent of sdk_workspaces.py, which describes its payload and its result.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { Agent, TaskStopped } from "../../agents/sdk-ts/dist/index.js";

const agent = new Agent();
const now = () => performance.now() / 1000;

async function bash(command) {
  return (await promisify(execFile)("bash", ["-ec", command], { cwd: await agent.workspace() })).stdout;
}

const edit = agent.tool("edit", async (command) => {
  const started = now();
  await bash(command);
  return [started, now()];
}, { effect: "idempotent" });

async function handle({ payload, attempt }) {
  await bash(payload.prepare);
  const rows = [];
  for (const command of payload.edits) {
    const called = now();
    const [started, ended] = await edit(command);
    rows.push([started - called, now() - ended, Number(await bash(payload.probe))]);
  }
  if (attempt < payload.attempts) throw new TaskStopped("the next attempt restores the files");
  return rows;
}

await agent.run(handle, { maxTasks: 1 });
