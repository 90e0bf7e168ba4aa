import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { admin, assertTask, call, eventually, register, setting, start } from "./support.mjs";

const paced = fileURLToPath(new URL("paced-agent.mjs", import.meta.url));
const PYTHON_AGENT = `
from devart import AgentSDK

with AgentSDK.from_env() as sdk:
    sdk.run(lambda task: "python", max_tasks=1)
`;

test("a workflow passes through Python, a killed TypeScript agent and a shell", async (t) => {
  const [python, typescript, shell] = await Promise.all([register(), register(), register()]);
  const template = (key, agent, more) => ({
    key,
    title_template: key,
    required_capabilities: [agent.capability],
    max_retries: 0,
    ...more,
  });
  const workflow = await admin("POST", "/workflows", {
    name: python.capability,
    templates: [
      template("a", python),
      template("b", typescript, {
        depends_on: ["a"],
        payload_template: { text: "{{ tasks.a.result }}" },
      }),
      template("c", shell, { depends_on: ["b"], title_template: "{{ tasks.b.result }}" }),
    ],
  });
  const run = await admin("POST", `/workflows/${workflow.id}/trigger`, {});

  await start(t, python.key, setting("DEVART_TEST_PYTHON"), ["-c", PYTHON_AGENT]).succeeds();

  const killed = start(t, typescript.key, process.execPath, [paced]);
  const [, id] = await killed.prints(/running second of (.+)\./);
  const [, lease_token] = await killed.prints(/lease (.+)/);
  killed.child.kill("SIGKILL");
  await killed.closed;
  // Saves waiting a minute for the lease to expire.
  const credential = { "X-Agent-Key": typescript.key };
  await call(credential, "POST", `/tasks/${id}/extend-lease`, { lease_token, seconds: 1 });

  const restarted = start(t, typescript.key, process.execPath, [paced]);
  restarted.child.stdin.end();
  await restarted.succeeds();
  assert.match(killed.output, /running first/);
  assert.doesNotMatch(restarted.output, /running first/);
  await assertTask(id, { status: "DONE", result: "python typescript", attempt: 2 });

  const command = ["agent", "run", "--no-sandbox", "--", "sh", "-c", 'read -r text; echo "$text shell"'];
  const runner = start(t, shell.key, setting("DEVART_TEST_CLI"), command);
  const ended = await eventually(async () => {
    assert.equal(runner.child.exitCode, null, runner.output);
    const { status } = await admin("GET", `/workflow-runs/${run.id}`);
    return status !== "RUNNING" && status;
  });
  assert.equal(ended, "COMPLETED", runner.output);
  const { items } = await admin("GET", `/tasks?agent_id=${shell.id}`);
  assert.deepEqual(items.map((task) => task.result), ["python typescript shell"]);
});
