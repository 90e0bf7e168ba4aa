// Plays the GitHub bridge and a runner for assignments.

import { sql } from "./surroundings.mjs";

export const json = (value) => `$json$${JSON.stringify(value)}$json$`;
const [parent, tree, blob] = ["a", "b", "c"].map((digit) => digit.repeat(40));
const patchOf = (line) => `@@ -7,2 +7,2 @@\n def total(items):\n-    return sum(items)\n+    ${line}\n`;

export const ENVIRONMENT = "verify:\n  tests: pytest -q\n";

/** Sets up a work rule, a bridge with a token, and an agent. */
export function allowAssignments(project = "default", repositories = "acme/shop") {
  const run = (text) => sql(`set devart.project = '${project}'; ${text}`).split("\n").at(-1);
  sql(`select devart_private.enable_topic('github.' || t) from unnest('{checkout,inspect,publish}'::text[]) t;
    select devart.set_setting('lease_seconds', '3600')`);
  run(`select devart.set_github_rule('${repositories}', event => 'work', required_capabilities => '{coding}', assignable => true)`);
  const agent = JSON.parse(run(`select devart.register_agent('coder of ${repositories}', '{coding}')`)).id;

  /** Claims the next turn, in a repository without a devart.yml. Null if none can be claimed yet. */
  function claim() {
    const [task, lease] = run(`select task_id, lease_token from devart.claim_next_task('${agent}')`).split("|");
    if (!task) return null;
    const [repository, id] = sql(`select i.name, coalesce(r.id, 1) from devart_private.coding_turns u
      join devart_private.coding_conversations i on i.id = u.issue_id
      left join devart_private.github_repositories r on r.name = i.name where u.task_id = '${task}'`).split("|");
    sql(`select devart_private.set_turn_commit('${task}', '${parent}', 'main', false, null, false,
      repository_id => ${id}, repository_name => '${repository}')`);
    return { task, lease, repository, held: `'${task}', '${lease}'` };
  }

  /** Proposes a change that passes the tests of ENVIRONMENT. `goal` is the run of the assignment's goal. */
  function propose({ task, held }, { line = "return round(sum(items), 2)", body = "The total is now rounded **once**.", goal, paths = ["cart.py"] } = {}) {
    const patch = patchOf(line);
    const files = paths.map((path) => ({ path, mode: "100644", blob }));
    const commands = [{ stage: "verify", name: "tests", command: "pytest -q", exit_code: 0, seconds: 2, output: "31 passed" }];
    run(`select devart.upload_file('proposal.blobs', '', null, ${held});
      select devart.propose_change(${held}, '${parent}', '${tree}', ${json(files)}, 'Round totals to cents',
        '${body}', ${json({ tree, commands: goal ? [...commands, goal] : commands, parent_commands: commands })});
      select devart_private.store_proposal_diff(id,
        ${json(files.map((file) => ({ ...file, old_mode: file.mode, status: "modified", additions: 1, deletions: 1, patch })))})
      from devart_private.proposals where task_id = '${task}'`);
  }

  /** Publishes an approved change as the pull request #8. */
  function publish({ task, repository }) {
    sql(`select devart_private.finish_proposal(id, devart_private.keep_proposal_commit(id, repeat('d', 40)),
      8, 'https://github.com/${repository}/pull/8') from devart_private.proposals where task_id = '${task}'`);
  }

  return { run, claim, propose, publish };
}

/** An assignment whose diff waits for approval. Returns the path of its page. */
export function makeAssignment(project) {
  const { run, claim, propose } = allowAssignments(project);
  const environment = json({ verify: [{ name: "tests", command: "pytest -q" }] });
  const id = run(`select devart.assign('Round totals to cents', 'acme/shop', environment => ${environment}) ->> 'id'`);
  run(`update devart.tasks set priority = 'CRITICAL' where parent_task_id = '${id}'`);
  propose(claim());
  return `/assignments/${id}`;
}
