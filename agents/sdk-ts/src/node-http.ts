// A request with `node:http` takes half of the CPU time that it takes with `fetch`.
import type * as http from "node:http";

/** What `fetch` sends. Firewalls refuse a request without a user agent. */
const DEFAULT_HEADERS = { "user-agent": "node", accept: "*/*" };
const HAVE_NO_BODY = new Set([204, 205, 304]);
const runtime: { navigator?: { userAgent?: string } } = globalThis;

/** Like `fetch`, for a request and a response that are both small. Undefined outside Node.js. */
export const nodeFetch = runtime.navigator?.userAgent?.startsWith("Node.js") ? send : undefined;

function send(url: string, { method, headers, body, signal }: RequestInit): Promise<Response> {
  const { request } = process.getBuiltinModule(/^https/i.test(url) ? "node:https" : "node:http") as typeof http;
  return new Promise((resolve, reject) => {
    const options = { method, headers: { ...DEFAULT_HEADERS, ...Object.fromEntries(headers as Headers) } };
    const sent = request(url, options, (response) => {
      const chunks: Uint8Array[] = [];
      response.on("error", reject).on("data", (it: Uint8Array) => chunks.push(it));
      response.on("end", () => {
        const { statusCode: status = 0, headers: { "content-type": type = "", "retry-after": after = "" } } = response;
        const text = HAVE_NO_BODY.has(status) ? null : Buffer.concat(chunks).toString();
        if (status < 200 || status > 599) reject(new Error(`status ${status}`));
        else resolve(new Response(text, { status, headers: { "Content-Type": type, "Retry-After": after } }));
      });
    });
    signal?.addEventListener("abort", () => sent.destroy(new Error(String(signal.reason))));
    sent.on("error", reject).end(body);
  });
}
