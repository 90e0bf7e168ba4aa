// Tells the mock model what to reply, since it cannot think. A real model needs none of this.
import type { LanguageModelMiddleware } from "ai";

type Prompt = Parameters<NonNullable<LanguageModelMiddleware["transformParams"]>>[0]["params"]["prompt"];

export const mockScript: LanguageModelMiddleware = {
  async transformParams({ params }) {
    const text = direction(params.prompt, params.tools?.some((it) => it.name === "list_notes"));
    return { ...params, prompt: [...params.prompt, { role: "user", content: [{ type: "text", text }] }] };
  },
};

function direction(prompt: Prompt, hasNotes = false): string {
  const results = prompt.flatMap((it) => (it.role === "tool" ? it.content : [])).filter((it) => it.type === "tool-result");
  const refunded = results.flatMap(({ toolName, output }) =>
    toolName === "refund" && output.type === "json" ? [output.value as { order: string; amount: string }] : [],
  ).at(-1);
  const sent = prompt.filter((it) => it.role === "user").map((it) => it.content);
  const [earlier, text = ""] = [-2, -1].map((at) => sent.at(at)?.findLast((it) => it.type === "text")?.text);
  const order = /A-\d+/.exec(text)?.[0];

  const result = prompt.at(-1)?.role === "tool" ? results.at(-1) : undefined;
  if (result) {
    const value = result.output.type === "text" ? result.output.value : "";
    if (result.toolName === "list_notes") return say(/The notes of [^"]*/.exec(JSON.stringify(result.output))?.[0] ?? "I cannot read them.");
    if (result.toolName === "track_parcel") return say(value);
    if (result.toolName === "ask_customer" && /^A-\d+$/.test(value)) return refund(value);
    if (result.output.type !== "json") return say("I have not refunded anything.");
    return say(`Order ${refunded?.order} is refunded. The money will be back in your account within five days.`);
  }
  if (/notes/i.test(text)) return hasNotes ? call("list_notes", {}) : say("I cannot read your notes without your account.");
  if (/how much/i.test(text) && refunded) return say(`You get ${refunded.amount} back.`);
  if (/refund/i.test(text)) {
    if (refunded && (order ?? refunded.order) === refunded.order) return say(`Order ${refunded.order} is already refunded.`);
    return order ? refund(order) : call("ask_customer", { question: "Which order should I refund?" });
  }
  if (/where/i.test(text)) return call("track_parcel", { order: order ?? "A-1001" });
  const files = sent.flat().length - sent.length;
  const seen = files > 0 ? `I can see ${files} of your files. ` : "";
  return say(seen + (earlier ? `Earlier you wrote: ${earlier.slice(0, 200)}` : "I am a mock model. Ask me for a refund."));
}

function refund(order: string): string {
  // Like a real model, it words the reason differently each time that it is asked.
  return `mock:reword${call("refund", { order, reason: "The customer asked for it" })}`;
}

function say(text: string): string {
  return `mock:delay=${process.env.MOCK_DELAY_MS || 60} mock:say=${text}`;
}

function call(tool: string, input: object): string {
  return `\ncall ${tool} ${JSON.stringify(input)}`;
}
