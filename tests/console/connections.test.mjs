// A user connects an account at a tool server, for a task that waits in the inbox.

import assert from "node:assert/strict";
import { test } from "node:test";
import { ask, ROOT, signedIn, sql, until } from "./surroundings.mjs";

await until("the gateway has its server", () => sql("select count(*) from devart.gateways where tool_server_ids <> '{}'") === "1");
sql("select devart.register_agent('clerk')");
const ada = await signedIn("supervisor");
const { body: task } = await ask(ada, "POST", "/api/tasks", { title: "Add a note" });
const shoot = (name) => ada.screenshot({ path: `${ROOT}/.devart/screenshots/connections-${name}.png` });

/** Calls a tool in a new attempt. */
async function addNote() {
  const token = sql("select devart.gateway_token(c.task_id, c.lease_token) from devart.agents a, devart.claim_next_task(a.id) c");
  const response = await fetch(`${process.env.GATEWAY_URL}/mcp/notes`, {
    method: "POST",
    headers: { authorization: `Bearer ${token}`, "content-type": "application/json", accept: "application/json, text/event-stream" },
    body: JSON.stringify({ jsonrpc: "2.0", id: 1, method: "tools/call", params: { name: "add_note", arguments: { text: "a" } } }),
  });
  return response.text();
}

test("only the task's user is offered the link, and the approval then names the account", async () => {
  assert.match(await addNote(), /waiting for an account/);
  const other = await signedIn("admin");
  await other.goto(`/connect?server=notes&user=${task.created_by}`);
  await other.getByRole("button", { name: "Continue" }).click();
  await other.getByText("This link is for another user.").waitFor();
  await other.goto("/inbox");
  await other.getByText("Only the user who created the task").waitFor();
  assert.equal(await other.getByRole("button", { name: "Connect notes" }).count(), 0);
  await other.close();

  await ada.goto("/inbox");
  await ada.getByRole("button", { name: "Connect notes" }).waitFor();
  await shoot("inbox");
  await ada.getByRole("button", { name: "Connect notes" }).click();
  await ada.getByText("Agents will use your account").waitFor();
  await shoot("begin");
  await ada.getByRole("button", { name: "Continue" }).click();
  await ada.getByLabel("Name").fill("ada");
  await ada.getByRole("button", { name: "Allow" }).click();
  await ada.getByRole("heading", { name: "notes is connected" }).waitFor();

  assert.match(await addNote(), /waiting for approval/);
  await ada.goto("/inbox");
  await ada.getByRole("definition").getByText(/^user supervisor-/).waitFor();
});

test("a connection is listed with its owner, and removed after a confirmation", async () => {
  await ada.goto("/tools?tab=servers");
  const row = ada.getByRole("row", { name: /supervisor-.*Connected/ });
  await row.waitFor();
  await shoot("list");
  await row.getByRole("button", { name: "Disconnect" }).click();
  await ada.getByRole("dialog").getByRole("button", { name: "Disconnect" }).click();
  await ada.getByText("No connections.").waitFor();
});
