import { expect, it } from "vitest";
import { turnsOf, withoutReplays } from "./turns";

const roles: Record<string, string> = { s: "system", u: "user", a: "assistant" };
const message = (content: string) => ({ role: roles[content.charAt(0)], content });

/** Each word is a message, whose first letter is its role. The last one is the reply. */
function thread(calls: string[], more = {}, turn?: string) {
  const bodies = calls.map((call) => {
    const messages = call.split(" ").map(message);
    return { response: messages.pop(), request: { messages, ...more } };
  });
  return turnsOf(bodies, turn).map(({ sent, reply }) => [...sent, ...reply].map(({ text }) => text).join(" "));
}

it.each([
  ["the user repeats a message", ["s u a", "s u a u a"], ["s u a", "u a"]],
  ["the system prompt changes", ["s1 u1 a1", "s2 u1 a1 u2 a2"], ["s1 u1 a1", "s2 u2 a2"]],
  ["the history is trimmed", ["u1 a1", "u1 a1 u2 a2", "u2 a2 u1 a3"], ["u1 a1", "u2 a2", "u1 a3"]],
  ["two threads interleave", ["s u1 a1", "s u2 a2", "s u1 a1 u3 a3"], ["s u1 a1", "u2 a2", "u3 a3"]],
  ["a request is sent again", ["s u a1", "s u a2"], ["s u a1", "a2"]],
  ["the agent edits a reply", ["u1 a1", "u1 a9 u2 a2"], ["u1 a1", "a9 u2 a2"]],
])("each message appears once when %s", (_, calls, expected) => {
  expect(thread(calls)).toEqual(expected);
});

it("a turn of a conversation does not repeat the earlier turns", () => {
  expect(thread(["s u1 a1 u2 a2", "s u1 a1 u2 a2 u3 a3"], {}, "u2")).toEqual(["s u2 a2", "u3 a3"]);
  expect(thread(["s u1 a1 u1 a2"], {}, "u1")).toEqual(["s u1 a2"]);
  expect(thread(["s u1 a1 u2 a2"], {}, "reworded")).toEqual(["s u1 a1 u2 a2"]);
});

it("every message is new when the provider keeps the history", () => {
  expect(thread(["s u a1", "s u a2"], { previous_response_id: "r" })).toEqual(["s u a1", "u a2"]);
  expect(thread(["s u a1", "s u a2"], { thread: { type: "continue", previous_message_id: "m" } })).toEqual(["s u a1", "u a2"]);
});

it.each([
  (url: string) => ({ type: "image_url", image_url: { url } }),
  (url: string) => ({ type: "input_image", image_url: url }),
  (url: string) => ({ type: "document", source: { type: "url", url } }),
])("a request with another image or file is no repeat (%#)", (part) => {
  const calls = ["a", "b", "b"].map((url) => ({ request: { messages: [{ role: "user", content: [part(url)] }] } }));
  expect(turnsOf(calls).map(({ sent, isRepeat }) => [sent.length, isRepeat])).toEqual([[1, false], [1, false], [0, true]]);
});

it("a fork shows the first replay of an inherited call", () => {
  const calls = ["2", "other", null, "other"].map((replay_of, at) => ({ id: String(4 - at), replay_of }));
  expect(withoutReplays(calls).map(({ id }) => id)).toEqual(["1", "2"]);
});
