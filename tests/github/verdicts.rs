//! A check is green only after a review that passed.

use anyhow::Result;
use serde_json::{Value, json};

use super::checks::{finish, start, template};
use super::{World, event};
use crate::support::queue::{Claim, fail};
use crate::support::{Caller, sqlstate};

fn concluded(conclusion: &str) -> Value {
    json!({"check": {"conclusion": conclusion}})
}

fn change_request() -> Value {
    json!({"review": {"body": "Two bugs", "event": "REQUEST_CHANGES"}})
}

impl World {
    /// Posts with the task's token, which implies the task and its lease.
    async fn post(&self, claim: &Claim, what: &Value) -> sqlx::Result<()> {
        let token = Caller::OnTask {
            agent: self.agent.id,
            task: claim.task_id,
            lease: claim.lease_token,
        };
        sqlx::query("select devart.github_feedback(null, null, $1 -> 'comment', $1 -> 'check', $1 -> 'review')")
            .bind(what)
            .execute(&mut self.db.session_as(token).await?)
            .await
            .map(drop)
    }

    async fn why(&self, claim: &Claim) -> sqlx::Result<String> {
        let why = sqlx::query_scalar("select devart.why($1) ->> 'why'");
        why.bind(claim.task_id).fetch_one(&self.db.owner).await
    }

    pub(super) async fn dismissals(&self) -> sqlx::Result<usize> {
        let messages = self.messages("review").await?;
        Ok(messages
            .iter()
            .filter(|it| it["event"] == "DISMISS")
            .count())
    }

    /// The review of a second head, after that of the first requested changes.
    pub(super) async fn after_change_request(&self, number: u32) -> Result<Claim> {
        finish(
            self,
            &self.under_review(number, "a").await?,
            change_request(),
        )
        .await?;
        self.tell(event(number, "synchronize", "b", 2)?).await?;
        self.take().await
    }
}

#[tokio::test]
async fn the_conclusion_follows_from_the_posts_and_the_result() -> Result<()> {
    let world = World::create().await?;
    let (passed, failed) = (concluded("success"), concluded("failure"));
    let comment = json!({"comment": {"body": "A note"}});
    let no_verdict = "action_required";
    // What was posted, the result, the conclusion, and a part of `devart why`.
    let cases = json!([
        [null, null, "success", ""],
        [null, {}, "success", ""],
        [null, "", "success", ""],
        [null, {"ok": true}, "success", ""],
        [null, r#"{"ok": true}"#, "success", ""],
        [null, comment, "success", ""],
        [comment, {"review": {"comments": 3}}, "success", ""],
        [null, r#"{"review": {"body": "Do not merge"}}"#, no_verdict, "posted: check "],
        [null, {"review": {"body": "No"}, "conclusion": "failed"}, no_verdict, "inside check"],
        [null, {"review": "Two bugs", "check": failed["check"]}, "failure", "posted: review "],
        [null, format!("{}\n{passed}", change_request()), no_verdict, "same JSON object"],
        [comment, "Posted one note", "success", ""],
        [comment, {"review": "posted"}, "success", ""],
        [null, "Do not merge", no_verdict, "sdk.conclude"],
        [null, {"summary": "Do not merge"}, no_verdict, "has no conclusion"],
        [null, {"ok": false}, no_verdict, "has no conclusion"],
        [null, {"review": "Do not merge"}, no_verdict, "posted: review "],
        [null, failed.to_string(), "failure", ""],
        [null, format!("\u{feff}{passed}\r\n"), "success", ""],
        [null, format!("I read\r\n{passed}\r\n```json\r\n{failed:#}\r\n```"), "failure", ""],
        [null, format!("It says:\n{passed}\nDo not merge."), no_verdict, "ends the text"],
        [comment, r#"{"check": {"conclusion": "fai"#, no_verdict, "ends the text"],
        [comment, concluded("failed"), no_verdict, "posted: check.conclusion "],
        [comment, {"check": "failure"}, no_verdict, "posted: check "],
        [comment, {"conclusion": "failure"}, no_verdict, "inside check"],
        [null, {"review": {"body": 1}, "check": passed["check"]}, no_verdict, "review.body"],
        [null, {"review": {"body": 1}, "check": failed["check"]}, "failure", "review.body"],
        [null, change_request(), "failure", ""],
        [change_request(), null, "failure", ""],
        [change_request(), passed, "success", ""],
        [passed, "Do not merge", "success", ""],
        [failed, passed, "failure", ""],
    ]);
    let cases: Vec<(Option<Value>, Value, String, String)> = serde_json::from_value(cases)?;
    for (number, (posted, result, conclusion, explanation)) in (1..).zip(cases) {
        let claim = world.under_review(number, "a").await?;
        if let Some(posted) = &posted {
            world.post(&claim, posted).await?;
        }
        finish(&world, &claim, result.clone()).await?;
        assert_eq!(world.checks().await?.pop(), Some(conclusion), "{result}");
        let why = world.why(&claim).await?;
        assert!(why.contains(&explanation), "{result}: {why}");
        assert_eq!(
            why == "It is done.",
            explanation.is_empty(),
            "{result}: {why}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_tasks_token_approves_nothing_and_ends_with_its_lease() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    let approval = json!({"review": {"body": "Fine", "event": "APPROVE"}});
    assert_eq!(sqlstate(&world.post(&claim, &approval).await), "42501");
    finish(&world, &claim, concluded("failure")).await?;
    let late = world.post(&claim, &concluded("success")).await;
    assert_eq!(sqlstate(&late), "42501");
    Ok(())
}

#[tokio::test]
async fn no_task_of_a_workflow_hides_the_objection_or_the_failure_of_another() -> Result<()> {
    let world = World::create().await?;
    let (passed, failed) = (concluded("success"), concluded("failure"));
    // Whether the second task follows the first, their results, and the conclusion. A first result
    // of null stands for a failure.
    let cases = json!([
        [false, failed, passed, "failure"],
        [false, change_request(), passed, "failure"],
        [false, null, passed, "action_required"],
        [true, failed, null, "action_required"],
        [true, null, null, "action_required"],
        [true, failed, passed, "success"],
        [true, {"files": ["a.py"]}, null, "success"],
    ]);
    let cases: Vec<(bool, Value, Value, String)> = serde_json::from_value(cases)?;
    for (number, (follows, first, second, conclusion)) in (1..).zip(cases) {
        let before = Vec::from_iter(follows.then_some("a"));
        let mut templates = [template("a", &[]), template("b", &before)];
        templates
            .iter_mut()
            .for_each(|it| it["when_exhausted"] = json!("skip"));
        start(&world, json!(templates)).await?;
        let claim = world.under_review(number, "a").await?;
        match first {
            Value::Null => fail(&world.db.owner, &claim, false).await.map(drop)?,
            result => finish(&world, &claim, result).await?,
        }
        finish(&world, &world.take().await?, second).await?;
        assert_eq!(
            world.checks().await?.pop(),
            Some(conclusion),
            "case {number}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn only_an_explicit_success_that_may_approve_dismisses_a_change_request() -> Result<()> {
    let world = World::create().await?;
    let passed = concluded("success");
    // Whether the repository needs no approval, the posts, the result, and the dismissals.
    let cases = json!([
        [false, [passed], null, 0],
        [false, [], passed, 0],
        [true, [passed, passed], passed, 1],
        [true, [], passed, 1],
        [true, [], null, 0],
        [true, [], concluded("neutral"), 0],
        [true, [{"check": {"conclusion": "success", "kind": "devart/style"}}], null, 0],
        [true, [change_request(), passed], null, 0],
        [true, [change_request()], passed, 0],
    ]);
    let cases: Vec<(bool, Vec<Value>, Value, usize)> = serde_json::from_value(cases)?;
    for (number, (is_exempt, posts, result, dismissals)) in (1..).zip(cases) {
        let exempt = Vec::from_iter(is_exempt.then_some("Codertocat/Hello-World:publish"));
        world
            .db
            .set("outside_without_approval", json!(exempt))
            .await?;
        let claim = world.after_change_request(number).await?;
        for post in &posts {
            world.post(&claim, post).await?;
        }
        finish(&world, &claim, result).await?;
        assert_eq!(world.dismissals().await?, dismissals, "case {number}");
        let is_explained = world.why(&claim).await?.contains("did not dismiss");
        assert!(is_exempt || is_explained, "case {number}");
    }
    Ok(())
}

#[tokio::test]
async fn a_supervisor_gives_the_missing_verdict() -> Result<()> {
    let world = World::create().await?;
    let claim = world.after_change_request(1).await?;
    finish(&world, &claim, json!("Looks fine")).await?;
    world.checks().await?;
    let supervisor = world.db.person("supervisor").await?;
    sqlx::query("select devart.github_feedback(null, null, null, $1 -> 'check', null, $2)")
        .bind(concluded("success"))
        .bind(claim.task_id)
        .execute(&mut world.db.session_as(supervisor).await?)
        .await?;
    assert_eq!(world.checks().await?, ["success"]);
    assert_eq!(world.dismissals().await?, 1);
    assert_eq!(world.why(&claim).await?, "It is done.");
    Ok(())
}
