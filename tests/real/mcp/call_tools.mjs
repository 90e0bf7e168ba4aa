// Makes the CALLS through the gateway with the official npm client, and prints the results.

import assert from "node:assert/strict";
import { Client, StreamableHTTPClientTransport } from "@modelcontextprotocol/client";

const { CALLS, GATEWAY_URL, KEY, MODE } = process.env;
const requestInit = { headers: { Authorization: `Bearer ${KEY}` } };
const results = [];
for (const [server, name, values] of JSON.parse(CALLS)) {
  const client = new Client({ name: "test", version: "1" }, { versionNegotiation: { mode: MODE } });
  const url = new URL(`${GATEWAY_URL}/mcp/${server}`);
  await client.connect(new StreamableHTTPClientTransport(url, { requestInit }));
  assert.match(client.getNegotiatedProtocolVersion(), MODE === "auto" ? /^2026/ : /^2025/);
  assert.ok((await client.listTools()).tools.some((tool) => tool.name === name));
  results.push(await client.callTool({ name, arguments: values }));
  await client.close();
}
console.log(JSON.stringify(results));
