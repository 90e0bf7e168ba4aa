import assert from "node:assert/strict";
import { test } from "node:test";
import {
  account,
  createTask,
  isIn,
  isLive,
  NIGHTLY,
  signedIn,
  signIn,
  sql,
  startAgent,
  startRealtime,
  visitor,
} from "./surroundings.mjs";

let killRealtime = await startRealtime();
const creator = await signedIn("supervisor", "/tasks");
const watcher = await signedIn("viewer", "/tasks");

/** The card of a task, in this column of the board that somebody watches. */
function card(column, title) {
  return watcher.getByRole("region", { name: column }).getByRole("link", { name: title });
}

test("a task that somebody creates appears in another window, and moves as an agent works", async () => {
  // Otherwise the other window might just ask now and then.
  await isLive(watcher);
  await createTask(creator, "Count the words");
  await card("To do", "Count the words").waitFor();

  const agent = startAgent(sql("select devart.register_agent('counter') ->> 'api_key'"));
  assert.equal(await agent.takes(), "Count the words");
  await card("In progress", "Count the words").waitFor();
  agent.goOn();
  await card("Done", "Count the words").waitFor();
  await agent.kill();
});

test("a changed setting appears without a reload", async () => {
  const page = await signedIn("viewer", "/settings?q=max_rescues");
  const row = page.getByRole("listitem").filter({ hasText: "max_rescues" });
  await row.getByText("10 times", { exact: true }).waitFor();
  await isLive(page);
  // The second change cannot arrive by the fetch that follows a subscription.
  for (const value of ["7", "8"]) {
    sql(`select devart.set_setting('max_rescues', '${value}')`);
    await row.getByText(`${value} times`, { exact: true }).waitFor();
  }
  await page.context().close();
});

test("when live changes are interrupted people are told, and miss nothing", async () => {
  await isLive(watcher);
  const banner = watcher.getByText("Live updates are interrupted.");
  await killRealtime();
  await banner.waitFor();
  sql("select devart.create_task('Happened meanwhile')");
  killRealtime = await startRealtime();
  await banner.waitFor({ state: "detached" });
  await isLive(watcher);
  await card("To do", "Happened meanwhile").waitFor();
  sql("select devart.create_task('Happened after it')");
  await card("To do", "Happened after it").waitFor();
});

test("one table whose changes come no more is asked for, then followed again", NIGHTLY, async () => {
  const page = await visitor();
  let endTasks;
  await page.routeWebSocket(/\/realtime\//, (socket) => {
    socket.connectToServer();
    // As the service does when a token has run out.
    endTasks = () => socket.send('[null, null, "realtime:console:tasks", "phx_close", {}]');
  });
  await page.goto("/tasks");
  await signIn(page, account("viewer"));
  await isIn(page);
  await isLive(page);
  endTasks();
  await page.getByText("Live updates are interrupted.").waitFor();
  await isLive(page);
});

test("a channel that is joined but reports an error is polled until changes flow again", NIGHTLY, async () => {
  const page = await visitor();
  let report;
  await page.routeWebSocket(/\/realtime\//, (socket) => {
    socket.connectToServer();
    report = (status) => {
      const payload = { extension: "postgres_changes", status, message: "", channel: "console:tasks" };
      socket.send(JSON.stringify([null, null, "realtime:console:tasks", "system", payload]));
    };
  });
  await page.goto("/tasks");
  await signIn(page, account("viewer"));
  await isLive(page);
  report("error");
  await page.locator("[data-connection=polling]").waitFor();
  report("ok");
  await isLive(page);
});

test("what is new moves nothing that somebody points at or reads", NIGHTLY, async () => {
  await watcher.goto("/tasks");
  await isLive(watcher);
  const column = watcher.getByRole("region", { name: "To do" });
  await column.hover();
  sql("select devart.create_task('Comes below the pointer')");
  await column.getByRole("button", { name: "1 new" }).waitFor();
  assert.equal(await card("To do", "Comes below the pointer").count(), 0);
  await watcher.getByRole("heading", { name: "Tasks", level: 1 }).hover();
  await card("To do", "Comes below the pointer").waitFor();

  const ask = (title) => sql(`select devart.create_task('${title}', needs_approval => true)`);
  ask("Read by somebody");
  await watcher.goto("/inbox");
  await watcher.getByRole("article", { name: "Read by somebody" }).waitFor();
  ask("Asked meanwhile");
  const news = watcher.getByRole("button", { name: "1 new" });
  await news.waitFor();
  const asked = watcher.getByRole("list").getByRole("button", { name: "Asked meanwhile" });
  assert.equal(await asked.count(), 0);
  await news.click();
  await asked.waitFor();
  await watcher.getByRole("article", { name: "Read by somebody" }).waitFor();
});

test("a filtered list announces what comes into it, once", NIGHTLY, async () => {
  await watcher.goto("/tasks?view=table&status=TODO");
  await isLive(watcher);
  const news = watcher.getByRole("button", { name: /^\d+ new$/ });
  sql("select devart.create_task('Comes into the list')");
  await news.click();
  await watcher.getByRole("row", { name: "Comes into the list" }).waitFor();
  assert.equal(await news.count(), 0);

  sql("select devart.create_task('Comes, too')");
  await news.waitFor();
  // With other filters it is another list, which has it already.
  await watcher.getByRole("button", { name: "Clear: Status" }).click();
  await watcher.getByRole("row", { name: "Comes, too" }).waitFor();
  assert.equal(await news.count(), 0);
});

test("a change that overtakes a list's response is not lost", NIGHTLY, async () => {
  await watcher.goto("/tasks?view=table");
  await isLive(watcher);
  await watcher.getByRole("row", { name: "Comes, too" }).waitFor();
  sql("select devart.create_task('Overtaken')");
  const news = watcher.getByRole("button", { name: "1 new" });
  await news.waitFor();

  const cancelled = (name) => watcher.getByRole("row", { name }).getByText("Cancelled");
  await watcher.route(/\/api\/tasks\?/, async (route) => {
    const response = await route.fetch();
    // Changes arrive in order, so the visible row shows that the page has received both.
    for (const title of ["Overtaken", "Comes, too"]) {
      sql(`select devart.cancel_task(id) from devart.tasks where title = '${title}' and status = 'TODO'`);
    }
    await cancelled("Comes, too").waitFor();
    await route.fulfill({ response });
  });
  await news.click();
  await cancelled("Overtaken").waitFor();
  await watcher.unrouteAll({ behavior: "ignoreErrors" });
});
