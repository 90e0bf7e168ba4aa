//! What comes of events beside new heads and ends (tests/github/webhooks.rs): drafts, people who ask again,
//! names that change, and what devart makes nothing of.

use anyhow::Result;
use serde_json::{Value, json};

use super::{World, event};
use crate::support::queue::{claim, complete, create, fail, status};
use crate::support::run_sql;

fn with(mut payload: Value, pointer: &str, value: Value) -> Value {
    *payload.pointer_mut(pointer).expect(pointer) = value;
    payload
}

/// Somebody's comment on pull request 1.
pub fn comment(body: &str, association: &str) -> Result<Value> {
    let about = event(1, "created", "a", 1)?;
    Ok(json!({
        "action": "created",
        "issue": {"number": 1, "pull_request": {"url": "https://api.github.com/…"}},
        "comment": {"body": body, "author_association": association, "user": {"login": "ann"}},
        "repository": about["repository"],
    }))
}

#[tokio::test]
async fn a_draft_waits_until_it_is_ready() -> Result<()> {
    let world = World::create().await?;
    let draft = with(
        event(1, "opened", "a", 1)?,
        "/pull_request/draft",
        json!(true),
    );
    let (status, reason) = world.tell(draft).await?;
    assert_eq!(status, "ignored");
    assert!(reason.contains("draft"), "{reason}");
    let asked = world.deliver("issue_comment", comment("/review", "OWNER")?);
    let asked = asked.await?;
    assert_eq!(asked["reason"], json!(reason), "{asked}");
    let ready = world.tell(event(1, "ready_for_review", "a", 2)?).await?;
    assert_eq!(ready.0, "accepted");
    Ok(())
}

#[tokio::test]
async fn late_push_in_the_same_second_does_not_revert_ready_to_draft() -> Result<()> {
    let world = World::create().await?;
    world.tell(event(1, "ready_for_review", "a", 1)?).await?;
    let push = event(1, "synchronize", "a", 1)?;
    world
        .tell(with(push, "/pull_request/draft", json!(true)))
        .await?;
    complete(&world.db.owner, &world.take().await?).await?;
    let asked = world.deliver("issue_comment", comment("/review", "OWNER")?);
    assert_eq!(asked.await?["status"], "accepted");
    Ok(())
}

#[tokio::test]
async fn descendants_of_a_review_end_with_it() -> Result<()> {
    for (action, head) in [("closed", "a"), ("synchronize", "b")] {
        let world = World::create().await?;
        let mut lowest = world.under_review(1, "a").await?.task_id;
        let mut below = Vec::new();
        for _ in 0..2 {
            let part = json!({"title": "part", "parent_task_id": lowest});
            lowest = create(&world.db.owner, part).await?;
            below.push(lowest);
        }
        world.tell(event(1, action, head, 2)?).await?;
        for id in below {
            assert_eq!(status(&world.db.owner, id).await?, "CANCELLED", "{action}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn at_one_head_there_is_one_review_at_a_time() -> Result<()> {
    let world = World::create().await?;
    let first = world.under_review(1, "a").await?;
    let again = event(1, "ready_for_review", "a", 2)?;
    let answer = world.deliver("pull_request", again).await?;
    assert_eq!(answer["status"], "ignored");
    assert_eq!(answer["task_id"], json!(first.task_id));
    // A head that comes back was not reviewed to the end.
    world.tell(event(1, "synchronize", "b", 3)?).await?;
    let back = world.tell(event(1, "synchronize", "a", 4)?).await?;
    assert_eq!(back.0, "accepted", "{}", back.1);
    Ok(())
}

#[tokio::test]
async fn pull_request_closed_in_the_same_second_gets_no_review() -> Result<()> {
    let world = World::create().await?;
    world.tell(event(1, "closed", "b", 1)?).await?;
    let late = world.tell(event(1, "synchronize", "b", 1)?).await?;
    assert_eq!(late.0, "ignored");
    let reopened = world.tell(event(1, "reopened", "b", 1)?).await?;
    assert_eq!(reopened.0, "accepted", "{}", reopened.1);
    Ok(())
}

#[tokio::test]
async fn later_of_two_pushes_in_one_second_wins_in_any_order() -> Result<()> {
    let world = World::create().await?;
    let push = |before: &str, head: &str| -> Result<Value> {
        let mut push = event(1, "synchronize", head, 2)?;
        push["before"] = json!(before);
        Ok(push)
    };
    world.tell(event(1, "opened", "a", 1)?).await?;
    for (before, head, status) in [
        ("b", "c", "accepted"),
        ("a", "b", "ignored"),
        // Somebody takes the last one back.
        ("c", "b", "accepted"),
        ("b", "d", "accepted"),
        ("d", "c", "accepted"),
    ] {
        let (answer, reason) = world.tell(push(before, head)?).await?;
        assert_eq!(answer, status, "{before} to {head}: {reason}");
    }
    Ok(())
}

#[tokio::test]
async fn last_of_three_pushes_in_one_second_wins_in_any_order() -> Result<()> {
    let world = World::create().await?;
    let pushes = [("a", "b"), ("b", "c"), ("c", "d")];
    let orders = [
        [0, 1, 2],
        [0, 2, 1],
        [1, 0, 2],
        [1, 2, 0],
        [2, 0, 1],
        [2, 1, 0],
    ];
    for (number, order) in (1..).zip(orders) {
        world.tell(event(number, "opened", "a", 1)?).await?;
        for (before, head) in order.map(|it| pushes[it]) {
            let mut push = event(number, "synchronize", head, 2)?;
            push["before"] = json!(before);
            world.tell(push).await?;
        }
        let reviewed: Vec<String> = sqlx::query_scalar(
            "select payload ->> 'head_sha' from devart.tasks
             where payload ->> 'pull_number' = $1 and status = 'TODO'",
        )
        .bind(number.to_string())
        .fetch_all(&world.db.owner)
        .await?;
        assert_eq!(reviewed, ["d"], "{order:?}");
    }
    Ok(())
}

#[tokio::test]
async fn changed_base_branch_counts_as_a_new_change() -> Result<()> {
    let world = World::create().await?;
    let first = world.under_review(1, "a").await?;
    let files = "select devart_private.store_github_files('Codertocat/Hello-World', 1, 'a', '[]', false, null)";
    sqlx::query(files).execute(&world.db.owner).await?;
    world.messages("diff").await?;
    let mut edited = event(1, "edited", "a", 2)?;
    edited["changes"] = json!({"title": {"from": "Another"}});
    assert_eq!(world.tell(edited.clone()).await?.0, "ignored");
    assert_eq!(status(&world.db.owner, first.task_id).await?, "IN_PROGRESS");

    // What was harmless there may not be so here.
    let mut edited = with(edited, "/pull_request/base/ref", json!("release"));
    edited["changes"] = json!({"base": {"ref": {"from": "master"}}});
    edited["pull_request"]["updated_at"] = json!("2026-01-01T00:03:00Z");
    let (answer, reason) = world.tell(edited).await?;
    assert_eq!(answer, "accepted", "{reason}");
    assert_eq!(status(&world.db.owner, first.task_id).await?, "CANCELLED");
    assert_eq!(world.messages("diff").await?.len(), 1, "it changes others");
    Ok(())
}

#[tokio::test]
async fn writer_requests_another_review_by_comment() -> Result<()> {
    let world = World::create().await?;
    let unknown = comment("/review", "OWNER")?;
    let unknown = world.deliver("issue_comment", unknown).await?;
    assert_eq!(unknown["status"], "ignored");
    let first = world.under_review(1, "a").await?;
    complete(&world.db.owner, &first).await?;
    for (body, association) in [
        ("/review", "NONE"),
        ("/review", "CONTRIBUTOR"),
        ("please /review", "OWNER"),
        ("/reviewed", "OWNER"),
    ] {
        let answer = world.deliver("issue_comment", comment(body, association)?);
        assert_eq!(answer.await?["status"], "ignored", "{association}: {body}");
    }
    let asked = comment("/review\r\nonce more, please", "OWNER")?;
    let answer = world.deliver("issue_comment", asked.clone()).await?;
    assert_eq!(answer["status"], "accepted", "{answer}");
    let again = world.take().await?;
    assert_eq!(answer["task_id"], json!(again.task_id));
    complete(&world.db.owner, &again).await?;
    let replayed = world.deliver("issue_comment", asked).await?;
    assert_eq!(replayed["status"], "duplicate", "under another id");
    Ok(())
}

/// Somebody's comment /review, so many minutes after the first of January.
fn review_at(minute: u32, association: &str) -> Result<Value> {
    let mut asked = comment("/review", association)?;
    asked["comment"]["created_at"] = json!(format!("2026-01-01T00:{minute:02}:00Z"));
    Ok(asked)
}

#[tokio::test]
async fn delayed_review_request_does_not_repeat_a_newer_review() -> Result<()> {
    let world = World::create().await?;
    complete(&world.db.owner, &world.under_review(1, "a").await?).await?;
    // GitHub tells who may write only when the next push has its review.
    let member = review_at(2, "MEMBER")?;
    world.deliver_as("member", "issue_comment", member).await?;
    assert_eq!(world.messages("permission").await?.len(), 1);
    world.tell(event(1, "synchronize", "b", 3)?).await?;
    complete(&world.db.owner, &world.take().await?).await?;
    sqlx::query("select devart_private.answer_for_asker('member', 'ann', 'write')")
        .execute(&world.db.owner)
        .await?;
    let owner = world
        .deliver("issue_comment", review_at(2, "OWNER")?)
        .await?;
    assert_eq!(owner["status"], "ignored", "{owner}");
    assert!(claim(&world.db.owner, world.agent.id).await?.is_none());
    let asked = world
        .deliver("issue_comment", review_at(4, "OWNER")?)
        .await?;
    assert_eq!(asked["status"], "accepted", "{asked}");

    // What is under way is the answer, however often that is delivered.
    let impatient = review_at(5, "OWNER")?;
    let answer = world.deliver_as("impatient", "issue_comment", impatient.clone());
    assert_eq!(answer.await?["task_id"], asked["task_id"]);
    complete(&world.db.owner, &world.take().await?).await?;
    let again = world.deliver_as("impatient", "issue_comment", impatient);
    assert_eq!(again.await?["status"], "duplicate");
    assert!(claim(&world.db.owner, world.agent.id).await?.is_none());
    Ok(())
}

#[tokio::test]
async fn outsider_gets_no_review_when_a_blocker_clears_concurrently() -> Result<()> {
    let world = World::create().await?;
    complete(&world.db.owner, &world.under_review(1, "a").await?).await?;
    // It is there at the first look only.
    let goes = "create sequence public.looks;
                grant usage on sequence public.looks to public;
                create or replace function devart_private.why_not_again(
                    p_pull_request devart_private.pull_requests, p_head text, p_at timestamptz)
                returns text language sql as
                    $$ select case nextval('public.looks') when 1 then 'not now' end $$";
    run_sql(&mut world.db.session().await?, goes.to_owned()).await?;
    let stranger = world.deliver("issue_comment", comment("/review", "NONE")?);
    let answer = stranger.await?;
    assert_eq!(
        (&answer["status"], &answer["reason"]),
        (&json!("ignored"), &json!("not now"))
    );
    assert!(claim(&world.db.owner, world.agent.id).await?.is_none());
    Ok(())
}

#[tokio::test]
async fn write_permission_is_checked_for_everyone_but_the_owner() -> Result<()> {
    let world = World::create().await?;
    let first = world.under_review(1, "a").await?;
    complete(&world.db.owner, &first).await?;
    let outcome = async |id: &str| -> Result<(String, String)> {
        let list = "select status, reason from devart.webhook_deliveries() where delivery_id = $1";
        let row: (String, Option<String>) = sqlx::query_as(list)
            .bind(id)
            .fetch_one(&world.db.owner)
            .await?;
        Ok((row.0, row.1.unwrap_or_default()))
    };
    for (id, association, permission, status, why) in [
        (
            "1",
            "MEMBER",
            Some("read"),
            "ignored",
            "only users with write access",
        ),
        ("2", "COLLABORATOR", None, "ignored", "Not Found"),
        (
            "3",
            "NONE",
            Some("none"),
            "ignored",
            "only users with write access",
        ),
        // A member who keeps that to himself.
        ("4", "CONTRIBUTOR", Some("write"), "accepted", ""),
    ] {
        let asked = comment(&format!("/review\n{id}"), association)?;
        let answer = world.deliver_as(id, "issue_comment", asked).await?;
        assert!(answer["task_id"].is_null(), "{answer}");
        let question = world.messages("permission").await?;
        assert_eq!(question[0]["login"], "ann", "{answer}");
        // Twice, as when the bridge is killed.
        for _ in 0..2 {
            let problem = permission.is_none().then_some("Not Found");
            sqlx::query("select devart_private.answer_for_asker($1, 'ann', $2, $3)")
                .bind(id)
                .bind(permission)
                .bind(problem)
                .execute(&world.db.owner)
                .await?;
        }
        let (found, reason) = outcome(id).await?;
        assert!(
            found == status && reason.contains(why),
            "{id}: {found}, {reason}"
        );
    }
    world.take().await?;
    let taken = claim(&world.db.owner, world.agent.id).await?;
    assert!(taken.is_none(), "one was asked for");
    Ok(())
}

#[tokio::test]
async fn a_check_run_is_run_again_at_its_own_head_only() -> Result<()> {
    let world = World::create().await?;
    let first = world.under_review(1, "a").await?;
    complete(&world.db.owner, &first).await?;
    let repository = event(1, "opened", "a", 1)?["repository"].clone();
    // Of a fork, GitHub names no pull request.
    let rerequested = |head: &str| {
        json!({
            "action": "rerequested", "repository": repository, "sender": {"login": "ann"},
            "check_run": {"name": "devart/code-review", "head_sha": head, "pull_requests": []},
        })
    };
    let other = world.deliver("check_run", rerequested("b")).await?;
    assert_eq!(other["status"], "ignored");
    let answer = world.deliver("check_run", rerequested("a")).await?;
    assert_eq!(answer["status"], "accepted", "{answer}");
    Ok(())
}

#[tokio::test]
async fn a_fork_that_was_deleted_is_reviewed_all_the_same() -> Result<()> {
    let world = World::create().await?;
    let deleted = event(1, "opened", "a", 1)?;
    let deleted = with(deleted, "/pull_request/head/repo", json!(null));
    assert_eq!(world.tell(deleted).await?.0, "accepted");
    Ok(())
}

#[tokio::test]
async fn a_repository_under_another_name_keeps_its_rule_and_its_reviews() -> Result<()> {
    let world = World::create().await?;
    sqlx::query("select devart.set_github_rule('codertocat/hello-world', required_capabilities => '{code-review}')")
        .execute(&world.db.owner)
        .await?;
    let claim = world.under_review(1, "a").await?;
    let mut renamed = json!({
        "action": "renamed", "changes": {"repository": {"name": {"from": "Hello-World"}}},
        "repository": event(1, "opened", "a", 1)?["repository"],
    });
    renamed["repository"]["full_name"] = json!("Codertocat/Hullo");
    let answer = world.deliver("repository", renamed).await?;
    assert_eq!(answer["status"], "accepted", "{answer}");
    let rule: String = sqlx::query_scalar("select repository from devart.github_rules")
        .fetch_one(&world.db.owner)
        .await?;
    assert_eq!(rule, "Codertocat/Hullo");
    world.messages("check").await?;
    complete(&world.db.owner, &claim).await?;
    let told = world.messages("check").await?;
    assert_eq!(told[0]["repository"], "Codertocat/Hullo");
    Ok(())
}

#[tokio::test]
async fn ignored_delivery_is_stored_with_its_reason_and_reevaluated() -> Result<()> {
    let world = World::create().await?;
    let star = world.deliver("star", json!({"action": "created"})).await?;
    assert_eq!(star["status"], "ignored");
    let draft = with(
        event(1, "opened", "a", 1)?,
        "/pull_request/draft",
        json!(true),
    );
    world.deliver_as("d", "pull_request", draft).await?;
    let pushed = json!({"action": "requested", "check_suite": {"head_sha": "a"}});
    world.deliver("check_suite", pushed).await?;
    let kept: Vec<(String, String, Option<i32>)> = sqlx::query_as(
        "select event, reason, pull_number from devart.webhook_deliveries() order by id",
    )
    .fetch_all(&world.db.owner)
    .await?;
    assert_eq!(kept[0].0, "star");
    assert!(kept[0].1.contains("star"), "{kept:?}");
    assert_eq!(kept[1].2, Some(1));
    let payloads: Vec<Option<String>> =
        sqlx::query_scalar("select payload from devart_private.webhook_deliveries order by id")
            .fetch_all(&world.db.owner)
            .await?;
    let star = r#"{"action": "created"}"#.to_owned();
    // A draft is understood, and what GitHub tells of each push.
    assert_eq!(payloads, [Some(star), None, None]);
    let ready = event(1, "opened", "a", 1)?;
    let again = world.deliver_as("d", "pull_request", ready).await?;
    assert_eq!(again["status"], "accepted", "{again}");
    Ok(())
}

#[tokio::test]
async fn unparsable_delivery_is_stored_with_its_reason_and_reevaluated() -> Result<()> {
    let world = World::create().await?;
    for event in ["pull_request", "issue_comment", "check_run", "installation"] {
        for (number, payload) in [json!({}), json!([]), json!(null)].into_iter().enumerate() {
            let id = format!("{event} {number}");
            let answer = world.deliver_as(&id, event, payload).await?;
            assert_eq!(answer["status"], "ignored", "{id}");
            let reason = answer["reason"].as_str().unwrap_or_default();
            assert!(reason.contains("the payload is invalid"), "{id}: {reason}");
        }
    }
    let list = "select count(*) from devart.webhook_deliveries() where status = 'ignored'
                    and reason like '%payload must have%'";
    let kept: i64 = sqlx::query_scalar(list).fetch_one(&world.db.owner).await?;
    assert_eq!(kept, 12);
    let opened = event(1, "opened", "a", 1)?;
    let again = world.deliver_as("pull_request 0", "pull_request", opened.clone());
    assert_eq!(again.await?["status"], "accepted");
    // It is known by what it is about, as if it had come well at first.
    let replayed = world.deliver("pull_request", opened).await?;
    assert_eq!(replayed["status"], "duplicate");
    Ok(())
}

#[tokio::test]
async fn failed_delivery_is_stored_and_rolled_back() -> Result<()> {
    let world = World::create().await?;
    let breaks = "create function public.fail() returns trigger language plpgsql as
                      $$ begin raise division_by_zero; end $$;
                  create trigger fail before insert on devart_private.github_links
                      for each row execute function public.fail()";
    run_sql(&mut world.db.session().await?, breaks.to_owned()).await?;
    let answer = world
        .deliver_as("d", "pull_request", event(1, "opened", "a", 1)?)
        .await?;
    assert_eq!(answer["status"], "ignored", "{answer}");
    let reason = answer["reason"].as_str().unwrap_or_default();
    assert!(reason.contains("22012"), "{reason}");
    let tasks: i64 = sqlx::query_scalar("select count(*) from devart.tasks")
        .fetch_one(&world.db.owner)
        .await?;
    assert_eq!(tasks, 0);
    Ok(())
}

#[tokio::test]
async fn a_deleted_repository_needs_no_review() -> Result<()> {
    let world = World::create().await?;
    let claim = world.under_review(1, "a").await?;
    let repository = event(1, "opened", "a", 1)?["repository"].clone();
    let deleted = json!({"action": "deleted", "repository": repository});
    world.deliver("repository", deleted).await?;
    assert_eq!(status(&world.db.owner, claim.task_id).await?, "CANCELLED");
    Ok(())
}

#[tokio::test]
async fn reopening_retries_a_failed_review_each_time() -> Result<()> {
    for action in ["reopened", "ready_for_review"] {
        let world = World::create().await?;
        let mut review = world.under_review(1, "a").await?;
        for _ in 0..3 {
            fail(&world.db.owner, &review, false).await?;
            assert_eq!(status(&world.db.owner, review.task_id).await?, "FAILED");
            // With the same updated_at each time.
            let (answer, reason) = world.tell(event(1, action, "a", 2)?).await?;
            assert_eq!(answer, "accepted", "{reason}");
            review = world.take().await?;
        }
        complete(&world.db.owner, &review).await?;
        let replayed = world.tell(event(1, action, "a", 2)?).await?;
        assert_eq!(replayed.0, "duplicate");
    }
    Ok(())
}
