//! Assignments in the database. The core's tests have the table of their outcomes.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use uuid::Uuid;

use super::{Issues, RULE, event};
use crate::support::budget::{charge_spent, service};
use crate::support::projects::{Project, email_of};
use crate::support::queue::{claim, start};
use crate::support::wait::eventually;
use crate::support::{Caller, run_sql};

const ENVIRONMENT: &str = r#"environment => '{"verify": [{"name": "t", "command": "true"}]}'"#;

impl Issues {
    pub(super) async fn assignable(options: &str) -> Result<Self> {
        let it = Self::create().await?;
        it.run(&format!("{RULE}, assignable => true{options})"))
            .await?;
        Ok(it)
    }

    pub(super) async fn call_as(&self, caller: Caller, call: &str) -> sqlx::Result<Value> {
        let sql = sqlx::AssertSqlSafe(format!("select to_jsonb({call})"));
        let mut session = self.world.db.session_as(caller).await?;
        sqlx::query_scalar(sql).fetch_one(&mut session).await
    }

    /// Assigns as the approver, with further arguments that begin with a comma.
    async fn assign(&self, more: &str) -> Result<Uuid> {
        let call = format!("devart.assign('Secret plan', 'acme/app'{more}) -> 'id'");
        Ok(serde_json::from_value(
            self.call_as(self.approver, &call).await?,
        )?)
    }

    async fn say(&self, id: Uuid, message: &str) -> sqlx::Result<Value> {
        let call = format!("devart.continue_assignment('{id}', '{message}')");
        self.call_as(self.approver, &call).await
    }

    /// The assignment after maintenance.
    async fn settled(&self, id: Uuid) -> Result<Value> {
        let done = self.world.db.maintain().await?;
        assert!(
            done["put_off"].is_null() && done["failed"].is_null(),
            "{done}"
        );
        Ok(self.read("devart.assignment($1)", id).await?)
    }

    async fn check_out(&mut self, turn: Uuid, name: &str) -> Result<()> {
        let call = format!(
            "set_turn_commit('{turn}', 'head', 'main', false, null, false,
                 repository_id => 1, repository_name => '{name}')"
        );
        Ok(self.as_bridge(call).await.map(drop)?)
    }

    /// The last turn, which the bridge has checked out.
    async fn turn(&mut self, id: Uuid) -> Result<Uuid> {
        let turns = self.settled(id).await?["turns"].take();
        let last = turns
            .as_array()
            .and_then(|it| it.last())
            .context("no turn")?;
        let turn = serde_json::from_value(last["task_id"].clone())?;
        self.check_out(turn, "acme/app").await?;
        Ok(turn)
    }

    /// Runs the last turn, and ends it with `call`, in which TOKEN stands for its lease.
    async fn end_turn(&mut self, id: Uuid, call: &str) -> Result<Uuid> {
        let turn = self.turn(id).await?;
        let token = self.begin(turn).await?.lease_token;
        self.read(&call.replace("TOKEN", &format!("'{token}'")), turn)
            .await?;
        Ok(turn)
    }

    async fn reply(&mut self, id: Uuid) -> Result<Uuid> {
        let call = r#"select count(*)
            from devart.complete_task($1, TOKEN, '{"comment": {"body": "Which file?"}}')"#;
        self.end_turn(id, call).await
    }

    async fn fail(&mut self, id: Uuid) -> Result<Uuid> {
        let call = "select devart.free_slot($1, TOKEN)
            from devart_private.fail_turn($1, 'It broke.')";
        self.end_turn(id, call).await
    }

    async fn change(&mut self, id: Uuid) -> Result<Uuid> {
        let turn = self.turn(id).await?;
        self.propose(turn, "a").await
    }

    /// Takes an assignment to pull request 7.
    async fn open_pull(&mut self, id: Uuid) -> Result<()> {
        let proposal = self.change(id).await?;
        self.decide(proposal, "approve").await?;
        Ok(self.finish(proposal).await?)
    }

    async fn report_pull(&mut self, state: &str) -> Result<()> {
        let pull = "(select id from devart_private.pulls_to_check(0, 1))";
        let call = format!("report_pull({pull}, '{state}', now())");
        Ok(self.as_bridge(call).await.map(drop)?)
    }

    async fn on_pull(&mut self, id: Uuid, name: &str, mut payload: Value) -> Result<Option<Uuid>> {
        let branch = self.read("devart.assignment($1) -> 'branch'", id).await?;
        let head = json!({"sha": "c", "ref": branch, "repo": {"full_name": "acme/app"}});
        let base = json!({"ref": "main", "repo": {"full_name": "acme/app"}});
        payload["pull_request"] = json!({"number": 7, "head": head, "base": base});
        self.send(name, payload).await
    }

    async fn review(&mut self, id: Uuid, number: u32, body: &str) -> Result<Option<Uuid>> {
        let review = json!({"review": {"id": number, "state": "commented", "body": body}});
        self.on_pull(id, "pull_request_review", event("submitted", review))
            .await
    }

    async fn posts(&self) -> Result<String> {
        Ok(json!(self.world.messages("comment").await?).to_string())
    }
}

#[track_caller]
pub(super) fn assert_refused<T: std::fmt::Debug, E: ToString>(outcome: Result<T, E>, words: &str) {
    let error = outcome.map_err(|it| it.to_string()).expect_err(words);
    assert!(error.contains(words), "{error}");
}

fn summary(assignment: &Value) -> String {
    let turns = assignment["turns"].as_array().map_or(0, Vec::len);
    let [status, state] = ["status", "state"].map(|it| assignment[it].as_str().unwrap_or("-"));
    format!(
        "{status} {state} {} {turns}",
        assignment["outcome"].as_str().unwrap_or("-")
    )
}

#[tokio::test]
async fn a_default_title_follows_the_files_of_a_revision() -> Result<()> {
    let mut it = Issues::assignable("").await?;
    let id = it.assign("").await?;
    let title = "devart.proposal($1) -> 'title'";
    let turn = it.turn(id).await?;
    let files = json!([{"path": "a"}, {"path": "b"}]);
    let first = it.propose_files(turn, files).await?;
    assert_eq!(it.read(title, first).await?, "Change 2 files");
    it.decide(first, "revise").await?;
    let second = it.change(id).await?;
    assert_eq!(it.read(title, second).await?, "Change a");
    Ok(())
}

#[tokio::test]
async fn an_assignment_lasts_through_a_revision_and_a_review_until_its_merge() -> Result<()> {
    let mut it = Issues::assignable(", branch_prefix => 'bots/', base => 'develop'").await?;
    let id = it.assign("").await?;
    let after = format!("(devart.create_task('next', depends_on => '{{{id}}}')).id");
    let dependent = serde_json::from_value(it.call_as(it.approver, &after).await?)?;
    let thief = it.world.db.agent(&["devart:assignment"]).await?;
    assert!(claim(&it.world.db.owner, thief.id).await?.is_none());
    assert!(start(&it.world.db.owner, id, thief.id).await?.is_none());

    let first = it.change(id).await?;
    let kinds = "(select jsonb_agg(kind order by kind) from devart.tasks where $1 is not null)";
    assert_eq!(
        it.read(kinds, id).await?,
        json!(["task", "turn", "assignment"])
    );
    let disguise = sqlx::query("update devart.tasks set kind = 'task'");
    let refused = disguise
        .execute(&it.world.db.owner)
        .await
        .expect_err("it is fixed");
    assert!(
        refused.to_string().contains("kind cannot be changed"),
        "{refused}"
    );
    assert_eq!(
        it.read("devart.proposal($1) -> 'title'", first).await?,
        "Change a"
    );
    it.decide(first, "revise").await?;
    assert_eq!(summary(&it.settled(id).await?), "WAITING queued - 2");
    it.open_pull(id).await?;
    let open = it.settled(id).await?;
    assert_eq!(summary(&open), "WAITING in_review - 2");
    assert_eq!(
        (&open["base"], &open["gets_webhooks"]),
        (&json!("develop"), &json!(false))
    );
    let is_agents = "select b ~ '^bots/devart/task-' and devart_private.is_agents_branch(b)
        from concat(devart.assignment($1) ->> 'branch') b";
    assert_eq!(it.read(is_agents, id).await?, true);
    assert_eq!(it.posts().await?, "[]");

    let turn = it.review(id, 1, "Shorter.").await?.context("no turn")?;
    assert_eq!(
        it.settled(id).await?["turns"][2]["assignment_id"],
        json!(id)
    );
    assert_eq!(it.fail(id).await?, turn);
    let failed = it.settled(id).await?;
    assert_eq!(summary(&failed), "WAITING failed - 3");
    assert_eq!(failed["needs_attention"], "The last turn failed.");
    assert!(it.posts().await?.contains("working on this pull request"));

    assert_eq!(it.status(dependent).await?, "BLOCKED");
    it.report_pull("merged").await?;
    assert_eq!(summary(&it.settled(id).await?), "DONE merged merged 3");
    let pull = json!({"number": 7, "url": "u", "state": "merged"});
    assert_eq!(
        it.read("select result from devart.tasks where id = $1", id)
            .await?,
        json!({"outcome": "merged", "repository": "acme/app", "pull_request": pull})
    );
    assert_eq!(it.status(dependent).await?, "TODO");
    assert_refused(it.say(id, "More").await, "was merged");
    let listed = "select array[(select count(*) from devart.list_issues()), count(*)]
        from devart.list_issues(with_assignments => true) where assignment_id = $1";
    assert_eq!(it.read(listed, id).await?, json!([0, 1]));
    Ok(())
}

#[tokio::test]
async fn a_reply_starts_no_dependent_and_its_answer_is_a_new_assignment() -> Result<()> {
    let mut it = Issues::assignable("").await?;
    it.run("update devart.projects set prompt_role = 'supervisor'")
        .await?;
    let upload = "devart.upload_file('notes', 'x') -> 'id'";
    let file = it.call_as(it.approver, upload).await?;
    let id = it
        .assign(&format!(
            ", budget_usd => 3, files => '{{{file}}}', {ENVIRONMENT}"
        ))
        .await?;
    let dependent = it.assign(&format!(", depends_on => '{{{id}}}'")).await?;
    assert_eq!(summary(&it.settled(dependent).await?), "BLOCKED queued - 0");
    assert_refused(it.say(dependent, "Go").await, "has not started");
    let turn = it.reply(id).await?;
    let replied = it.settled(id).await?;
    assert_eq!(summary(&replied), "DONE no_change replied 1");
    assert_eq!(replied["turns"][0]["reply"], "Which file?");
    assert_eq!(it.status(dependent).await?, "CANCELLED");
    assert_refused(
        it.read("(devart.retry_task($1)).id", dependent).await,
        "without a merge",
    );
    assert_refused(
        it.assign(&format!(", depends_on => '{{{id}}}'")).await,
        "without a merge",
    );
    assert_eq!(it.posts().await?, "[]");
    let viewer = it.world.db.person("viewer").await?;
    let seen = format!(
        "array[devart.assignment('{id}'), (select result from devart.tasks where id = '{turn}')]"
    );
    assert!(
        !it.call_as(viewer, &seen)
            .await?
            .to_string()
            .contains("Which")
    );

    let next = it.say(id, "The first.").await?;
    assert_eq!(summary(&next), "WAITING queued - 2");
    assert_eq!(
        (&next["branch"], next["budget_usd"].as_f64()),
        (&replied["branch"], Some(3.0))
    );
    assert_eq!(it.settled(id).await?["next_id"], next["id"]);
    let turn = it.turn(serde_json::from_value(next["id"].clone())?).await?;
    let claim = it.begin(turn).await?;
    let checkout = it.checkout(&claim).await?;
    let prompt = checkout["prompt"].as_str().unwrap_or_default();
    for part in ["Secret plan", "Which file?", "The first."] {
        assert!(prompt.contains(part), "{prompt}");
    }
    assert_eq!(checkout["has_given_environment"], true);
    assert_eq!(
        it.read("devart.task_files($1) #> '{0,name}'", turn).await?,
        "notes"
    );
    Ok(())
}

#[tokio::test]
async fn a_failed_assignment_reopens_with_a_retry_a_message_or_a_retry_of_its_turn() -> Result<()> {
    let mut it = Issues::assignable("").await?;
    let id = it.assign("").await?;
    let turn = it.fail(id).await?;
    let failed = it.settled(id).await?;
    assert_eq!(summary(&failed), "FAILED failed - 1");
    assert_eq!(failed["error"], "It broke.");
    let inbox = "select array_agg(id) = array[$1] from devart.inbox()";
    assert_eq!(it.read(inbox, id).await?, true);
    it.read("(devart.retry_task($1)).id", turn).await?;
    assert_eq!(summary(&it.settled(id).await?), "WAITING queued - 1");
    it.fail(id).await?;
    it.settled(id).await?;
    assert_eq!(
        it.read("(devart.retry_task($1)).status", id).await?,
        "WAITING"
    );
    assert_eq!(summary(&it.settled(id).await?), "WAITING queued - 2");
    it.fail(id).await?;
    it.settled(id).await?;
    it.say(id, "Try the other file.").await?;
    assert_eq!(summary(&it.settled(id).await?), "WAITING queued - 3");

    // The commit was pushed, so a retry only has to open the pull request.
    let proposal = it.change(id).await?;
    it.decide(proposal, "approve").await?;
    it.keep(proposal, "c").await?;
    it.as_bridge(format!(
        "abandon_proposal('{proposal}', 'refused', 'No.', true)"
    ))
    .await?;
    assert_eq!(summary(&it.settled(id).await?), "FAILED failed - 3");
    it.read("(devart.retry_task($1)).id", id).await?;
    assert_eq!(summary(&it.settled(id).await?), "WAITING queued - 3");
    assert_refused(
        it.read("(devart.replay_task($1)).id", id).await,
        "cannot be copied",
    );
    Ok(())
}

#[tokio::test]
async fn a_rejection_or_a_closed_pull_request_declines_and_a_retry_begins_again() -> Result<()> {
    let mut it = Issues::assignable("").await?;
    let id = it.assign("").await?;
    let proposal = it.change(id).await?;
    it.decide(proposal, "reject").await?;
    let rejected = it.settled(id).await?;
    assert_eq!(summary(&rejected), "CANCELLED rejected declined 1");
    let turn = serde_json::from_value(rejected["turns"][0]["task_id"].clone())?;
    assert_refused(
        it.read("(devart.retry_task($1)).id", turn).await,
        "has ended",
    );
    it.read("(devart.retry_task($1)).id", id).await?;
    it.open_pull(id).await?;
    it.report_pull("missing").await?;
    assert!(it.settled(id).await?["needs_attention"].is_string());
    it.report_pull("closed").await?;
    assert_eq!(
        summary(&it.settled(id).await?),
        "CANCELLED closed declined 2"
    );
    it.read("(devart.retry_task($1)).id", id).await?;
    let again = it.settled(id).await?;
    assert_eq!(summary(&again), "WAITING queued - 3");
    assert!(again["branch"] != rejected["branch"] && again["pull_request"].is_null());
    it.read("devart.delete_task($1) is null", id).await?;
    let turn = serde_json::from_value(again["turns"][2]["task_id"].clone())?;
    assert_eq!(it.status(turn).await?, "CANCELLED");
    Ok(())
}

#[tokio::test]
async fn after_a_cancellation_only_a_command_starts_a_turn_on_the_pull_request() -> Result<()> {
    let mut it = Issues::assignable("").await?;
    let id = it.assign("").await?;
    it.open_pull(id).await?;
    it.run("update devart.agents set status = 'OFFLINE'")
        .await?;
    assert_eq!(
        it.on_pull(id, "pull_request", event("opened", json!({})))
            .await?,
        None
    );
    it.run("update devart.agents set status = 'IDLE'").await?;
    assert!(
        it.on_pull(id, "pull_request", event("reopened", json!({})))
            .await?
            .is_some()
    );

    it.say(id, "Rename it.").await?;
    let proposal = it.change(id).await?;
    it.read("(devart.cancel_task($1)).id", id).await?;
    assert_eq!(it.state(proposal).await?, "withdrawn");
    assert_eq!(summary(&it.settled(id).await?), "CANCELLED cancelled - 2");
    let comments = it.posts().await?;
    assert!(
        comments.contains("was cancelled") && !comments.contains("Rename"),
        "{comments}"
    );
    assert_refused(it.say(id, "Go on").await, "Retry it first");
    assert_eq!(it.review(id, 1, "Shorter.").await?, None);
    assert!(it.review(id, 2, "/devart Shorter.").await?.is_some());
    it.reply(id).await?;
    assert!(it.posts().await?.contains("Which file?"));
    it.read("(devart.retry_task($1)).id", id).await?;
    assert_eq!(summary(&it.settled(id).await?), "WAITING in_review - 3");
    Ok(())
}

#[tokio::test]
async fn only_a_repository_that_the_projects_rule_allows_is_assigned() -> Result<()> {
    let mut it = Issues::create().await?;
    let fix = "devart github rules set 'acme/*' --event work --capability code-review --budget 5 \
        --assignable";
    assert_refused(it.assign("").await, fix);
    it.run(&format!("{RULE}, assignable => true)")).await?;
    let other = Project::create(&it.world.db, "other").await?;
    let outsider = other.member(&it.world.db, "admin").await?;
    let call = "devart.assign('a', 'acme/app')";
    assert_refused(
        it.call_as(outsider, call).await,
        "No work rule of this project",
    );
    for (arguments, words) in [
        (", base => 'x/devart/task-0123abcd'", "an agent's branch"),
        (", base => 'a..b'", "name of a branch"),
        (
            r#", environment => '{"verify": [{"name": "t", "command": " "}]}'"#,
            "environment",
        ),
        (", budget_usd => -1", "budget_usd"),
    ] {
        assert_refused(it.assign(arguments).await, words);
    }
    let key = ", idempotency_key => 'k'";
    let id = it.assign(key).await?;
    assert_eq!(it.assign(key).await?, id);
    assert_refused(
        it.assign(&format!("{key}, base => 'b'")).await,
        "another task",
    );
    let foreign = format!("devart.continue_assignment('{id}', 'a')");
    assert_refused(it.call_as(outsider, &foreign).await, "No assignment");

    let turn = it
        .read("devart.assignment($1) #> '{turns,0,task_id}'", id)
        .await?;
    it.check_out(serde_json::from_value(turn)?, "rival/app")
        .await?;
    let moved = it.settled(id).await?;
    assert_eq!(moved["status"], "FAILED");
    assert!(
        moved["error"]
            .to_string()
            .contains("acme/app is now rival/app"),
        "{moved}"
    );
    let edit = r#"(devart.update_task($1, '{"payload": {"repository": "rival/app"}}')).id"#;
    assert_refused(it.read(edit, id).await, "cannot be changed");
    Ok(())
}

#[tokio::test]
async fn untrusted_prompts_and_given_commands_need_approval_whatever_the_rule() -> Result<()> {
    let mut it = Issues::assignable(", needs_approval => false").await?;
    let no_tests = r#", environment => '{"setup": "true"}'"#;
    for (arguments, state) in [
        ("", "publishing"),
        (", untrusted => true", "pending"),
        (no_tests, "pending"),
    ] {
        let id = it.assign(arguments).await?;
        let proposal = it.change(id).await?;
        assert_eq!(it.state(proposal).await?, state, "{arguments}");
        let source = "devart.proposal($1) #> '{verification,commands_from}'";
        assert_eq!(
            it.read(source, proposal).await? == "assignment",
            arguments == no_tests
        );
    }
    let id = it.assign(", needs_approval => true").await?;
    assert_eq!(
        summary(&it.settled(id).await?),
        "AWAITING_APPROVAL needs_approval - 0"
    );
    let approve = "select (devart.decide_approval(id, 'approve')).status from devart.approvals
        where subject_id = $1";
    it.read(approve, id).await?;
    assert_eq!(summary(&it.settled(id).await?), "WAITING queued - 1");
    Ok(())
}

#[tokio::test]
async fn the_default_budget_limits_each_turn_and_the_requester_cannot_raise_one() -> Result<()> {
    let mut it = Issues::assignable("").await?;
    it.run(r#"select devart.update_budget_defaults('{"task_budget_usd": 2}')"#)
        .await?;
    let budget = "select trim_scale(budget_usd) from devart.budgets where scope_id = $1";
    let free = it.assign("").await?;
    let turn = it.turn(free).await?;
    assert_eq!(it.read(budget, free).await?, Value::Null);
    assert_eq!(it.read(budget, turn).await?, 2);

    let id = it.assign(", budget_usd => 1").await?;
    let turn = it.turn(id).await?;
    it.begin(turn).await?;
    let model = service(&it.world.db.owner, "model", "100").await?;
    charge_spent(&it.world.db.owner, model, "0.75", Some(turn)).await?;
    let dispatch = format!("devart.dispatch_task('{model}', 0.5, task_id => $1)");
    it.read(&dispatch, turn).await?;
    let waiting = it.settled(id).await?;
    assert_eq!(summary(&waiting), "WAITING needs_approval - 1");
    assert_eq!(waiting["cost_usd"].as_f64(), Some(0.75));
    let raise = format!(
        "select devart.decide_approval(id, 'approve') from devart.approvals
         where subject_id = '{turn}'"
    );
    let mut requester = it.world.db.session_as(it.approver).await?;
    assert_refused(run_sql(&mut requester, raise).await, "their own request");
    Ok(())
}

#[tokio::test]
async fn every_missing_thing_is_named_at_once_with_its_command() -> Result<()> {
    let it = Issues::create().await?;
    it.run("insert into devart_private.github_bridge (credential) values ('none')")
        .await?;
    let codes = "array(select code from devart.assignment_problems('acme/app'))";
    let admin = it.world.db.person("admin").await?;
    it.run("update devart.agents set status = 'OFFLINE'")
        .await?;
    assert_eq!(
        it.call_as(admin, codes).await?,
        json!(["rule", "credential", "model", "runner", "self_approval"])
    );
    it.run(&format!(
        "{RULE}, assignable => true); update devart_private.github_bridge set credential = 'token'"
    ))
    .await?;
    it.call_as(admin, "devart.register_agent('mine', '{code-review}')")
        .await?;
    it.run("update devart.agents set status = 'IDLE'").await?;
    assert_eq!(it.call_as(admin, codes).await?, json!(["self_approval"]));
    assert_eq!(it.call_as(it.approver, codes).await?, json!([]));
    it.world.db.set("self_approval", json!(true)).await?;
    assert_eq!(it.call_as(admin, codes).await?, json!([]));
    Ok(())
}

#[tokio::test]
async fn a_new_branch_keeps_every_prompt_and_a_deletion_loses_no_message() -> Result<()> {
    let mut it = Issues::assignable("").await?;
    let file = it
        .call_as(it.approver, "devart.upload_file('notes', 'x') -> 'id'")
        .await?;
    let first = it.assign(&format!(", files => '{{{file}}}'")).await?;
    it.reply(first).await?;
    it.settled(first).await?;
    let id = serde_json::from_value(it.say(first, "The second.").await?["id"].take())?;
    it.open_pull(id).await?;
    it.report_pull("closed").await?;
    it.settled(id).await?;
    it.read("(devart.retry_task($1)).id", id).await?;
    let turn = it.turn(id).await?;
    assert_eq!(
        it.read("select description from devart.tasks where id = $1", turn)
            .await?,
        "Secret plan\n\nYour reply was: Which file?\n\n---\n\nThe second."
    );
    assert_eq!(
        it.read("devart.task_files($1) #> '{0,name}'", turn).await?,
        "notes"
    );

    it.open_pull(id).await?;
    it.say(id, "More.").await?;
    let waiting = it.change(id).await?;
    it.read("devart.delete_task($1) is null", id).await?;
    assert_eq!(it.state(waiting).await?, "withdrawn");
    let again = it.say(first, "Go on.").await?;
    let last = again["turns"].as_array().and_then(|it| it.last());
    assert_eq!(last.context("a turn")?["message"], "Go on.");
    Ok(())
}

#[tokio::test]
async fn an_erasure_reaches_the_prompt_and_each_users_messages() -> Result<()> {
    let mut it = Issues::assignable("").await?;
    let id = it.assign("").await?;
    let first = it.turn(id).await?;
    let colleague = it.world.db.person("supervisor").await?;
    it.call_as(
        colleague,
        &format!("devart.continue_assignment('{id}', 'Private remark')"),
    )
    .await?;
    let email = email_of(&it.world.db, colleague).await?;
    let texts = "select array[
            count(*) filter (where description = 'Private remark'),
            count(*) filter (where description = 'Secret plan'),
            (select count(*) from devart_private.coding_conversations)]
        from devart.tasks where $1 is not null";
    for (subject, left) in [
        (format!("user_email => '{email}'"), [0, 2, 1]),
        (format!("task => '{first}'"), [0, 0, 0]),
    ] {
        it.run(&format!("select devart.erase({subject})")).await?;
        eventually("the erasure has ended", async || {
            it.world.db.maintain().await.ok()?;
            let open = "select count(*) from devart_private.erasures
                where finished_at is null and $1 is not null";
            (it.read(open, id).await.ok()? == 0).then_some(())
        })
        .await;
        assert_eq!(it.read(texts, id).await?, json!(left), "{subject}");
    }
    Ok(())
}
