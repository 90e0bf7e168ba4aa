// Handles one task in two steps. The second step finishes when standard input ends.
import { text } from "node:stream/consumers";
import { Agent } from "devart";

function printLease(url, request) {
  if (url.endsWith("/step-names")) console.log(`lease ${JSON.parse(request.body).lease_token}`);
  return fetch(url, request);
}

async function handle(task) {
  const first = await task.step("first", () => {
    console.log("running first");
    return `${task.payload.text} typescript`;
  }, { effect: "pure" });
  return task.step("second", async () => {
    console.log(`running second of ${task.id}.`);
    await text(process.stdin);
    return first;
  }, { effect: "pure" });
}

await new Agent({ fetch: printLease }).run(handle, { maxTasks: 1 });
process.exit();
