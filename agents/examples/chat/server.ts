// The shop's web server. Its calls to devart are in turns.ts.
import { createHash, randomUUID } from "node:crypto";
import { serve } from "@hono/node-server";
import { serveStatic } from "@hono/node-server/serve-static";
import { Hono } from "hono";
import { bodyLimit } from "hono/body-limit";
import { getCookie, setCookie } from "hono/cookie";
import { csrf } from "hono/csrf";
import { HTTPException } from "hono/http-exception";
import { createTurn, listTurns, tokenFor } from "./turns.js";

const app = new Hono<{ Variables: { customer: string } }>();
app.use(csrf(), bodyLimit({ maxSize: 100 * 2 ** 20 }));

// Replace this with your sign-in. Here, each browser is a customer.
app.use(async (c, next) => {
  const session = getCookie(c, "chat_session") ?? randomUUID();
  setCookie(c, "chat_session", session, { httpOnly: true, sameSite: "Lax" });
  c.set("customer", `visitor-${createHash("sha256").update(session).digest("hex").slice(0, 16)}`);
  await next();
});

app.get("/chats/:chat", async (c) => {
  const turns = await listTurns(c.var.customer, c.req.param("chat"));
  return c.json({ apiUrl: process.env.DEVART_API_URL, turns });
});

app.post("/chats/:chat", async (c) => {
  const form = await c.req.formData();
  const text = String(form.get("text") ?? "");
  const files = form.getAll("file").filter((it) => it instanceof File);
  return c.json(await createTurn(c.var.customer, c.req.param("chat"), text, files));
});

app.post("/turns/:id/token", async (c) => {
  const token = await tokenFor(c.var.customer, c.req.param("id"));
  return token ? c.json(token) : c.notFound();
});

app.use(serveStatic({ root: "dist/page" }));

app.onError((error, c) => {
  if (error instanceof HTTPException) return error.getResponse();
  const status = "status" in error && error.status;
  if (status === 404 || status === 413 || status === 422) return c.text(error.message, status);
  console.error(error);
  return c.text("Support is not available. Please try again later.", 500);
});

serve({ fetch: app.fetch, hostname: "127.0.0.1", port: Number(process.env.PORT ?? 3100) }, (it) => {
  console.log(`The chat is at http://127.0.0.1:${it.port}`);
});
