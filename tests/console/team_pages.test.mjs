// Every page and tab as the members of a second project see it. The screenshots are named
// team-ROLE-PAGE, in .devart/screenshots.

import assert from "node:assert/strict";
import { test } from "node:test";
import { makeAssignment } from "./assigned.mjs";
import { inspect } from "./inspection.mjs";
import { allPages, goTo, isLoaded, makeThings, member, sql, startRealtime } from "./surroundings.mjs";

sql(`select devart.create_project('support');
  set devart.project = 'support';
  select devart.set_member_budget(50);
  insert into devart.budgets (scope, budget_usd, period) values ('project', 500, 'month')`);
makeThings("support");
const assignment = makeAssignment("support");
await startRealtime();

for (const role of ["admin", "viewer"]) {
  test(`no page is refused to a team's ${role}, suggests a clone's command, or fails axe`, async () => {
    const page = await member("support", role, "/", { viewport: { width: 1360, height: 720 } });
    const main = page.getByRole("main");
    const refused = new Set();
    page.on("response", (it) => it.status() >= 400 && refused.add(it.url()));
    const look = async (title) => {
      await isLoaded(page);
      await inspect(page, `team ${role} ${title}`.toLowerCase().match(/[a-z]+/g).join("-"));
      assert.doesNotMatch(await main.innerText(), /\.devart\/bin|devart demo/, title);
    };
    for (const { entry, tab } of await allPages(page)) {
      await goTo(page, entry, tab);
      await look(tab ?? entry);
      for (const inner of (await main.getByRole("tab").all()).slice(1)) {
        await inner.click();
        await inner.and(page.locator("[aria-selected=true]")).waitFor();
        await look(`${tab ?? entry} ${await inner.innerText()}`);
      }
    }
    await page.goto(`/p/support${assignment}`);
    await main.getByRole("region", { name: "Diff" }).waitFor();
    await look("assignment");
    assert.deepEqual([...refused], []);
    await page.close();
  });
}
