//! What an approver reviews besides the diff, through the API: the verification and the texts.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use uuid::Uuid;

use super::{Issues, RULE, comment};
use crate::support::api::Api;
use crate::support::cli::in_clone;
use crate::support::http::{Answer, Http};
use crate::support::{Caller, sqlstate};

const TREE: &str = "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb";

struct Reviews {
    api: Api,
    issues: Issues,
    /// The parsed `.github/devart.yml` of the next turns.
    file: Value,
}

fn with(mut value: Value, changes: Value) -> Value {
    for (key, change) in changes.as_object().into_iter().flatten() {
        value[key] = change.clone();
    }
    value
}

/// Runs by their names. One with `!` fails.
fn runs(names: &str) -> Value {
    Value::from_iter(names.split_whitespace().map(|word| {
        let name = word.trim_start_matches('!');
        let (stage, command) = match name {
            "--setup" => ("setup", ""),
            "setup" | "services" => (name, name),
            _ => ("verify", name),
        };
        json!({"stage": stage, "name": name, "command": command, "seconds": 1.5,
               "exit_code": i32::from(word != name), "output": "it said\0"})
    }))
}

fn record(names: &str) -> Value {
    json!({"tree": TREE, "commands": runs(names), "parent_commands": runs(names)})
}

fn id(value: &Value) -> Result<Uuid> {
    Ok(value.as_str().context("no id")?.parse()?)
}

#[track_caller]
fn assert_fields(value: &Value, fields: Value) {
    assert_eq!(*value, with(value.clone(), fields));
}

impl Reviews {
    async fn create() -> Result<Self> {
        let issues = Issues::create().await?;
        let verify = ["test", "lint"].map(|it| json!({"name": it, "command": it}));
        Ok(Self {
            api: Api::start(&issues.world.db).await?,
            issues,
            file: json!({"setup": "setup", "services": "services", "verify": verify}),
        })
    }

    fn agent(&self) -> Http {
        self.api.agent(&self.issues.world.agent)
    }

    /// Begins a turn, and returns a valid request for its proposal.
    async fn begin(&mut self, task: Uuid) -> Result<Value> {
        let token = self.issues.begin(task).await?.lease_token;
        let prepare = format!(
            "update devart_private.coding_turns set environment = '{}' where task_id = '{task}';
             select devart.upload_file(n, 'x', null, '{task}', '{token}')
             from unnest('{{proposal.blobs,proposal.patch}}'::text[]) n",
            self.file
        );
        self.issues.run(&prepare).await?;
        Ok(json!({"lease_token": token, "parent": "head", "tree": TREE, "files": [{"path": "a"}]}))
    }

    /// Returns the inspected proposal as its approver sees it.
    async fn propose(&mut self, task: Uuid, fields: Value) -> Result<Value> {
        let request = with(self.begin(task).await?, fields);
        let path = format!("/api/tasks/{task}/proposal");
        let stored = id(&self.agent().post(&path, request).await?.expect(201)["id"])?;
        let early = self.read(stored).await?;
        assert_eq!(early["verification"]["status"], "not_verified");
        let diff = json!([{"path": "a", "status": "added", "additions": 2, "deletions": 0}]);
        let inspect = format!("store_proposal_diff('{stored}', '{diff}')");
        self.issues.as_bridge(inspect).await?;
        self.read(stored).await
    }

    async fn proposed(&mut self, number: u32, fields: Value) -> Result<Value> {
        let task = self.issues.label(number).await?;
        self.propose(task, fields).await
    }

    async fn get(&self, path: &str) -> Result<Value> {
        Ok(self
            .api
            .client(self.issues.approver)
            .get(path)
            .await?
            .expect(200))
    }

    async fn read(&self, proposal: Uuid) -> Result<Value> {
        self.get(&format!("/api/proposals/{proposal}")).await
    }

    async fn edit(&self, user: Caller, proposal: &Value, texts: Value) -> Result<Answer> {
        let path = format!("/api/proposals/{}", id(&proposal["id"])?);
        let edit = with(json!({"digest": proposal["digest"]}), texts);
        self.api.client(user).call("PATCH", &path, Some(edit)).await
    }

    async fn vote(&self, user: Caller, proposal: &Value, vote: Value) -> Result<Answer> {
        let path = format!("/api/approvals/{}/decision", id(&proposal["approval_id"])?);
        self.api.client(user).post(&path, vote).await
    }
}

#[tokio::test]
async fn only_a_pass_of_the_stored_commands_on_the_proposed_tree_needs_no_approval() -> Result<()> {
    let mut it = Reviews::create().await?;
    it.issues
        .run(&format!("{RULE}, needs_approval => false)"))
        .await?;
    let all = record("setup services test lint");
    let last = |key: &str, value: Value| {
        let mut changed = all.clone();
        changed["commands"][3][key] = value;
        changed
    };
    let cases = [
        (all.clone(), "passed", ""),
        (record("!setup"), "failed", ""),
        (last("problem", json!("it changed a")), "failed", ""),
        (last("exit_code", Value::Null), "failed", ""),
        (last("command", json!("true")), "not_verified", "differ"),
        (
            record("--setup services test lint"),
            "not_verified",
            "differ",
        ),
        (record("setup test lint"), "not_verified", "differ"),
        (
            record("setup services test lint more"),
            "not_verified",
            "differ",
        ),
        (record("setup services test"), "not_verified", "Not all"),
        (record(""), "not_verified", "Not all"),
        (
            with(all.clone(), json!({"tree": "c".repeat(40)})),
            "not_verified",
            "another tree",
        ),
        (
            json!({"skipped": "no_sandbox"}),
            "not_verified",
            "--no-sandbox",
        ),
        (
            Value::Null,
            "not_verified",
            "an SDK, which does not run verify",
        ),
    ];
    for (number, (given, status, reason)) in (1..).zip(cases) {
        let proposal = it.proposed(number, json!({"verification": given})).await?;
        let found = &proposal["verification"];
        assert_eq!(found["status"], status, "{given}");
        assert!(found["reason"].to_string().contains(reason), "{found}");
        assert_eq!(found["commands"] == json!([]), status == "not_verified");
        let state = if status == "passed" {
            "publishing"
        } else {
            "pending"
        };
        assert_eq!(proposal["state"], state, "{given}");
    }

    let without_base = with(all.clone(), json!({"parent_commands": null}));
    let proposal = it
        .proposed(19, json!({"verification": without_base}))
        .await?;
    assert_eq!(proposal["verification"]["verdict"], "unproven");
    assert_eq!(proposal["state"], "pending");

    let file = std::mem::replace(&mut it.file, json!({"setup": "setup", "verify": []}));
    let proposal = it
        .proposed(20, json!({"verification": record("setup")}))
        .await?;
    assert_eq!(proposal["verification"]["status"], "not_verified");
    assert_eq!(proposal["state"], "publishing");

    it.file = with(file, json!({"setup": null, "services": null}));
    let policy = json!({"tools": ["publish_change"], "require": "args.verified", "else": "deny"});
    it.issues
        .run(&format!("select devart.set_policy('verified', '{policy}')"))
        .await?;
    for (number, names, state) in [
        (21, "--setup test lint", "publishing"),
        (22, "test lint", "publishing"),
        (23, "test !lint", "refused"),
        (24, "test", "refused"),
    ] {
        let proposal = it
            .proposed(number, json!({"verification": record(names)}))
            .await?;
        assert_eq!(proposal["state"], state, "{names}");
    }
    Ok(())
}

#[tokio::test]
async fn a_commands_token_cannot_propose_and_an_invalid_argument_is_named() -> Result<()> {
    let mut it = Reviews::create().await?;
    let task = it.issues.label(1).await?;
    let valid = it.begin(task).await?;
    let (agent, path) = (it.agent(), format!("/api/tasks/{task}/proposal"));
    for (field, value) in [
        ("verification", json!({"tree": TREE})),
        (
            "verification",
            with(record("setup"), json!({"skipped": "no_sandbox"})),
        ),
        (
            "verification",
            with(record("setup"), json!({"repairs": -1})),
        ),
        ("left_out", json!(vec!["a"; 101])),
        ("commit_message", json!("a".repeat(5001))),
        ("pull_request_title", json!("a\nb")),
        ("merge_commit", json!(TREE)),
        ("files", json!([])),
    ] {
        let request = with(valid.clone(), json!({"pull_request_title": "New"}));
        let refused = agent
            .post(&path, with(request, json!({field: value})))
            .await?;
        refused.problem(422);
        assert!(refused.text.contains(field), "{}", refused.text);
    }

    let lease = json!({"lease_token": valid["lease_token"]});
    let issued = agent
        .post(&format!("/api/tasks/{task}/token"), lease)
        .await?;
    let command = it
        .api
        .anonymous
        .with_token(issued.body["token"].as_str().context("no token")?);
    // The runner keeps the lease token, and the task's row has only its sealed form.
    let sealed = it
        .issues
        .read("select lease_token from devart.tasks where id = $1", task)
        .await?;
    for changes in [
        json!({"lease_token": null}),
        json!({"lease_token": sealed}),
        json!({"verification": record("setup services test lint")}),
    ] {
        let refused = command.post(&path, with(valid.clone(), changes)).await?;
        assert!(
            [403, 409, 422].contains(&refused.status),
            "{}",
            refused.text
        );
    }
    let largest = json!({"left_out": vec!["a"; 100], "commit_message": "é".repeat(5000)});
    agent.post(&path, with(valid, largest)).await?.expect(201);
    Ok(())
}

#[tokio::test]
async fn the_inbox_and_the_cli_show_a_failure_and_all_that_would_be_published() -> Result<()> {
    let mut it = Reviews::create().await?;
    let failed = json!({
        "tree": TREE, "commands": runs("setup services !test lint"), "repairs": 2,
        "parent_commands": runs("setup services !test"), "repaired_paths": ["conftest.py"]});
    let fields = json!({
        "verification": failed, "left_out": ["lib/"], "pull_request_title": "Round",
        "commit_message": "fix: round\n\nTo cents.", "body": "All pass.", "reply": "Thanks."});
    let task = it.issues.label(1).await?;
    let charge = format!(
        "insert into devart.service_registry (name, budget_usd) values ('paid', 10);
         select devart.charge_service(id, 0.25, '{task}') from devart.service_registry
         where name = 'paid'"
    );
    it.issues.run(&charge).await?;
    let proposal = it.propose(task, fields).await?;
    let inbox = it.get("/api/inbox").await?;
    let row = &inbox["items"][0]["approval"]["detail"]["proposal"];
    let text = "Verdict: failed (test). Tests were not counted. It also fails without this \
                change, so devart cannot tell whether the change broke more. Repairs: 2.";
    assert_fields(
        row,
        json!({
        "title": "Round", "verification": "failed", "verification_text": text, "files": 1,
        "additions": 2, "deletions": 0}),
    );
    assert_eq!(row["cost_usd"].as_f64(), Some(0.25));
    let approval = id(&proposal["approval_id"])?.to_string();
    let shown = in_clone(&it.issues.world.db, &["inbox", &approval])?
        .ok()
        .stdout;
    let parts = "Verdict: failed|test FAILED|> it said|lint passed|also fails|conftest.py|lib/|\
                 > Round|> To cents.|> All pass.|> Thanks.";
    for part in parts.split('|') {
        assert!(shown.contains(part), "{part} is not in {shown}");
    }

    assert_eq!(
        proposal["verification"]["commands"][2]["output"],
        "it said␀"
    );
    it.issues
        .run("update devart.projects set prompt_role = 'admin'")
        .await?;
    let worse = with(
        failed,
        json!({"commands": runs("setup services !test !lint")}),
    );
    let hidden = it.proposed(2, json!({"verification": worse})).await?;
    assert_fields(
        &hidden["verification"],
        json!({"status": "failed", "also_fails_without_change": false}),
    );
    assert!(!hidden.to_string().contains("it said"), "{hidden}");
    Ok(())
}

#[tokio::test]
async fn an_edit_voids_earlier_votes_and_its_editor_can_approve() -> Result<()> {
    let mut it = Reviews::create().await?;
    it.issues.world.db.set("approval_quorum", json!(2)).await?;
    let (editor, voter) = (
        it.issues.approver,
        it.issues.world.db.person("supervisor").await?,
    );
    let texts = json!({"title": "Old", "commit_message": "Old\n\nWhy.", "body": "B", "reply": "B"});
    let old = it.proposed(1, texts).await?;
    let (proposal, approve) = (id(&old["id"])?, || json!({"decision": "approve"}));
    it.vote(voter, &old, approve()).await?.expect(200);
    let edit = || json!({"title": "New", "body": "Edited."});
    let viewer = it.issues.world.db.person("viewer").await?;
    it.edit(viewer, &old, edit()).await?.problem(403);
    it.edit(editor, &old, json!({"title": " "}))
        .await?
        .problem(422);
    assert_eq!(it.edit(editor, &old, json!({"body": "B"})).await?.body, old);

    let (one, other) =
        tokio::try_join!(it.edit(editor, &old, edit()), it.edit(editor, &old, edit()))?;
    assert!(
        matches!((one.status, other.status), (200, 409) | (409, 200)),
        "{}",
        one.text
    );
    it.issues.world.db.maintain().await?;
    let new = it.read(proposal).await?;
    let published = json!({
        "title": "New", "commit_message": "New\n\nWhy.", "body": "Edited.", "reply": "Edited."});
    assert_fields(&new, with(published, json!({"edited_by": editor.id()})));
    assert_ne!(new["digest"], old["digest"]);
    it.edit(editor, &old, json!({"body": "Stale."}))
        .await?
        .problem(409);
    it.vote(editor, &old, approve()).await?.problem(409);
    for (user, state) in [(editor, "pending"), (voter, "publishing")] {
        it.vote(user, &new, approve()).await?.expect(200);
        assert_eq!(it.issues.state(proposal).await?, state);
    }
    it.edit(editor, &new, json!({"body": "Late."}))
        .await?
        .problem(409);
    for digest in [
        "select after ->> 'digest' from devart.audit_log where row_id = $1::text",
        "select arguments::jsonb ->> 'digest' from devart.tool_calls where outcome = 'running'",
    ] {
        assert_eq!(it.issues.read(digest, proposal).await?, new["digest"]);
    }

    // Even if the rule no longer asks, an edit is not an approval.
    it.file = Value::Null;
    let texts = json!({"title": "Commit", "pull_request_title": "Old", "reply": "R"});
    let second = it.proposed(2, texts).await?;
    it.issues
        .run(&format!("{RULE}, needs_approval => false)"))
        .await?;
    assert_fields(
        &it.edit(editor, &second, json!({"title": "New", "reply": ""}))
            .await?
            .body,
        json!({"state": "pending", "title": "Commit", "pull_request_title": "New", "reply": null}),
    );
    Ok(())
}

#[tokio::test]
async fn a_revision_gets_the_whole_note_and_replaces_the_summary() -> Result<()> {
    let mut it = Reviews::create().await?;
    let titles = json!({"title": "T", "commit_message": "T\n\nWhy.", "pull_request_title": "P"});
    let change = json!({"body": "Old.", "files": [{"path": "a"}, {"path": "b"}, {"path": "c"}]});
    let first = it.proposed(1, with(change, titles.clone())).await?;
    assert_eq!(first["changed_paths"], Value::Null);
    let note = "日".repeat(20_000);
    for (note, status) in [(format!("{note}."), 422), (note.clone(), 200)] {
        let revise = json!({"decision": "revise", "comment": note});
        it.vote(it.issues.approver, &first, revise)
            .await?
            .expect(status);
    }
    let of_task = "select devart.create_task('t', needs_approval => true);
        select devart.decide_approval(id, 'revise', repeat('a', 2001))
        from devart.approvals where subject = 'task'";
    assert_eq!(sqlstate(&it.issues.run(of_task).await), "23514");

    // This turn fails before it proposes, so the next one revises the first proposal.
    let failing = it.issues.last_turn(id(&first["task_id"])?).await?;
    let token = id(&it.begin(failing).await?["lease_token"])?;
    let prompt = format!("devart.task_checkout($1, '{token}') -> 'prompt'");
    assert!(
        it.issues
            .read(&prompt, failing)
            .await?
            .to_string()
            .contains(&note)
    );
    let fail = format!("select devart.report_task_failure('{failing}', '{token}', 'e', false)");
    it.issues.run(&fail).await?;
    let next = it
        .issues
        .send("issue_comment", comment(1, "/devart"))
        .await?;
    let change = json!({"body": "New.", "replaces_body": true, "files": [
        {"path": "a"}, {"path": "b", "mode": "100644", "blob": TREE}, {"path": "d"}]});
    let second = it.propose(next.context("no turn")?, change).await?;
    assert_fields(
        &second,
        with(
            titles,
            json!({"body": "New.", "changed_paths": ["b", "c", "d"]}),
        ),
    );

    let next = it
        .issues
        .send("issue_comment", comment(2, "/devart"))
        .await?;
    let third = it
        .propose(next.context("no turn")?, json!({"title": "U"}))
        .await?;
    assert_fields(
        &third,
        json!({"title": "U", "commit_message": null, "body": "New."}),
    );
    it.issues.decide(id(&third["id"])?, "approve").await?;
    it.issues.finish(id(&third["id"])?).await?;
    let next = it
        .issues
        .send("issue_comment", comment(3, "/devart"))
        .await?;
    let only_title = json!({"pull_request_title": "Q", "files": []});
    let fourth = it.propose(next.context("no turn")?, only_title).await?;
    assert_fields(
        &fourth,
        json!({"state": "pending", "body": "", "changed_paths": null}),
    );
    Ok(())
}
