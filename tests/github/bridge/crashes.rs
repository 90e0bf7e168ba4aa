//! Whatever happens on the way, a check run gets its conclusion, and nothing is written twice.

use std::time::Duration;

use anyhow::{Context, Result};
use devart_mocks::github::Trouble;
use serde_json::json;

use super::way_round::{open_pull, pull_request};
use super::{World, answer};
use crate::support::github_bridge::GithubBridge;
use crate::support::outbox_rows::expire_leases;
use crate::support::queue::{claim, complete};
use crate::support::wait::eventually;

/// What writes, and what people see of it once.
const WRITING: [(&str, &str); 3] = [
    ("POST /repos/octo/hello/check-runs", "checks"),
    ("POST /repos/octo/hello/issues/7/comments", "comments"),
    ("POST /repos/octo/hello/pulls/7/reviews", "reviews"),
];

async fn write_all(world: &World) -> Result<()> {
    world.check(None).await?;
    world.check(Some("success")).await?;
    world.comment("summary", "A comment").await?;
    world.review("COMMENT", "A review", json!([])).await
}

fn is_there_once(world: &World) {
    let seen = world.seen();
    for (_, what) in WRITING {
        assert_eq!(seen[what].as_array().map(Vec::len), Some(1), "{seen}");
    }
    assert_eq!(seen["checks"][0]["conclusion"], "success");
}

#[tokio::test]
async fn each_write_happens_once_despite_github_failures() -> Result<()> {
    let world = World::create().await?;
    for (request, _) in WRITING {
        world.github.plan(
            request,
            [
                answer(500, "Server Error"),
                answer(502, "<html>a proxy</html>"),
                Trouble::Dropped,
                Trouble::Slow(Duration::from_millis(500)),
            ],
        );
    }
    let bridge = world.bridge().await?;
    write_all(&world).await?;
    world.until_all_is_told(0).await;
    is_there_once(&world);
    assert_eq!(bridge.readiness().await?, "ok", "GitHub answers again");
    Ok(())
}

#[tokio::test]
async fn slow_response_times_out_without_duplicates() -> Result<()> {
    let world = World::create().await?;
    let late = || Trouble::Slow(Duration::from_secs(600));
    for (request, _) in WRITING {
        // It is done at once, and told of when nobody listens any more.
        world.github.plan(request, [late()]);
    }
    for reading in ["commits", "issues/7/comments", "pulls/7/reviews"] {
        let request = format!("GET /repos/octo/hello/{reading}");
        world.github.plan(&request, [late(), late(), late()]);
    }
    let hasty = [("GITHUB_TIMEOUT_MS", "1000")];
    let _bridge = GithubBridge::start_with(&world.db, &world.github.url(), &hasty).await?;
    write_all(&world).await?;
    world.until_all_is_told(0).await;
    is_there_once(&world);
    Ok(())
}

#[tokio::test]
async fn dead_lettered_messages_are_posted_after_a_long_outage() -> Result<()> {
    let world = World::create().await?;
    let agent = world.db.agent(&["code-review"]).await?;
    world
        .github
        .plan("", vec![answer(503, "Unavailable"); 1000]);
    let task = open_pull(&world, 7, &"a".repeat(40)).await?;
    let lease = claim(&world.db.owner, agent.id)
        .await?
        .context("the task")?;
    let said = json!({"body": "Read it."});
    sqlx::query("select devart.github_feedback(null, null, $1, null, $1, $2, $3)")
        .bind(said)
        .bind(task)
        .bind(lease.lease_token)
        .execute(&world.db.owner)
        .await?;
    complete(&world.db.owner, &lease).await?;
    // As after three hours.
    let few = [("OUTBOX_MAX_ATTEMPTS", "2")];
    let _bridge = GithubBridge::start_with(&world.db, &world.github.url(), &few).await?;
    // The files, a comment, a review, and the check: that it began, and what it came to.
    world.until_all_is_told(5).await;

    world.github.recover();
    let hours = "update devart_private.outbox
                 set buried_at = buried_at - interval '2 hours',
                     next_attempt_at = next_attempt_at - interval '2 hours'";
    sqlx::query(hours).execute(&world.db.owner).await?;
    world.db.maintain().await?;
    world.until_all_is_told(0).await;
    let seen = world.github.seen()["octo/world#7"].take();
    for (_, what) in WRITING {
        assert_eq!(seen[what].as_array().map(Vec::len), Some(1), "{seen}");
    }
    assert_eq!(seen["checks"][0]["conclusion"], "success");
    assert!(pull_request(&world, task).await?["files"].is_array());
    Ok(())
}

#[tokio::test]
async fn write_with_a_lost_response_is_found_again() -> Result<()> {
    let world = World::create().await?;
    for (request, _) in WRITING {
        world.github.plan(request, [Trouble::HungUp]);
    }
    world
        .github
        .plan("PATCH /repos/octo/hello/check-runs", [Trouble::HungUp]);
    let _bridge = world.bridge().await?;
    write_all(&world).await?;
    world.until_all_is_told(0).await;
    is_there_once(&world);
    Ok(())
}

#[tokio::test]
async fn next_bridge_continues_after_a_kill_before_the_response() -> Result<()> {
    // One at a time: GitHub is told one thing after the other.
    for (request, what) in WRITING {
        let world = World::create().await?;
        world.github.plan(request, [Trouble::Unanswered]);
        let bridge = world.bridge().await?;
        match what {
            "checks" => world.check(None).await?,
            "comments" => world.comment("summary", "A comment").await?,
            _ => world.review("COMMENT", "A review", json!([])).await?,
        }
        eventually("it is written", async || {
            world.seen()[what][0].is_object().then_some(())
        })
        .await;
        bridge.kill();
        expire_leases(&world.db.owner).await?;
        let _successor = world.bridge().await?;
        world.check(Some("success")).await?;
        world.until_all_is_told(0).await;
        let seen = world.seen();
        assert_eq!(seen[what].as_array().map(Vec::len), Some(1), "{seen}");
        assert_eq!(seen["checks"][0]["conclusion"], "success");
    }
    Ok(())
}

#[tokio::test]
async fn there_is_one_check_however_often_it_is_asked_for() -> Result<()> {
    for is_kept in [false, true] {
        let world = World::create().await?;
        if is_kept {
            world.github.keep_ended_checks();
        }
        let _bridge = world.bridge().await?;
        for conclusion in [None, Some("failure"), None, Some("success")] {
            world.check(conclusion).await?;
        }
        world.until_all_is_told(0).await;
        let checks = world.seen()["checks"].take();
        assert_eq!(checks.as_array().map(Vec::len), Some(1), "{checks}");
        assert_eq!(checks[0]["conclusion"], "success");
        // Where GitHub keeps what has ended another one takes its place.
        let made = world.done("POST /repos/octo/hello/check-runs");
        assert_eq!(made, 1 + usize::from(is_kept));
        let changed = world.done("PATCH /repos/octo/hello/check-runs");
        assert_eq!(changed, 3 + usize::from(is_kept));
    }
    Ok(())
}

#[tokio::test]
async fn a_check_that_github_does_not_open_again_is_neither_doubled_nor_left_green() -> Result<()> {
    for is_refused in [false, true] {
        let world = World::create().await?;
        world.github.reopen_no_checks();
        let _bridge = world.bridge().await?;
        for (told, shown) in [
            (Some("success"), "success"),
            (None, "action_required"),
            (None, "action_required"),
            (Some("failure"), "failure"),
            (None, "action_required"),
            (Some("success"), "success"),
        ] {
            if is_refused && told.is_none() {
                let request = "PATCH /repos/octo/hello/check-runs";
                world.github.plan(request, [answer(422, "It has ended")]);
            }
            world.check(told).await?;
            world.until_all_is_told(0).await;
            assert_eq!(world.seen()["checks"][0]["conclusion"], shown);
        }
        assert_eq!(world.done("POST /repos/octo/hello/check-runs"), 1);
    }
    Ok(())
}

#[tokio::test]
async fn a_review_that_fails_after_its_conclusion_is_not_shown_as_a_success() -> Result<()> {
    for is_refused in [false, true] {
        let world = World::create().await?;
        let _bridge = world.bridge().await?;
        for conclusion in ["success", "success"] {
            world.check(Some(conclusion)).await?;
        }
        world.until_all_is_told(0).await;
        if is_refused {
            let request = "PATCH /repos/octo/hello/check-runs";
            world.github.plan(request, [answer(422, "It has ended")]);
        }
        world.check(Some("failure")).await?;
        world.until_all_is_told(0).await;
        let checks = world.seen()["checks"].take();
        assert_eq!(checks.as_array().map(Vec::len), Some(1), "{checks}");
        assert_eq!(checks[0]["conclusion"], "failure");
        let made = world.done("POST /repos/octo/hello/check-runs");
        assert_eq!(made, 1 + usize::from(is_refused));
    }
    Ok(())
}

#[tokio::test]
async fn a_check_that_github_does_not_list_yet_is_not_made_again() -> Result<()> {
    let world = World::create().await?;
    world.github.let_lists_lag();
    let _bridge = world.bridge().await?;
    for conclusion in [None, Some("success")] {
        world.check(conclusion).await?;
    }
    world.until_all_is_told(0).await;
    assert_eq!(world.seen()["checks"][0]["conclusion"], "success");
    assert_eq!(world.done("POST /repos/octo/hello/check-runs"), 1);
    Ok(())
}
