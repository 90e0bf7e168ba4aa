//! Runs with assignments in the database. The tests take the place of the bridge and the runner.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use uuid::Uuid;

use super::Issues;
use super::assignments::assert_refused;
use crate::support::Caller;
use crate::support::budget::{charge_spent, service};
use crate::support::projects::Project;
use crate::support::queue::{claim, complete};

/// Their ids are their positions, from 1.
const NAMES: [&str; 6] = [
    "acme/a", "acme/b", "acme/c", "acme/d", "acme/old", "other/x",
];

fn quoted(value: &Value) -> String {
    format!("'{}'", value.to_string().replace('\'', "''"))
}

/// A workflow whose template `all` assigns in these repositories, followed by `after`.
fn workflow(patterns: &[&str], max_parallel: u32) -> Value {
    json!({"name": "w", "templates": [
        {"key": "all", "max_parallel": max_parallel,
         "assign": {"repositories": {"match": patterns}, "prompt": "Fix {{ '{{' }} x }}"}},
        {"key": "after", "title_template": "after", "depends_on": ["all"]}]})
}

fn id_of(value: &Value) -> Result<Uuid> {
    Ok(serde_json::from_value(value.clone())?)
}

impl Issues {
    async fn with_repositories() -> Result<Self> {
        let mut it = Self::assignable(", needs_approval => true").await?;
        it.list(&NAMES).await?;
        Ok(it)
    }

    async fn list(&mut self, names: &[&str]) -> Result<()> {
        let row = |(id, name): (u32, &&str)| {
            let topics = Vec::from_iter((id < 3).then_some("python"));
            json!({"id": id, "name": name, "topics": topics, "is_archived": *name == "acme/old",
                "is_fork": *name == "acme/fork", "is_read_only": *name == "acme/theirs",
                "default_branch": "main"})
        };
        let rows = json!(Vec::from_iter((1..).zip(names).map(row)));
        self.run(
            "insert into devart_private.github_bridge (credential) values ('token')
             on conflict do nothing",
        )
        .await?;
        let call = format!("report_repositories({})", quoted(&rows));
        Ok(self.as_bridge(call).await.map(drop)?)
    }

    async fn act(&self, call: &str) -> sqlx::Result<Value> {
        self.call_as(self.approver, call).await
    }

    /// Applies a workflow and starts it, with further arguments that begin with a comma.
    async fn launch(&self, definition: &Value, more: &str) -> Result<Uuid> {
        let created = format!("(devart.create_workflow({})).id", quoted(definition));
        id_of(
            &self
                .act(&format!("devart.trigger_workflow({created}{more})"))
                .await?,
        )
    }

    /// The campaign after maintenance.
    async fn campaign(&self, run: Uuid) -> Result<Value> {
        for _ in 0..3 {
            let done = self.world.db.maintain().await?;
            assert!(
                done["put_off"].is_null() && done["failed"].is_null(),
                "{done}"
            );
        }
        Ok(self.act(&format!("devart.campaign('{run}')")).await?)
    }

    /// The run's status, and each row's state.
    async fn states(&self, run: Uuid) -> Result<String> {
        let campaign = self.campaign(run).await?;
        let rows = campaign["assignments"].as_array().context("no rows")?;
        let state = |row: &Value| match row["status"] == "BLOCKED" {
            true => json!("blocked"),
            false => row["state"].clone(),
        };
        let words = [campaign["status"].clone()]
            .into_iter()
            .chain(rows.iter().map(state));
        let words = Vec::from_iter(words.map(|it| it.as_str().unwrap_or("-").to_owned()));
        Ok(words.join(" "))
    }

    async fn row(&self, run: Uuid, index: usize) -> Result<Value> {
        Ok(self.campaign(run).await?["assignments"][index].take())
    }

    /// The current turn of a row, which the bridge has checked out.
    async fn turn_of(&mut self, run: Uuid, index: usize) -> Result<Uuid> {
        let row = self.row(run, index).await?;
        let (turn, name) = (id_of(&row["turn_id"])?, quoted(&row["repository"]));
        let name = name.replace('"', "");
        let id = format!("(select id from devart_private.github_repositories where name = {name})");
        self.run(&format!(
            "select devart_private.set_turn_commit('{turn}', 'head', 'main', false, null, false,
                 repository_id => {id}, repository_name => {name})"
        ))
        .await?;
        Ok(turn)
    }

    async fn break_row(&mut self, run: Uuid, index: usize) -> Result<()> {
        let turn = self.turn_of(run, index).await?;
        Ok(self
            .run(&format!(
                "select devart_private.fail_turn('{turn}', 'It broke.')"
            ))
            .await?)
    }

    async fn decide_row(&mut self, run: Uuid, index: usize, decision: &str) -> Result<()> {
        let turn = self.turn_of(run, index).await?;
        let proposal = self.propose(turn, "a").await?;
        assert_eq!(self.row(run, index).await?["has_waiting_diff"], true);
        self.decide(proposal, decision).await?;
        if decision == "approve" {
            self.finish(proposal).await?;
        }
        Ok(())
    }

    async fn end_pull(&self, run: Uuid, index: usize, state: &str) -> Result<()> {
        let id = id_of(&self.row(run, index).await?["id"])?;
        let issue = format!("(devart_private.issue_of_assignment('{id}')).id");
        let report = format!("select devart_private.report_pull({issue}, '{state}', now())");
        Ok(self.run(&report).await?)
    }

    async fn on_row(&self, run: Uuid, index: usize, function: &str) -> Result<Value> {
        let id = id_of(&self.row(run, index).await?["id"])?;
        Ok(self.act(&format!("devart.{function}('{id}')")).await?)
    }

    async fn template_status(&self, run: Uuid, key: &str) -> sqlx::Result<Value> {
        let query = format!("select status from devart.run_templates($1) where key = '{key}'");
        self.read(&query, run).await
    }

    async fn alerts(&self, run: Uuid) -> sqlx::Result<Value> {
        let kinds = "array(select kind from devart.alerts where key = 'run ' || $1 order by id)";
        self.read(kinds, run).await
    }

    async fn count_turns(&self) -> sqlx::Result<Value> {
        let count = "select count(*) from devart_private.coding_turns where task_id <> $1";
        self.read(count, Uuid::nil()).await
    }
}

#[tokio::test]
async fn a_failure_harms_no_other_repository_and_a_retry_takes_only_it() -> Result<()> {
    let mut it = Issues::with_repositories().await?;
    let run = it.launch(&workflow(&["acme/*"], 2), "").await?;
    assert_eq!(
        it.states(run).await?,
        "RUNNING queued queued blocked blocked"
    );
    let first = id_of(&it.row(run, 0).await?["id"])?;
    assert_eq!(
        it.read("devart.assignment($1) -> 'prompt'", first).await?,
        "Fix {{ x }}"
    );
    let retry = format!("devart.retry_run('{run}')");
    assert_refused(it.act(&retry).await, "none of its assignments has failed");

    it.decide_row(run, 0, "approve").await?;
    assert_eq!(
        it.states(run).await?,
        "RUNNING in_review queued blocked blocked"
    );
    it.break_row(run, 1).await?;
    it.break_row(run, 2).await?;
    it.on_row(run, 3, "cancel_task").await?;
    assert_eq!(
        it.states(run).await?,
        "RUNNING in_review failed failed cancelled"
    );
    assert_eq!(it.alerts(run).await?, json!(["campaign_failing"]));

    it.act(&retry).await?;
    assert_eq!(
        it.states(run).await?,
        "RUNNING in_review queued blocked cancelled"
    );
    it.decide_row(run, 1, "reject").await?;
    it.break_row(run, 2).await?;
    assert_eq!(
        it.states(run).await?,
        "RUNNING in_review rejected failed cancelled"
    );
    it.end_pull(run, 0, "merged").await?;
    assert_eq!(
        it.states(run).await?,
        "FAILED merged rejected failed cancelled"
    );
    assert_eq!(it.alerts(run).await?, json!(["campaign_failing"]));
    assert_refused(
        it.on_row(run, 2, "retry_task").await,
        "Retry the run instead",
    );

    it.act(&retry).await?;
    assert_eq!(
        it.states(run).await?,
        "RUNNING merged rejected queued cancelled"
    );
    assert_eq!(it.count_turns().await?, 7);
    it.decide_row(run, 2, "approve").await?;
    it.end_pull(run, 2, "merged").await?;
    assert_eq!(
        it.states(run).await?,
        "COMPLETED merged rejected merged cancelled"
    );
    assert_eq!(it.template_status(run, "after").await?, "SKIPPED");
    Ok(())
}

#[tokio::test]
async fn no_run_proposes_open_or_declined_work_again() -> Result<()> {
    let mut it = Issues::with_repositories().await?;
    let mut definition = workflow(&["acme/*"], 3);
    let first = it.launch(&definition, "").await?;
    for index in [0, 1] {
        it.decide_row(first, index, "approve").await?;
    }
    it.list(&["acme/a2", "acme/b", "acme/c", "acme/d"]).await?;
    definition["templates"][0]["assign"]["prompt"] = json!("Other words");
    definition["templates"][0]["assign"]["base"] = json!("main");
    let fork = it
        .act(&format!("devart.fork_run('{first}', 'all')"))
        .await?;
    let all_open = format!("COMPLETED{}", " already_open".repeat(4));
    for run in [it.launch(&definition, "").await?, id_of(&fork)?] {
        assert_eq!(it.states(run).await?, all_open);
        assert_eq!(it.alerts(run).await?, json!([]));
    }
    assert_eq!(it.count_turns().await?, 3);
    let matched = it
        .act(r#"devart.match_repositories('{"match": ["acme/a*"]}')"#)
        .await?;
    assert_eq!(
        matched["repositories"][0]["open_assignments"][0]["run_id"],
        json!(first)
    );

    it.decide_row(first, 2, "reject").await?;
    it.act(&format!("devart.cancel_run('{first}')")).await?;
    it.end_pull(first, 1, "closed").await?;
    let next = it.launch(&definition, "").await?;
    assert_eq!(
        it.states(next).await?,
        "RUNNING already_open declined declined queued"
    );
    let why = it.row(next, 1).await?["error"].to_string();
    assert!(why.contains("#7 for this work was closed"), "{why}");
    it.act(&format!("devart.retry_run('{first}')")).await?;
    assert_eq!(
        it.states(first).await?,
        "RUNNING in_review closed rejected already_open"
    );

    it.on_row(next, 1, "retry_task").await?;
    it.decide_row(next, 1, "reject").await?;
    it.decide_row(next, 3, "reject").await?;
    it.on_row(next, 2, "retry_task").await?;
    assert_eq!(
        it.states(next).await?,
        "COMPLETED already_open rejected queued rejected"
    );
    it.decide_row(next, 2, "approve").await?;
    it.end_pull(next, 2, "merged").await?;
    let last = it.launch(&definition, "").await?;
    assert_eq!(
        it.states(last).await?,
        "COMPLETED already_open declined already_merged declined"
    );
    definition["templates"][0]["assign"]["base"] = json!("release");
    let other = it.launch(&definition, "").await?;
    assert_eq!(
        it.states(other).await?,
        "RUNNING queued queued queued blocked"
    );
    Ok(())
}

#[tokio::test]
async fn only_a_first_run_that_needs_nothing_doubts_its_goal() -> Result<()> {
    let mut it = Issues::with_repositories().await?;
    for (goal, second, is_doubted) in [
        ("a", None, true),
        ("a", None, false),
        ("b", Some("failed"), false),
    ] {
        let mut definition = workflow(&["acme/a", "acme/b"], 2);
        definition["templates"][0]["assign"]["goal"] = json!(goal);
        let run = it.launch(&definition, "").await?;
        let first = id_of(&it.row(run, 0).await?["id"])?;
        let turn = id_of(&it.row(run, 1).await?["turn_id"])?;
        let second = second.map_or("null".to_owned(), |it| format!("'{it}'"));
        it.run(&format!(
            "select devart_private.end_assignment(t, 'not_needed', null) from devart.tasks t
             where id = '{first}';
             update devart_private.coding_turns set goal_on_base = {second} where task_id = '{turn}'"
        ))
        .await?;
        assert_eq!(it.campaign(run).await?["advice"], Value::Null);
        it.break_row(run, 1).await?;
        let advice = it.campaign(run).await?["advice"].take();
        assert_eq!(advice.is_string(), is_doubted, "{goal} {second}");
    }
    Ok(())
}

#[tokio::test]
async fn a_dependent_waits_for_the_merge_and_a_run_fails_only_after_its_assignments() -> Result<()>
{
    let mut it = Issues::with_repositories().await?;
    let definition = json!({"name": "w", "templates": [
        {"key": "library", "assign": {"repository": "acme/a", "prompt": "Add"}},
        {"key": "none", "assign": {"repositories": {"match": ["other/*"]}, "prompt": "Use"}},
        {"key": "users", "depends_on": ["library"], "assign": {"prompt": "Use",
            "repositories": {"match": ["*"], "except": ["acme/A"], "topic": "python"}}}]});
    let run = it.launch(&definition, "").await?;
    it.decide_row(run, 0, "approve").await?;
    assert_eq!(it.states(run).await?, "RUNNING in_review");
    assert_eq!(it.alerts(run).await?, json!(["campaign_failing"]));
    it.end_pull(run, 0, "merged").await?;
    assert_eq!(it.states(run).await?, "RUNNING merged queued");
    assert_eq!(it.row(run, 1).await?["repository"], "acme/b");
    it.decide_row(run, 1, "reject").await?;
    assert_eq!(it.states(run).await?, "FAILED merged rejected");
    let reason = it
        .read("select reason from devart.workflow_runs where id = $1", run)
        .await?;
    assert!(
        reason
            .to_string()
            .contains("none failed: No repository matches"),
        "{reason}"
    );
    Ok(())
}

#[tokio::test]
async fn a_planners_names_are_untrusted_and_each_bad_one_fails_alone() -> Result<()> {
    let mut it = Issues::with_repositories().await?;
    it.run(&format!(
        "{}, assignable => true, needs_approval => false)",
        super::RULE
    ))
    .await?;
    let definition = json!({"name": "w", "templates": [
        {"key": "plan", "title_template": "plan", "required_capabilities": ["plan"]},
        {"key": "each", "depends_on": ["plan"], "for_each": "tasks.plan.result",
         "assign": {"repository": "{{ item }}", "prompt": "Fix it"}}]});
    let run = it.launch(&definition, "").await?;
    let planner = it.world.db.agent(&["plan"]).await?;
    let held = claim(&it.world.db.owner, planner.id)
        .await?
        .context("no plan")?;
    let names = json!(["ACME/a", "acme/a", "other/x", "acme/gone", "a b", 7]);
    let (task, token) = (held.task_id, held.lease_token);
    let complete = format!(
        "devart.complete_task('{task}', '{token}', {})",
        quoted(&names)
    );
    it.call_as(planner.caller(), &complete).await?;
    assert_eq!(
        it.states(run).await?,
        "RUNNING queued already_open failed failed failed failed"
    );
    for (index, cause) in [
        (2, "No work rule"),
        (3, "does not list"),
        (4, "repository's name"),
    ] {
        let error = it.row(run, index).await?["error"].to_string();
        assert!(error.contains(cause), "{error}");
    }
    it.decide_row(run, 0, "reject").await?;

    let workflow = quoted(&workflow(&["acme/b"], 1));
    let start = format!(
        "select devart_private.begin_run(s.run) is null from devart_private.start_run(
             (devart.create_workflow({workflow})).id, null, null, $1, '{{\"trust\": \"external\"}}') s"
    );
    it.read(&start, run).await?;
    let untrusted = it
        .read(
            "select id from devart.workflow_runs where started_by = $1",
            run,
        )
        .await?;
    let row = it.row(id_of(&untrusted)?, 0).await?;
    assert_eq!(
        (&row["status"], &row["turn_id"]),
        (&json!("AWAITING_APPROVAL"), &Value::Null)
    );
    let admin = it.world.db.person("admin").await?;
    let approve = format!(
        "devart.decide_approval('{}', 'approve')",
        id_of(&row["approval_id"])?
    );
    it.call_as(admin, &approve).await?;
    assert_eq!(it.states(id_of(&untrusted)?).await?, "RUNNING queued");

    let stranger = Project::create(&it.world.db, "strangers").await?;
    let stranger = stranger.member(&it.world.db, "admin").await?;
    let campaign = format!("devart.campaign('{run}')");
    assert_refused(it.call_as(stranger, &campaign).await, "No run has the id");
    Ok(())
}

#[tokio::test]
async fn a_run_gets_its_budget_and_one_increase_lets_all_of_it_continue() -> Result<()> {
    let mut it = Issues::with_repositories().await?;
    let mut definition = workflow(&["acme/a", "acme/b", "acme/c"], 3);
    definition["budget_usd"] = json!(9);
    let run = it.launch(&definition, ", budget_usd => 1").await?;
    let paid = service(&it.world.db.owner, "model", "100").await?;
    for index in 0..3 {
        let turn = it.turn_of(run, index).await?;
        it.begin(turn).await?;
        if index == 0 {
            charge_spent(&it.world.db.owner, paid, "0.8", Some(turn)).await?;
        }
        it.read(
            &format!("devart.dispatch_task('{paid}', 0.5, task_id => $1)"),
            turn,
        )
        .await?;
    }
    assert_eq!(
        it.states(run).await?,
        "RUNNING needs_approval needs_approval needs_approval"
    );
    let campaign = it.campaign(run).await?;
    let costs = [
        &campaign["cost_usd"],
        &campaign["assignments"][0]["cost_usd"],
    ];
    assert_eq!(costs.map(Value::as_f64), [Some(0.8); 2]);
    assert_eq!(campaign["budget_requests"], 3);
    assert_eq!(campaign["assignments"][0]["waits_for_budget"], true);
    let raise = format!(
        "select devart.update_budget(id, '{{\"budget_usd\": 5}}') from devart.budgets
         where scope_id = '{run}'"
    );
    it.run(&raise).await?;
    assert_eq!(it.states(run).await?, "RUNNING queued queued queued");

    let fork = id_of(&it.act(&format!("devart.fork_run('{run}', 'all')")).await?)?;
    let plain = it.launch(&definition, "").await?;
    let schedule = it
        .act("devart.create_schedule('s', 'w', '@daily', budget_usd => 3)")
        .await?;
    assert_eq!(schedule["overlap"], "allow");
    let scheduled = "select (devart_private.make_start(s)).run_id from devart.schedules s
        where id = $1";
    let scheduled = id_of(&it.read(scheduled, id_of(&schedule["id"])?).await?)?;
    for (run, usd) in [(fork, 1.0), (plain, 9.0), (scheduled, 3.0)] {
        assert_eq!(it.campaign(run).await?["budget_usd"].as_f64(), Some(usd));
    }
    Ok(())
}

#[tokio::test]
async fn patterns_leave_out_what_cannot_be_assigned_and_names_do_not() -> Result<()> {
    let it = Issues::with_repositories().await?;
    for (selection, names, left_out) in [
        (
            json!({"match": ["*"]}),
            "acme/a acme/b acme/c acme/d",
            [1, 0],
        ),
        (
            json!({"match": ["ACME/*"], "topic": "python"}),
            "acme/a acme/b",
            [0, 0],
        ),
        (
            json!({"match": ["acme/*"], "except": ["*/b", "acme/c"]}),
            "acme/a acme/d",
            [1, 0],
        ),
        (
            json!({"match": ["acme/_*", "acme/old", "x/y"]}),
            "acme/old x/y",
            [0, 0],
        ),
    ] {
        let found = it
            .act(&format!(
                "devart.match_repositories({})",
                quoted(&selection)
            ))
            .await?;
        let rows = found["repositories"].as_array().context("no list")?;
        let listed = Vec::from_iter(rows.iter().filter_map(|it| it["name"].as_str()));
        assert_eq!(listed.join(" "), names);
        assert_eq!(
            json!([found["archived"], found["not_assignable"]]),
            json!(left_out)
        );
    }
    let wrong = it
        .act(r#"devart.match_repositories('{"match": ["acme"]}')"#)
        .await;
    assert_refused(wrong, "repositories.match has \"acme\"");
    let digests = r#"select count(distinct devart_private.digest_of_diff(
            jsonb_build_array(jsonb_build_object('path', 'a', 'patch', p)), false))
        from unnest(array[e'@@ -1 +1 @@\n x\n-a\n+b', e'@@ -9 +9 @@\n-a\n+b\n y', e'-a\n+b ']) p
        where $1 is not null"#;
    assert_eq!(it.read(digests, Uuid::nil()).await?, 2);
    Ok(())
}

#[tokio::test]
async fn a_match_leaves_out_forks_and_reveals_only_the_projects_repositories() -> Result<()> {
    let mut it = Issues::with_repositories().await?;
    it.list(&["acme/a", "acme/fork", "acme/theirs", "other/Secret"])
        .await?;
    let matched = async |caller: Caller, selection: Value| {
        let call = format!("devart.match_repositories({})", quoted(&selection));
        it.call_as(caller, &format!("{call} - 'listed_at'")).await
    };
    let admin = it.world.db.person("admin").await?;
    let all = matched(admin, json!({"match": ["*"]})).await?;
    let counts = ["forks", "read_only", "not_assignable"].map(|it| &all[it]);
    assert_eq!(counts, [1, 1, 1]);
    assert_eq!(all["repositories"].as_array().map(Vec::len), Some(1));
    let named = matched(admin, json!({"match": ["acme/fork"]})).await?;
    assert_eq!(named["repositories"][0]["name"], "acme/fork");

    let project = Project::create(&it.world.db, "strangers").await?;
    let stranger = project.member(&it.world.db, "admin").await?;
    // Each pair is a repository that exists and one that does not.
    for (caller, pair) in [
        (stranger, ["acme/a", "acme/z"]),
        (stranger, ["other/secret", "other/secrex"]),
        (it.approver, ["other/secret", "other/secrex"]),
    ] {
        let mut seen = [String::new(), String::new()];
        for (name, seen) in pair.into_iter().zip(&mut seen) {
            for selection in [
                json!({"match": [format!("{name}*")]}),
                json!({"match": [name]}),
                json!({"match": [name], "topic": "none"}),
                json!({"match": [name], "except": ["*"]}),
                json!({"match": ["x/*"], "except": [name]}),
            ] {
                let mut definition = workflow(&[], 1);
                definition["templates"][0]["assign"]["repositories"] = selection.clone();
                let apply = format!("(devart.create_workflow({})).name", quoted(&definition));
                let is_applied = it.call_as(caller, &apply).await.is_ok();
                let found = matched(caller, selection).await?;
                *seen += &format!("{found} {is_applied}").replace(name, "NAME");
            }
        }
        assert_eq!(seen[0], seen[1]);
    }
    let typo = json!({"match": ["acme/*"], "except": ["acme/a", "acme/z", "acne/a"]});
    let unknown = matched(it.approver, typo).await?["unknown_except"].take();
    assert_eq!(unknown, json!(["acme/z", "acne/a"]));
    Ok(())
}

#[tokio::test]
async fn a_prompt_with_the_repositorys_name_is_the_same_work_after_a_rename() -> Result<()> {
    let mut it = Issues::with_repositories().await?;
    it.list(&["acme/Api"]).await?;
    let launch = async |it: &Issues, name: &str, verb: &str| {
        let template = |key: &str, item: &str, repository: &str| {
            json!({"key": key, "for_each": format!("['{item}']"), "assign": {
                "repository": repository, "prompt": format!("{verb} the Api of {{{{ item }}}}.")}})
        };
        let templates = [
            template("full", &format!("acme/{name}"), "{{ item }}"),
            template("short", name, "acme/{{ item }}"),
        ];
        let definition = json!({"name": "w", "templates": templates});
        it.launch(&definition, "").await
    };
    let first = launch(&it, "Api", "Fix").await?;
    it.decide_row(first, 0, "approve").await?;
    it.decide_row(first, 1, "reject").await?;
    for name in ["shop", "store"] {
        it.list(&[&format!("acme/{name}")]).await?;
        let again = launch(&it, name, "Fix").await?;
        assert_eq!(it.states(again).await?, "COMPLETED already_open declined");
    }
    let other = launch(&it, "store", "Test").await?;
    assert_eq!(it.states(other).await?, "RUNNING queued queued");
    Ok(())
}

#[tokio::test]
async fn a_reopened_pull_request_is_followed_again_and_its_merge_counts() -> Result<()> {
    let mut it = Issues::with_repositories().await?;
    let run = it.launch(&workflow(&["acme/*"], 1), "").await?;
    it.decide_row(run, 0, "approve").await?;
    it.end_pull(run, 0, "closed").await?;
    assert_eq!(
        it.states(run).await?,
        "RUNNING closed queued blocked blocked"
    );
    it.end_pull(run, 0, "open").await?;
    assert_eq!(it.row(run, 0).await?["status"], "WAITING");
    it.end_pull(run, 0, "merged").await?;
    // It had no place, so it frees none.
    assert_eq!(
        it.states(run).await?,
        "RUNNING merged queued blocked blocked"
    );
    for index in 1..4 {
        it.decide_row(run, index, "approve").await?;
        it.end_pull(run, index, "merged").await?;
    }
    it.campaign(run).await?;
    assert_eq!(it.template_status(run, "after").await?, "IN_PROGRESS");

    // The run has ended before the merge, and its assignment needed an approval to start.
    let mut definition = workflow(&["acme/a"], 1);
    definition["name"] = json!("other");
    definition["templates"][0]["needs_approval"] = json!(true);
    let run = it.launch(&definition, "").await?;
    let approval = id_of(&it.row(run, 0).await?["approval_id"])?;
    let approve = format!("devart.decide_approval('{approval}', 'approve')");
    it.call_as(it.world.db.person("admin").await?, &approve)
        .await?;
    it.decide_row(run, 0, "approve").await?;
    it.end_pull(run, 0, "closed").await?;
    assert_eq!(it.states(run).await?, "COMPLETED closed");
    assert_eq!(it.campaign(run).await?["advice"], Value::Null);
    it.end_pull(run, 0, "merged").await?;
    let campaign = it.campaign(run).await?;
    assert_eq!(campaign["assignments"][0]["outcome"], "merged");
    let advice = campaign["advice"].to_string();
    assert!(advice.contains("template after did not start"), "{advice}");
    assert_eq!(it.alerts(run).await?, json!(["campaign_merged_late"]));
    let fork = it
        .act(&format!("devart.fork_run('{run}', 'after')"))
        .await?;
    assert_eq!(
        it.template_status(id_of(&fork)?, "after").await?,
        "IN_PROGRESS"
    );
    Ok(())
}

#[tokio::test]
async fn the_answer_to_a_reply_spends_the_runs_budget_and_outlasts_its_failure() -> Result<()> {
    let mut it = Issues::with_repositories().await?;
    let definition = workflow(&["acme/a", "acme/b"], 2);
    let run = it.launch(&definition, ", budget_usd => 1").await?;
    let turn = it.turn_of(run, 0).await?;
    let held = it.begin(turn).await?;
    complete(&it.world.db.owner, &held).await?;
    assert_eq!(it.states(run).await?, "RUNNING no_change queued");
    let id = id_of(&it.row(run, 0).await?["id"])?;
    let answer = format!("devart.continue_assignment('{id}', 'The first.')");
    let next = it.act(&answer).await?;
    assert_eq!(next["run_id"], json!(run));
    it.break_row(run, 1).await?;
    assert_eq!(it.campaign(run).await?["status"], "FAILED");

    let turn = id_of(&next["turns"][1]["task_id"])?;
    it.turn_of(run, 0).await?;
    it.begin(turn).await?;
    let paid = service(&it.world.db.owner, "model", "100").await?;
    charge_spent(&it.world.db.owner, paid, "0.8", Some(turn)).await?;
    let dispatch = format!("devart.dispatch_task('{paid}', 0.5, task_id => $1)");
    it.read(&dispatch, turn).await?;
    let campaign = it.campaign(run).await?;
    assert_eq!(campaign["cost_usd"].as_f64(), Some(0.8));
    assert_eq!(campaign["budget_requests"], 1);
    Ok(())
}
