// Plays the GitHub bridge and a runner for assignments in acme/shop.

import { sql } from "./surroundings.mjs";

const json = (value) => `$json$${JSON.stringify(value)}$json$`;
const [parent, tree, blob] = ["a", "b", "c"].map((digit) => digit.repeat(40));
const patch = "@@ -7,2 +7,2 @@\n def total(items):\n-    return sum(items)\n+    return round(sum(items), 2)\n";

export const ENVIRONMENT = "verify:\n  tests: pytest -q\n";

/** Sets up a work rule, a bridge with a token, and an agent. */
export function allowAssignments(project = "default") {
  const run = (text) => sql(`set devart.project = '${project}'; ${text}`).split("\n").at(-1);
  sql(`select devart_private.enable_topic('github.' || t) from unnest('{checkout,inspect,publish}'::text[]) t;
    select devart.set_setting('lease_seconds', '3600')`);
  run("select devart.set_github_rule('acme/shop', event => 'work', required_capabilities => '{coding}', assignable => true)");
  const agent = JSON.parse(run("select devart.register_agent('coder', '{coding}')")).id;

  /** Claims the next turn, in a repository without a devart.yml. */
  function claim() {
    const [task, lease] = run(`select task_id, lease_token from devart.claim_next_task('${agent}')`).split("|");
    sql(`select devart_private.set_turn_commit('${task}', '${parent}', 'main', false, null, false,
      repository_id => 1, repository_name => 'acme/shop')`);
    return { task, lease, held: `'${task}', '${lease}'` };
  }

  /** Proposes a change that passes the tests of ENVIRONMENT. */
  function propose({ task, held }) {
    const file = { path: "cart.py", mode: "100644", blob };
    const commands = [{ stage: "verify", name: "tests", command: "pytest -q", exit_code: 0, seconds: 2, output: "31 passed" }];
    run(`select devart.upload_file('proposal.blobs', '', null, ${held});
      select devart.propose_change(${held}, '${parent}', '${tree}', ${json([file])}, 'Round totals to cents',
        'The total is now rounded **once**.', ${json({ tree, commands })});
      select devart_private.store_proposal_diff(id,
        ${json([{ ...file, old_mode: file.mode, status: "modified", additions: 1, deletions: 1, patch }])})
      from devart_private.proposals where task_id = '${task}'`);
  }

  /** Publishes an approved change as the pull request #8. */
  function publish({ task }) {
    sql(`select devart_private.finish_proposal(id, devart_private.keep_proposal_commit(id, repeat('d', 40)),
      8, 'https://github.com/acme/shop/pull/8') from devart_private.proposals where task_id = '${task}'`);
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
