// The console's main path: a project's admin works, and a viewer watches in another window.

import assert from "node:assert/strict";
import { test } from "node:test";
import { ask, createTask, inProject, isIn, isLive, isRed, member, pressed, register, signIn, startAgent, until, visitor } from "./surroundings.mjs";

/** Declares the tests. Returns what later tests need to continue from there. */
export async function mainPath(project, email, password) {
  const page = await visitor();
  const watcher = await member(project, "viewer", "/tasks");
  let agent;

  /** The card of a task, in this column of the board that the other one watches. */
  function card(column, title) {
    return watcher.getByRole("region", { name: column }).getByRole("link", { name: title });
  }

  /** What the API makes for the admin. */
  async function made(path, body) {
    const answer = await ask(page, "POST", path, body);
    assert.equal(answer.status, 201, JSON.stringify(answer.body));
    return answer.body;
  }

  /** The agent does the next task, which is this one, and others see it. */
  async function isDone(title) {
    assert.equal(await agent.takes(), title);
    await card("In progress", title).waitFor();
    agent.goOn();
    await card("Done", title).waitFor();
  }

  test("somebody signs in, registers an agent, asks for something, and all see it done", async () => {
    await page.goto(inProject(project, "/agents"));
    await signIn(page, email, password);
    await isIn(page);
    const { shown, key } = await register(page, "counter");
    agent = startAgent(key);
    await shown.getByText("The agent is connected").waitFor();
    await shown.getByRole("button", { name: "I have saved the key" }).click();

    await page.getByRole("navigation").getByRole("link", { name: "Tasks" }).click();
    await isLive(watcher);
    await createTask(page, "Count the words");
    await isDone("Count the words");
  });

  test("who only looks is offered nothing else, and refused", async () => {
    for (const name of ["Create task", "Stop"]) {
      const button = (window) => window.getByRole("button", { name, exact: true });
      await button(page).waitFor();
      assert.equal(await button(watcher).count(), 0, name);
    }
    assert.equal((await ask(watcher, "POST", "/api/tasks", { title: "Mine" })).status, 403);
  });

  test("a run is watched to its end, and the budget that it spends is red until it is raised", async () => {
    const { id } = await made("/api/services", { name: "word-model", budget_usd: 0.75 });
    const step = (key, cost, after) => ({
      key,
      title_template: key,
      depends_on: after,
      payload_template: { cost, service_id: id },
    });
    const templates = [step("collect", "0.25", []), step("write", "0.50", ["collect"])];
    await made("/api/workflows", { name: "word-report", templates });
    const budgetIn = (window) => window.getByRole("article").filter({ hasText: "word-model" });
    await watcher.goto(inProject(project, "/services"));
    await budgetIn(watcher).getByText("$0.75 left").waitFor();
    await until("it is not red", async () => !(await isRed(budgetIn(watcher))));

    await page.goto(inProject(project, "/workflows"));
    await page.getByRole("button", { name: "Run word-report" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Start run" }).click();
    const graph = page.getByRole("group", { name: "Task templates of this run of word-report" });
    for (const [key, cost] of [["collect", "$0.25"], ["write", "$0.50"]]) {
      const shown = (text) => graph.getByRole("button", { name: key }).getByText(text).waitFor();
      assert.equal(await agent.takes(), key);
      await shown("In progress");
      agent.goOn();
      await shown(cost);
    }
    await page.getByText("Completed, v1").waitFor();
    await until("it is red", () => isRed(budgetIn(watcher)));

    await page.goto(inProject(project, "/services"));
    await budgetIn(page).getByRole("button", { name: "Raise budget" }).click();
    const form = page.getByRole("dialog", { name: "Raise the budget of word-model" });
    await form.getByRole("textbox", { name: "New limit" }).fill("5");
    await form.getByRole("button", { name: "Raise budget" }).click();
    await budgetIn(watcher).getByText("$4.25 left").waitFor();
    await until("it is not red any more", async () => !(await isRed(budgetIn(watcher))));
    await watcher.goto(inProject(project, "/tasks"));
  });

  test("among all that waits, somebody finds and approves a task by keyboard alone", async () => {
    const title = "Send the invoices";
    await made("/api/tasks", { title, needs_approval: true });
    const { body: inbox } = await ask(page, "GET", "/api/inbox?limit=200");
    const { id } = inbox.items.find((item) => item.title === title);
    // Nobody approves what they have asked for.
    const other = await member(project, "supervisor");
    await pressed(other, "g", "i");
    const opened = (url) => url.searchParams.get("item");
    await other.waitForURL(opened);
    while (opened(new URL(other.url())) !== id) {
      const before = other.url();
      await other.keyboard.press("j");
      await other.waitForURL((url) => url.href !== before);
    }
    const article = other.getByRole("article", { name: title });
    await article.locator("button:not([aria-disabled])", { hasText: "Approve" }).waitFor();
    await other.keyboard.press("Control+Enter");
    await isDone(title);
  });

  test("one stops everything for all to see, and lets it go on", async () => {
    const [question, action, stopped] =
      project === "default"
        ? ["Stop everything?", "Stop everything", "Everything is stopped."]
        : [`Stop the project ${project}?`, "Stop this project", "This project is stopped."];
    await isLive(watcher);
    await page.getByRole("button", { name: "Stop", exact: true }).click();
    const form = page.getByRole("dialog", { name: question });
    await form.getByLabel("Reason").fill("The model talks nonsense");
    await form.getByRole("button", { name: action }).click();
    for (const window of [page, watcher]) await window.getByText(stopped).waitFor();
    await made("/api/tasks", { title: "Wait for better times" });
    await card("To do", "Wait for better times").waitFor();

    await page.getByRole("button", { name: "Resume all work" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Resume all work" }).click();
    await isDone("Wait for better times");
  });

  return { page, watcher, made, isDone };
}
