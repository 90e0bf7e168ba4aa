// What people do with what `devart up` has set up and the demo has left there: an admin with the login
// that was printed, and somebody in another window who only looks.

import { test } from "node:test";
import { mainPath } from "./main_path.mjs";
import { account, isIn, isLive, signIn, visitor } from "./surroundings.mjs";

const { ADMIN_EMAIL, ADMIN_PASSWORD, REALTIME_PID } = process.env;

const { watcher, made, isDone } = await mainPath("default", ADMIN_EMAIL, ADMIN_PASSWORD);

test("when live changes are interrupted people are told, and miss nothing", async () => {
  await isLive(watcher);
  const banner = watcher.getByText("Live updates are interrupted.");
  // What `devart up` has started is started again at once.
  await Promise.all([banner.waitFor(), process.kill(Number(REALTIME_PID), "SIGKILL")]);
  await made("/api/tasks", { title: "Happen meanwhile" });
  await banner.waitFor({ state: "detached" });
  await isLive(watcher);
  await isDone("Happen meanwhile");
});

test("who leaves the desk is warned, then signed out", async () => {
  const left = await visitor();
  await left.clock.install();
  await left.goto("/");
  await signIn(left, account("viewer"));
  await isIn(left);
  // This installation lets people be away for half an hour.
  await left.clock.fastForward("29:00");
  await left.getByRole("dialog", { name: "Are you still there?" }).waitFor();
  await left.clock.fastForward("01:30");
  await left.getByText("Your session has expired.").waitFor();
});
