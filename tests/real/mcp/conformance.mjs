// Runs the conformance suite, whose path is the argument, for each supported revision. It cannot
// send a credential, so a proxy on the loopback interface adds one.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer, request } from "node:http";

const authorization = `Bearer ${process.env.DEVART_AGENT_KEY}`;
const proxy = createServer((incoming, outgoing) => {
  const options = { method: incoming.method, headers: { ...incoming.headers, authorization } };
  const forwarded = request(process.env.DEVART_MCP_URL, options, (response) => {
    response.pipe(outgoing.writeHead(response.statusCode, response.headers));
  });
  incoming.pipe(forwarded).on("error", () => outgoing.destroy());
});
await once(proxy.listen(0, "127.0.0.1"), "listening");
const url = `http://127.0.0.1:${proxy.address().port}/mcp`;

let failed = false;
for (const revision of ["2026-07-28", "2025-11-25", "2025-06-18"]) {
  const expected = `${import.meta.dirname}/expected-failures-${revision}.yml`;
  const options = ["--url", url, "--spec-version", revision, "--expected-failures", expected];
  const suite = spawn(process.argv[2], ["server", ...options], { stdio: "inherit" });
  const [code] = await once(suite, "exit");
  failed ||= code !== 0;
}
process.exit(failed ? 1 : 0);
