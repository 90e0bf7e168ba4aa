import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout } from "node:timers/promises";

export async function eventually(condition) {
  for (;;) {
    const value = await condition();
    if (value) return value;
    await setTimeout(50);
  }
}

/** Starts an agent as a process that ends with the test at the latest. */
export function start(test, key, program, parameters, options = {}) {
  const env = { ...process.env, DEVART_API_KEY: key };
  delete env.RABBITMQ_URL;
  const child = spawn(program, parameters, { env, ...options });
  test.after(() => child.kill("SIGKILL"));
  const agent = { child, output: "", closed: once(child, "close") };
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (data) => (agent.output += data));
  }
  agent.prints = (pattern) =>
    eventually(() => {
      const match = agent.output.match(pattern);
      assert.ok(match || child.stdout.readable || child.stderr.readable, agent.output);
      return match;
    });
  agent.succeeds = async () => assert.deepEqual(await agent.closed, [0, null], agent.output);
  return agent;
}
