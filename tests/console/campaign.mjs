// Starts a campaign, and plays the GitHub bridge and a runner for it.

import { allowAssignments, json } from "./assigned.mjs";
import { sql, until } from "./surroundings.mjs";

export const GOAL = "! git grep -n 'return sum('";

function goalRun(exit_code) {
  const output = exit_code === 0 ? "" : "report.py:12:    return sum(rows)";
  return { stage: "goal", name: "goal", command: GOAL, exit_code, seconds: 1, output };
}

/** A campaign over these repositories of the owner `shops`. Its turns wait to be claimed. */
export async function startCampaign(names) {
  const work = allowAssignments("default", "shops/*");
  const listed = names.map((name, at) => ({ id: 100 + at, name: `shops/${name}` }));
  const assign = {
    repositories: { match: ["shops/*"] },
    prompt: "Round totals to cents",
    goal: GOAL,
    environment: { verify: [{ name: "tests", command: "pytest -q" }] },
  };
  const definition = {
    name: "round-totals",
    budget_usd: 100,
    templates: [{ key: "shops", assign }],
  };
  sql(`select devart_private.report_github_bridge('token', false, false, null);
    select devart_private.report_repositories(${json(listed)});
    select devart.create_workflow(${json(definition)})`);
  const id = sql(
    "select devart.trigger_workflow(id) from devart.workflows where name = 'round-totals'",
  );
  const turns = `parent_task_id in (select id from devart.tasks where workflow_run_id = '${id}')`;
  await until(
    "each repository has a turn",
    () => Number(sql(`select count(*) from devart.tasks where ${turns}`)) === names.length,
  );
  // Other tasks may wait for any agent.
  sql(`update devart.tasks set priority = 'CRITICAL' where ${turns}`);

  /** Claims every turn, and runs the goal on its base. Returns them by repository. */
  function claimAll(isMet = () => false) {
    const claimed = names
      .map(() => work.claim())
      .map((turn) => [turn.repository.split("/")[1], turn]);
    for (const [name, { held }] of claimed) {
      work.run(`select devart.task_checkout(${held}, runs_goals => true);
        select devart.report_goal(${held}, ${json(goalRun(isMet(name) ? 0 : 1))})`);
    }
    return Object.fromEntries(claimed);
  }

  /** Proposes a change, whose goal exits with `exit_code`. */
  function propose(turn, { line, exit_code = 0 } = {}) {
    work.propose(turn, {
      line,
      body: `Totals of ${turn.repository} are rounded.`,
      goal: goalRun(exit_code),
    });
  }

  function fail({ held }, error) {
    work.run(`select devart.report_task_failure(${held}, '${error}', retryable => false)`);
  }

  return { id, path: `/runs/${id}`, claimAll, propose, fail, work };
}

/** A campaign with a waiting diff, a failure and a met goal. Returns the path of its page. */
export async function makeCampaign() {
  const { path, claimAll, propose, fail } = await startCampaign(["books", "games", "toys"]);
  const { books, games } = claimAll((name) => name === "toys");
  propose(books);
  fail(games, "setup failed: npm ci exited with 1");
  return path;
}
