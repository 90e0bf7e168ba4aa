//! What agents and people say on pull requests: who may, where, and that it is said once.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use sqlx::PgConnection;
use sqlx::postgres::PgDatabaseError;
use uuid::Uuid;

use super::World;
use crate::support::queue::{Claim, complete, fail};
use crate::support::sqlstate;

/// What is said, and the arguments that say where.
#[derive(Default, Clone, Copy)]
struct Saying<'a> {
    repository: Option<&'a str>,
    pull_number: Option<i32>,
    task: Option<&'a Claim>,
    lease: Option<Uuid>,
    approved: bool,
}

impl<'a> Saying<'a> {
    fn of_task(claim: &'a Claim) -> Self {
        Saying {
            task: Some(claim),
            lease: Some(claim.lease_token),
            ..Saying::default()
        }
    }

    fn on(repository: &'a str, pull_number: i32) -> Self {
        Saying {
            repository: Some(repository),
            pull_number: Some(pull_number),
            ..Saying::default()
        }
    }

    /// Says this: an object with comment, check and review. Gives how many messages it took.
    async fn say(self, session: &mut PgConnection, what: Value) -> sqlx::Result<i64> {
        let answer: Value =
            sqlx::query_scalar("select devart.github_feedback($1, $2, $3, $4, $5, $6, $7, $8)")
                .bind(self.repository)
                .bind(self.pull_number)
                .bind(what.get("comment"))
                .bind(what.get("check"))
                .bind(what.get("review"))
                .bind(self.task.map(|it| it.task_id))
                .bind(self.lease)
                .bind(self.approved)
                .fetch_one(session)
                .await?;
        Ok(answer["messages"].as_i64().expect("a number"))
    }
}

fn comment() -> Value {
    json!({"comment": {"body": "well done"}})
}

/// What people must approve before it is said.
fn to_approve(refused: sqlx::Result<i64>) -> Result<String> {
    assert_eq!(sqlstate(&refused), "55000");
    let refused = refused.expect_err("it is refused");
    let refused = refused.as_database_error().context("of the database")?;
    let detail = refused.downcast_ref::<PgDatabaseError>().detail();
    let detail: Value = serde_json::from_str(detail.unwrap_or_default())?;
    let action = detail["action"].as_str();
    Ok(action.context("the action")?.to_owned())
}

impl World {
    /// The agent asks people about this, who decide; gives the task to it again.
    async fn decide_about(&self, claim: &Claim, action: &str, decision: &str) -> Result<Claim> {
        sqlx::query("select devart.request_approval($1, $2, convert_to($3, 'UTF8'), 'publish')")
            .bind(claim.task_id)
            .bind(claim.lease_token)
            .bind(action)
            .execute(&self.db.owner)
            .await?;
        let person = self.db.person("supervisor").await?;
        sqlx::query(
            "select devart.decide_approval(a.id, $2, 'because') from devart.approvals a
             where a.subject_id = $1 and a.status = 'PENDING'",
        )
        .bind(claim.task_id)
        .bind(decision)
        .execute(&mut self.db.session_as(person).await?)
        .await?;
        self.take().await
    }

    async fn used_approvals(&self) -> sqlx::Result<i64> {
        sqlx::query_scalar("select count(*) from devart.approvals where consumed_at is not null")
            .fetch_one(&self.db.owner)
            .await
    }
}

#[tokio::test]
async fn agent_posts_only_for_its_claimed_task() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    let mut agent = world.db.session_as(world.agent.caller()).await?;
    let own = Saying::of_task(&claim);
    assert_eq!(own.say(&mut agent, comment()).await?, 1);
    for (saying, refusal) in [
        (
            Saying {
                repository: Some("acme/app"),
                ..own
            },
            "42501",
        ),
        (
            Saying {
                pull_number: Some(2),
                ..own
            },
            "42501",
        ),
        (
            Saying {
                lease: Some(Uuid::new_v4()),
                ..own
            },
            "55P03",
        ),
        (Saying { lease: None, ..own }, "42501"),
        (Saying::on("Codertocat/Hello-World", 1), "42501"),
    ] {
        let refused = saying.say(&mut agent, comment()).await;
        assert_eq!(sqlstate(&refused), refusal);
    }
    let other = world.db.agent(&[]).await?;
    let mut other = world.db.session_as(other.caller()).await?;
    assert_eq!(sqlstate(&own.say(&mut other, comment()).await), "42501");
    complete(&world.db.owner, &claim).await?;
    assert_eq!(sqlstate(&own.say(&mut agent, comment()).await), "55P03");
    Ok(())
}

#[tokio::test]
async fn untrusted_input_cannot_make_an_agent_approve_a_merge() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    let own = Saying::of_task(&claim);
    let mut agent = world.db.session_as(world.agent.caller()).await?;
    let approval = json!({"review": {"body": "Fine.", "event": "APPROVE"}});
    // By the name of somebody else's check, which a branch may require.
    let check = json!({"check": {"conclusion": "success", "kind": "ci/build"}});
    for (what, refusal) in [(&approval, "42501"), (&check, "22023")] {
        let refused = own.say(&mut agent, what.clone()).await;
        assert_eq!(sqlstate(&refused), refusal, "{what}");
    }
    assert!(world.messages("review").await?.is_empty());
    // Unless people allow it for the repository, or say so themselves.
    let rule = json!(["Codertocat/Hello-World:publish"]);
    world.db.set("outside_without_approval", rule).await?;
    assert_eq!(own.say(&mut agent, approval).await?, 1);
    let mut supervisor = world
        .db
        .session_as(world.db.person("supervisor").await?)
        .await?;
    let approval = json!({"review": {"body": "Fine, too.", "event": "APPROVE"}});
    let on = Saying::on("codertocat/hello-world", 1);
    assert_eq!(on.say(&mut supervisor, approval).await?, 1);
    Ok(())
}

#[tokio::test]
async fn approved_feedback_is_posted_exactly_or_not_at_all() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    let mut agent = world.db.session_as(world.agent.caller()).await?;
    let words = json!({
        "comment": {"body": "In short."},
        "review": {"body": "Fine.\nBut", "event": "APPROVE",
                   "comments": [{"path": "a.py", "line": 3, "body": "Why?"}]},
        "check": {"conclusion": "success", "title": "Fine"},
    });
    let asking = Saying {
        approved: true,
        ..Saying::of_task(&claim)
    };
    let action = to_approve(asking.say(&mut agent, words.clone()).await)?;
    for shown in ["Hello-World#1", "In short.", "Fine.", "APPROVE", "Why?"] {
        assert!(action.contains(shown), "{shown} is missing: {action}");
    }
    let claim = world.decide_about(&claim, &action, "approve").await?;
    world.checks().await?;

    let plain = Saying::of_task(&claim);
    let approved = Saying {
        approved: true,
        ..plain
    };
    for (place, other) in [
        ("/comment/body", json!("In short!")),
        ("/review/body", json!("Fine.\n But")),
        ("/review/event", json!("COMMENT")),
        ("/review/comments/0/path", json!("b.py")),
        ("/review/comments/0/line", json!(4)),
        ("/review/comments/0/body", json!("Why")),
        ("/check/conclusion", json!("neutral")),
        ("/check/title", json!("Fine ")),
    ] {
        let mut changed = words.clone();
        *changed.pointer_mut(place).context("a part")? = other;
        // Also without a word of the approval.
        for saying in [approved, plain] {
            let refused = saying.say(&mut agent, changed.clone()).await;
            assert_ne!(to_approve(refused)?, action, "{place}");
        }
    }
    for what in ["comment", "review", "check"] {
        assert!(world.messages(what).await?.is_empty(), "a {what} was sent");
    }
    assert_eq!(world.used_approvals().await?, 0);

    assert_eq!(approved.say(&mut agent, words.clone()).await?, 3);
    assert_eq!(world.used_approvals().await?, 1);
    assert_eq!(approved.say(&mut agent, words).await?, 0, "once");
    assert_eq!(world.messages("review").await?.len(), 1);
    Ok(())
}

#[tokio::test]
async fn rejected_feedback_cannot_be_posted_another_way() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    let asking = Saying {
        approved: true,
        ..Saying::of_task(&claim)
    };
    let mut agent = world.db.session_as(world.agent.caller()).await?;
    let action = to_approve(asking.say(&mut agent, comment()).await)?;
    let claim = world.decide_about(&claim, &action, "reject").await?;
    let own = Saying::of_task(&claim);
    assert_eq!(to_approve(own.say(&mut agent, comment()).await)?, action);
    let open = json!({"check": {"status": "in_progress"}});
    own.say(&mut agent, open).await?;
    sqlx::query("select devart.complete_task($1, $2, '{\"summary\": \"well done\"}')")
        .bind(claim.task_id)
        .bind(claim.lease_token)
        .execute(&world.db.owner)
        .await?;
    let checks = world.messages("check").await?;
    let last = checks.last().context("the check has ended")?;
    assert_eq!(last["conclusion"], "action_required");
    assert!(!last.to_string().contains("well done"), "{last}");
    assert!(world.messages("comment").await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn only_an_approved_review_passes_and_dismisses_a_change_request() -> Result<()> {
    let world = World::create().await?;
    let mut agent = world.db.session_as(world.agent.caller()).await?;
    let words = json!({"review": {"body": "Fixed."}, "check": {"conclusion": "success"}});
    for (number, decision, result, conclusion, dismissals) in [
        (1, "approve", Value::Null, "success", 1),
        (2, "reject", Value::Null, "action_required", 0),
        (3, "reject", words.clone(), "action_required", 0),
        (
            4,
            "reject",
            json!({"check": {"conclusion": "failure", "title": "Secret"}}),
            "failure",
            0,
        ),
    ] {
        let mut post = async |claim: &Claim| {
            let asking = Saying {
                approved: true,
                ..Saying::of_task(claim)
            };
            asking.say(&mut agent, words.clone()).await
        };
        let claim = world.after_change_request(number).await?;
        let action = to_approve(post(&claim).await)?;
        let claim = world.decide_about(&claim, &action, decision).await?;
        assert_eq!(post(&claim).await.is_ok(), decision == "approve");
        super::checks::finish(&world, &claim, result).await?;
        let check = world.messages("check").await?.pop().context("a check")?;
        assert_eq!(check["conclusion"], conclusion, "case {number}");
        assert!(!check.to_string().contains("Secret"), "{check}");
        assert_eq!(world.dismissals().await?, dismissals, "case {number}");
    }
    Ok(())
}

#[tokio::test]
async fn task_managers_post_only_on_covered_repositories() -> Result<()> {
    let world = World::create().await?;
    sqlx::query("select devart.set_github_rule('acme/*', required_capabilities => '{a}')")
        .execute(&world.db.owner)
        .await?;
    let claim = world.under_review(1, "a").await?;
    let scripts = |scopes: &'static [&'static str]| world.db.account("supervisor", scopes);
    for (caller, may) in [
        (world.db.person("viewer").await?, false),
        (world.db.person("supervisor").await?, true),
        (scripts(&["money"]).await?.caller(), false),
        (scripts(&["tasks"]).await?.caller(), true),
    ] {
        let mut session = world.db.session_as(caller).await?;
        for (saying, outcome) in [
            (Saying::on("acme/app", 7), "ok"),
            (Saying::on("codertocat/hello-world", 1), "ok"),
            (Saying::on("stranger/app", 7), "P0002"),
            (
                Saying {
                    task: Some(&claim),
                    ..Saying::default()
                },
                "ok",
            ),
        ] {
            let said = saying.say(&mut session, comment()).await;
            let expected = if may { outcome } else { "42501" };
            assert_eq!(sqlstate(&said), expected, "{caller:?}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn identical_feedback_is_posted_once_for_the_same_work() -> Result<()> {
    let world = World::create().await?;
    let first = world.under_review(1, "a").await?;
    let mut operator = world.db.session().await?;
    let all = json!({
        "comment": {"body": "A summary."},
        "check": {"conclusion": "failure", "title": "Two things"},
        "review": {"body": "Look.", "comments": [{"path": "a.py", "line": 3, "body": "Why?"}]},
    });
    let own = Saying::of_task(&first);
    assert_eq!(own.say(&mut operator, all.clone()).await?, 3);
    // Its agent is lost, and the next one begins again.
    sqlx::query("select devart.release_task($1, $2)")
        .bind(first.task_id)
        .bind(first.lease_token)
        .execute(&world.db.owner)
        .await?;
    let second = world.take().await?;
    let own = Saying::of_task(&second);
    assert_eq!(own.say(&mut operator, all).await?, 0);
    let changed = json!({"comment": {"body": "Another summary."}});
    assert_eq!(own.say(&mut operator, changed).await?, 1);
    let review = &world.messages("review").await?[0];
    assert_eq!(review["event"], "COMMENT");
    assert_eq!(review["comments"][0]["side"], "RIGHT");
    Ok(())
}

#[tokio::test]
async fn agents_conclusion_stays_unless_the_work_fails() -> Result<()> {
    let world = World::create().await?;
    let mut operator = world.db.session().await?;
    let found = json!({"check": {"conclusion": "action_required", "title": "A secret"}});
    for (number, went_well, expected) in [
        (1, true, &["in_progress", "action_required"][..]),
        (2, false, &["in_progress", "action_required", "failure"][..]),
    ] {
        let claim = world.under_review(number, "a").await?;
        let own = Saying::of_task(&claim);
        own.say(&mut operator, found.clone()).await?;
        if went_well {
            complete(&world.db.owner, &claim).await?;
        } else {
            fail(&world.db.owner, &claim, false).await?;
        }
        assert_eq!(world.checks().await?, expected);
    }
    Ok(())
}

#[tokio::test]
async fn a_further_check_run_that_was_left_open_ends_with_the_work() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    let mut operator = world.db.session().await?;
    let open = json!({"check": {"status": "in_progress", "kind": "devart/security"}});
    let own = Saying::of_task(&claim);
    assert_eq!(own.say(&mut operator, open).await?, 1);
    complete(&world.db.owner, &claim).await?;
    let expected = ["in_progress", "in_progress", "success", "neutral"];
    assert_eq!(world.checks().await?, expected);
    Ok(())
}

#[tokio::test]
async fn invalid_feedback_is_refused_with_its_path() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    let mut operator = world.db.session().await?;
    let line = |line: Value| json!({"review": {"body": "b", "comments": [{"path": "a", "line": line, "body": "c"}]}});
    for (what, field) in [
        (json!({}), "comment"),
        (json!({"comment": {}}), "comment"),
        (json!({"comment": {"body": ""}}), "comment.body"),
        (
            json!({"comment": {"body": "b", "kind": "a--b"}}),
            "comment.kind",
        ),
        (json!({"comment": "b"}), "comment"),
        (json!({"check": {}}), "check.conclusion"),
        (json!({"check": {"conclusion": "fine"}}), "check.conclusion"),
        (
            json!({"check": {"conclusion": "success", "head_sha": "b".repeat(40)}}),
            "check.head_sha",
        ),
        (line(json!("3")), "review.comments[0].line"),
        (line(json!(0)), "review.comments[0].line"),
    ] {
        let refused = Saying::of_task(&claim)
            .say(&mut operator, what.clone())
            .await;
        let Err(sqlx::Error::Database(error)) = refused else {
            panic!("{what} was not refused");
        };
        let message = error.message();
        assert!(
            message.starts_with(&format!("{field} ")),
            "{what}: {message}"
        );
    }
    assert!(world.messages("comment").await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn work_on_an_older_head_replaces_no_comment_on_a_newer_one() -> Result<()> {
    let world = World::create().await?;
    let mut session = world.db.session_as(world.agent.caller()).await?;
    let comment = |body| json!({"comment": {"body": body}});
    let old = world.under_review(1, "a").await?;
    world.tell(super::event(1, "synchronize", "b", 2)?).await?;
    let new = world.take().await?;
    sqlx::query("select devart.retry_task($1)")
        .bind(old.task_id)
        .execute(&world.db.owner)
        .await?;
    let old = world.take().await?;
    for (work, body) in [(&old, "early"), (&new, "new"), (&old, "late")] {
        let saying = Saying::of_task(work);
        saying.say(&mut session, comment(body)).await?;
    }
    world.tell(super::event(1, "synchronize", "c", 3)?).await?;
    sqlx::query("select devart.retry_task($1)")
        .bind(old.task_id)
        .execute(&world.db.owner)
        .await?;
    let (one, other) = (world.take().await?, world.take().await?);
    let old = if one.task_id == old.task_id {
        one
    } else {
        other
    };
    let saying = Saying::of_task(&old);
    saying.say(&mut session, comment("later")).await?;
    let said = world.messages("comment").await?;
    let said: Vec<&Value> = said.iter().map(|it| &it["body"]).collect();
    assert_eq!(said, ["early", "new"]);
    Ok(())
}
