//! The commit messages, titles, texts, reviewers and replies that GitHub gets.

use anyhow::{Context, Result};
use devart_mocks::github::Trouble;
use serde_json::{Value, json};

use super::{Work, assert_has};
use crate::support::proposals::Turn;
use crate::support::{queue, run_sql};

const FILES: &str = "https://github.example/acme/app/blob";

impl Work {
    /// Proposes a greeting whose second verify command has this exit code.
    async fn propose_verified(&self, turn: &Turn, code: i32, texts: &str) -> Result<String> {
        let change = self.greeting(turn)?;
        let commands = [("lint", 0), ("tests", code)].map(|(name, code)| {
            json!({"stage": "verify", "name": name, "command": name, "exit_code": code,
                   "seconds": 1, "output": "hunter2"})
        });
        let mut base = json!(commands);
        base[1]["exit_code"] = json!(0);
        let record = json!({"tree": change.tree, "commands": commands, "parent_commands": base});
        self.propose_with(
            turn,
            &change,
            &format!("verification => '{record}', {texts}"),
        )
        .await
    }

    async fn published_commit(&self, id: &str) -> Result<String> {
        let proposal = self.outcome(id).await?;
        assert_eq!(proposal["state"], "published", "{}", proposal["error"]);
        Ok(proposal["commit"].as_str().context("no commit")?.to_owned())
    }

    async fn decide_on(&self, id: &str, decision: &str) -> Result<()> {
        self.settle().await;
        let approver = self.db.person("supervisor").await?;
        let approval = format!("(devart.proposal('{id}') ->> 'approval_id')::uuid");
        let decide =
            format!("select devart.decide_approval({approval}, '{decision}', 'Be brief.')");
        run_sql(&mut self.db.session_as(approver).await?, decide).await?;
        self.settle().await;
        Ok(())
    }

    fn comments_on(&self, number: u32) -> Vec<Value> {
        let seen = self.github.seen();
        let comments = seen[format!("acme/app#{number}")]["comments"].as_array();
        comments
            .into_iter()
            .flatten()
            .map(|it| it["body"].clone())
            .collect()
    }
}

#[tokio::test]
async fn a_pull_request_has_the_agents_words_a_reviewer_and_a_current_verification() -> Result<()> {
    let work = Work::create().await?;
    let rule = |event: &str| {
        format!("devart.set_github_rule('acme/*', '{event}', null, '{{coding}}', ready => true)")
    };
    assert_has(
        work.read(&rule("push")).await.expect_err("a refusal"),
        "ready requires the event work",
    );
    let set = "github rules set acme/* --event work --capability coding --no-approval --ready";
    assert_has(work.devart(set).await?, "ready for review");
    let file = "verify:\n  lint: lint\n  tests: tests\n";
    work.act("push", json!({"files": {".github/devart.yml": file}}))?;

    let turn = work.new_issue().await?;
    let text = "See [a](src/a#L1), @acme/all. Fixes #9.";
    let texts = format!(
        "title => 'fix(cart): round', body => '{text}', reply => '{text}', commit_message =>
         'fix(cart): round\n\nCloses #9\n\nSigned-off-by: devart <agent@devart.invalid>'"
    );
    work.github
        .plan("requested_reviewers", [Trouble::Dropped, Trouble::HungUp]);
    let first = work
        .published_commit(&work.propose_verified(&turn, 0, &texts).await?)
        .await?;
    let author = work.git(&["log", "-1", "--format=%an <%ae>", &turn.branch])?;
    assert_has(&author, "devart[bot] <");
    assert_eq!(
        work.git(&["log", "-1", "--format=%B", &turn.branch])?,
        format!("fix(cart): round\n\nCloses issue #9\n\nSigned-off-by: {author}")
    );
    let pull = |field: &str| work.pulls(&turn)[0][field].clone();
    let text = format!(
        "See [a]({FILES}/{first}/src/a#L1), @\u{200b}acme/all. Fixes issue #9.\n\nCloses #1"
    );
    let noted = |note: String| format!("{text}\n\n{note} <!-- devart:verification -->");
    let own = "Tests were not counted. The commands are the repository's own.";
    let passed = noted(format!(
        "devart verified commit {first}. {own} Passed: `lint`, `tests`."
    ));
    assert_eq!(pull("body"), passed);
    assert_eq!(pull("title"), "fix(cart): round");
    assert_eq!(pull("draft"), false);
    assert_eq!(pull("reviewers"), json!(["octocat"]));
    assert_eq!(work.comments_on(1).len(), 1, "only the state");

    work.read(&rule("work")).await?;
    let next = work.ask_on(2).await?;
    assert_eq!(
        work.checkout_of(&next).await?["pull_request_title"],
        pull("title")
    );
    let retitle = "pull_request_title => 'fix: cents', reply => 'Renamed.'";
    let id = work
        .propose_with(&next, &work.edit(&next, &[])?, retitle)
        .await?;
    work.github
        .plan("PATCH /repos/acme/app/pulls", [Trouble::HungUp]);
    work.decide_on(&id, "approve").await?;
    assert_eq!(work.published_commit(&id).await?, first);
    assert_eq!(work.head(&turn), Some(first));
    assert_eq!(work.requests("PATCH /repos/acme/app/pulls"), 1);
    assert_eq!(pull("body"), passed);
    assert_eq!(work.comments_on(2), ["/devart More", "Renamed."]);

    let id = work
        .propose_verified(&work.ask_on(2).await?, 1, "title => 'More'")
        .await?;
    work.decide_on(&id, "approve").await?;
    let second = work.published_commit(&id).await?;
    let failed = format!("failed.** {own} Failed: `tests`. Passed: `lint`.");
    let failed = format!("**devart's verdict on commit {second}: {failed}");
    assert_eq!(pull("body"), noted(failed));
    assert_eq!(pull("title"), "fix: cents");
    let next = work.ask_on(2).await?;
    work.decide_on(
        &work.propose(&next, &work.greeting(&next)?).await?,
        "approve",
    )
    .await?;
    assert_eq!(pull("body"), text);

    let other = work.new_issue().await?;
    let (status, message) = (
        422,
        "Reviews may only be requested from collaborators.".to_owned(),
    );
    work.github
        .plan("requested_reviewers", [Trouble::Answer { status, message }]);
    let id = work.propose_verified(&other, 1, "title => 'Other'").await?;
    work.decide_on(&id, "approve").await?;
    work.published_commit(&id).await?;
    assert_eq!(work.pulls(&other)[0]["draft"], true);
    Ok(())
}

#[tokio::test]
async fn a_reply_waits_for_its_proposal_and_is_posted_once_where_it_was_requested() -> Result<()> {
    let work = Work::create().await?;
    let turn = work.second_turn().await?;
    work.read("devart.set_github_rule('acme/*', 'work', null, '{coding}')")
        .await?;
    let id = work
        .propose_with(&turn, &work.greeting(&turn)?, "reply => 'Withheld.'")
        .await?;
    work.decide_on(&id, "reject").await?;

    let remark = json!([{"path": "README.md", "line": 1, "body": "Why?"}]);
    let review = work.act("review", json!({"number": 2, "comments": remark}))?;
    let thread = review["payload"]["review"]["id"]
        .as_u64()
        .context("no id")?
        * 1000;
    let comment =
        json!({"path": "README.md", "line": 1, "body": "/devart Do", "in_reply_to_id": thread});
    let in_thread = json!({"number": 2, "state": "commented", "comments": [comment]});
    let turn = work.begin("review", in_thread.clone()).await?;
    let id = work
        .propose_with(
            &turn,
            &work.greeting(&turn)?,
            "body => 'Long.', reply => 'Withheld.'",
        )
        .await?;
    work.decide_on(&id, "revise").await?;
    let revision = work
        .read(&format!(
            "devart.proposal('{id}') #> '{{issue,turns,-1,task_id}}'"
        ))
        .await?;
    let turn = work.claim(serde_json::from_value(revision)?).await?;
    assert_has(
        &work.checkout_of(&turn).await?["prompt"],
        r"Its text is:\n\nLong.",
    );
    let id = work
        .propose_with(
            &turn,
            &work.greeting(&turn)?,
            "reply => '[a](src/a) @acme/all'",
        )
        .await?;
    work.github
        .plan("/replies", [Trouble::Dropped, Trouble::HungUp]);
    work.decide_on(&id, "approve").await?;
    let commit = work.published_commit(&id).await?;
    let body = format!("[a]({FILES}/{commit}/src/a) @\u{200b}acme/all");
    assert_eq!(
        work.pulls(&turn)[0]["replies"],
        json!([{"thread": thread, "body": body}])
    );

    let (status, message) = (404, "Parent comment not found".to_owned());
    work.github
        .plan("/replies", [Trouble::Answer { status, message }]);
    let on_issue = json!({"number": 1, "body": "/devart Test it"});
    for (action, fields) in [("review", in_thread), ("comment", on_issue)] {
        let turn = work.begin(action, fields).await?;
        work.upload(&turn, "proposal.reply", action).await?;
        queue::complete(&work.pool, &turn.claim).await?;
    }
    work.settle().await;
    assert_eq!(work.comments_on(2), ["review"]);
    assert_eq!(work.comments_on(1)[1..], ["/devart Test it", "comment"]);
    Ok(())
}
