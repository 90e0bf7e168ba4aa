// The official npm client, in each supported revision.

import assert from "node:assert/strict";
import { Client, StreamableHTTPClientTransport } from "@modelcontextprotocol/client";

const revisions = {
  "2026-07-28": { versionNegotiation: { mode: "auto" } },
  "2025-11-25": { versionNegotiation: { mode: "legacy" } },
  "2025-06-18": {
    versionNegotiation: { mode: "legacy" },
    supportedProtocolVersions: ["2025-06-18"],
  },
};

for (const [revision, options] of Object.entries(revisions)) {
  const client = new Client({ name: "test", version: "1" }, options);
  const headers = { Authorization: `Bearer ${process.env.DEVART_TASK_TOKEN}` };
  const url = new URL(process.env.DEVART_MCP_URL);
  await client.connect(new StreamableHTTPClientTransport(url, { requestInit: { headers } }));
  assert.equal(client.getNegotiatedProtocolVersion(), revision);
  const { tools } = await client.listTools();
  assert.ok(tools.some((tool) => tool.name === "get_budget"));
  const child = await client.callTool({ name: "create_child_task", arguments: { title: revision } });
  assert.equal(child.structuredContent.title, revision);
  const refused = await client.callTool({ name: "get_task", arguments: {} });
  assert.equal(refused.isError, true);
  await client.close();
}
