// devart's side of the TypeScript lines of `peers`: prints when each task started, in microseconds.
import { Agent } from "../../agents/sdk-ts/dist/index.js";

const startedUs = [];

function handle() {
  startedUs.push(Math.round(performance.now() * 1000));
}

await new Agent().run(handle, { concurrency: 32, maxTasks: Number(process.argv[2]) });
console.log(startedUs.join(" "));
