// graphile-worker's side of the TypeScript lines of `peers`: prints when each job started, in
// microseconds. Run it in the folder where graphile-worker is installed.
import { createRequire } from "node:module";

const { Logger, run } = createRequire(`${process.cwd()}/`)("graphile-worker");

const concurrent = { concurrentJobs: 32, maxPoolSize: 33 };
const SETTINGS = {
  defaults: {},
  concurrent,
  batching: {
    ...concurrent,
    localQueue: { size: 500 },
    completeJobBatchDelay: 0,
    failJobBatchDelay: 0,
  },
};

const [settings, jobs] = process.argv.slice(2);
const startedUs = [];
let finish;
const finished = new Promise((resolve) => (finish = resolve));

function bench() {
  if (startedUs.push(Math.round(performance.now() * 1000)) === Number(jobs)) finish();
}

const runner = await run({
  connectionString: process.env.DATABASE_URL,
  taskList: { bench },
  // The default logger prints a line for each job, which devart's worker does not.
  logger: new Logger(() => (level, message) => {
    if (level === "error") console.error(message);
  }),
  preset: { worker: SETTINGS[settings] },
});
await Promise.race([finished, runner.promise]);
await runner.stop();
console.log(startedUs.join(" "));
