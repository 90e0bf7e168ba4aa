// The shop's web server. It stores no messages.
import { createHash, randomUUID } from "node:crypto";
import { serve } from "@hono/node-server";
import { serveStatic } from "@hono/node-server/serve-static";
import { Devart } from "devart";
import { Hono } from "hono";
import { bodyLimit } from "hono/body-limit";
import { getCookie, setCookie } from "hono/cookie";
import { csrf } from "hono/csrf";
import { HTTPException } from "hono/http-exception";

const app = new Hono<{ Variables: { customer: string } }>();
app.use(csrf(), bodyLimit({ maxSize: 100 * 2 ** 20 }));

// Replace this with your sign-in. Here, each browser is a customer.
app.use(async (c, next) => {
  const session = getCookie(c, "chat_session") ?? randomUUID();
  setCookie(c, "chat_session", session, { httpOnly: true, sameSite: "Lax" });
  c.set("customer", `visitor-${createHash("sha256").update(session).digest("hex").slice(0, 16)}`);
  await next();
});

const devart = new Devart();

app.all("/chats/:chat", (c) =>
  devart.serveChat(c.req.raw, {
    capability: "chat",
    customer: c.var.customer,
    conversation: `${c.var.customer}/${c.req.param("chat")}`,
    budget_usd: 0.5,
    lease_seconds: 10,
    on_question: process.env.ON_QUESTION ?? "wait",
    origin: process.env.ORIGIN,
  }),
);

app.use(serveStatic({ root: "dist/page" }));

app.onError((error, c) => {
  if (error instanceof HTTPException) return error.getResponse();
  console.error(error);
  return c.text("Support is not available. Please try again later.", 500);
});

serve({ fetch: app.fetch, hostname: "127.0.0.1", port: Number(process.env.PORT ?? 3100) }, (it) => {
  console.log(`The chat is at http://127.0.0.1:${it.port}`);
});
