// The tests need a running API and gateway with the model `mock`; see README.md.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { Agent } from "devart";
import { eventually } from "./process.mjs";

export { eventually, start } from "./process.mjs";

export function setting(name) {
  assert.ok(process.env[name], `${name} is not set; see agents/sdk-ts/README.md`);
  return process.env[name];
}

export async function call(credential, method, path, body) {
  const response = await fetch(`${setting("DEVART_API_URL")}/api${path}`, {
    method,
    headers: { ...credential, "Content-Type": "application/json" },
    body: JSON.stringify(body),
  });
  const text = await response.text();
  assert.ok(response.ok, `${method} ${path}: ${response.status} ${text}`);
  return text && JSON.parse(text);
}

export function admin(method, path, body) {
  return call({ Authorization: `Bearer ${setting("DEVART_ADMIN_TOKEN")}` }, method, path, body);
}

/** Registers an agent with a capability of its own. */
export async function register(options = {}) {
  const capability = `ts-${randomUUID()}`;
  const { id, api_key: key } = await admin("POST", "/agents/register", {
    name: capability,
    capabilities: [capability],
  });
  const warnings = [];
  const logger = { warn: (message) => warnings.push(message) };
  const agent = new Agent({ apiKey: key, logger, ...options });
  return {
    id,
    key,
    capability,
    agent,
    warnings,
    run: (handler, more) =>
      agent.run(handler, { maxTasks: 1, waitSeconds: 1, handleSignals: false, ...more }),
    async create(fields) {
      const task = { title: "A test", required_capabilities: [capability], ...fields };
      return (await admin("POST", "/tasks", task)).id;
    },
  };
}

/** Asserts some fields of a task, and returns it. */
export async function assertTask(id, expected) {
  const task = await admin("GET", `/tasks/${id}`);
  const actual = Object.fromEntries(Object.keys(expected).map((name) => [name, task[name]]));
  assert.deepEqual(actual, expected, JSON.stringify(task));
  return task;
}

/** Waits for a task's pending approval request. */
export function pending(taskId) {
  return eventually(async () => {
    const { items } = await admin("GET", "/approvals?status=PENDING&limit=200");
    return items.find((item) => item.subject_id === taskId);
  });
}

export async function decide(taskId, decision) {
  const approval = await pending(taskId);
  const supervisor = { Authorization: `Bearer ${setting("DEVART_TOKEN")}` };
  const body = { decision, comment: "Ada decided." };
  await call(supervisor, "POST", `/approvals/${approval.id}/decision`, body);
  return approval;
}
