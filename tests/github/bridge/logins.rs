//! Who the bridge is at GitHub, and who learns its secrets.

use anyhow::Result;
use serde_json::json;

use super::{REPOSITORY, World, answer, check};
use crate::support::github_bridge::{GithubBridge, ONLY_TOKEN, TOKEN, private_key};
use crate::support::wait::eventually;

#[tokio::test]
async fn an_installation_logs_in_once_for_all_of_its_messages() -> Result<()> {
    let world = World::create().await?;
    for number in 0..20 {
        let repository = format!("octo/repository-{number}");
        world
            .write("check", &repository, check(&repository, 5, None))
            .await?;
    }
    let _bridge = world.bridge().await?;
    world.until_all_is_told(0).await;
    assert_eq!(world.done("POST /app/installations/5/access_tokens"), 1);
    Ok(())
}

#[tokio::test]
async fn a_token_is_used_until_five_minutes_before_its_end() -> Result<()> {
    for (minutes, is_renewed) in [(8, false), (4, true)] {
        let world = World::create().await?;
        world.github.end_tokens_after(minutes);
        let _bridge = world.bridge().await?;
        for conclusion in [None, Some("success")] {
            let check = check(REPOSITORY, 5, conclusion);
            world.write("check", REPOSITORY, check).await?;
        }
        world.until_all_is_told(0).await;
        let logins = world.done("POST /app/installations/5/access_tokens");
        assert_eq!(logins > 1, is_renewed, "{minutes} minutes: {logins}");
    }
    Ok(())
}

#[tokio::test]
async fn an_enterprise_server_is_asked_everything_below_the_path_of_its_api() -> Result<()> {
    let world = World::create().await?;
    let api = format!("{}/api/v3", world.github.url());
    let _bridge = GithubBridge::start(&world.db, &api).await?;
    world.check(Some("success")).await?;
    world.comment("summary", "A comment").await?;
    world.review("COMMENT", "A review", json!([])).await?;
    world.until_all_is_told(0).await;
    assert_eq!(world.seen()["checks"][0]["conclusion"], "success");
    for request in world.github.received() {
        let is_below = request.what.matches("/api/v3/").count() == 1;
        assert!(is_below, "{}", request.what);
    }
    Ok(())
}

#[tokio::test]
async fn reinstalled_app_is_found_by_the_repository() -> Result<()> {
    let world = World::create().await?;
    let request = "POST /app/installations/5/access_tokens";
    world.github.plan(request, [answer(404, "Not Found")]);
    let _bridge = world.bridge().await?;
    world
        .write("check", "gone", check(REPOSITORY, 5, Some("success")))
        .await?;
    let mut unknown = check("octo/other", 0, Some("success"));
    unknown["installation_id"] = json!(null);
    world.write("check", "unknown", unknown).await?;
    world.until_all_is_told(0).await;
    assert_eq!(world.seen()["checks"][0]["conclusion"], "success");
    assert_eq!(world.done("POST /repos/octo/other/check-runs"), 1);
    Ok(())
}

#[tokio::test]
async fn with_a_token_checks_are_commit_statuses() -> Result<()> {
    let world = World::create().await?;
    let bridge = GithubBridge::start_with(&world.db, &world.github.url(), &ONLY_TOKEN).await?;
    world.check(None).await?;
    world.check(Some("failure")).await?;
    world.comment("summary", "A comment").await?;
    world.until_all_is_told(0).await;
    let seen = world.seen();
    assert_eq!(seen["checks"].as_array().map(Vec::len), Some(1));
    assert_eq!(seen["checks"][0]["conclusion"], "failure");
    assert_eq!(seen["comments"][0]["body"], "A comment");
    let received = world.github.received();
    let bearer = format!("Bearer {TOKEN}");
    assert!(received.iter().all(|it| it.authorization == bearer));
    assert!(!bridge.kill().contains(TOKEN), "the log has the token");
    Ok(())
}

#[tokio::test]
async fn without_a_login_messages_are_logged_and_acknowledged() -> Result<()> {
    let world = World::create().await?;
    let nobody = [
        ("GITHUB_APP_ID", ""),
        ("GITHUB_APP_PRIVATE_KEY", ""),
        ("RUST_LOG", ""),
    ];
    let bridge = GithubBridge::start_with(&world.db, &world.github.url(), &nobody).await?;
    world.comment("summary", "A comment").await?;
    world.check(Some("success")).await?;
    world.until_all_is_told(0).await;
    let (status, log) = bridge.stop().await;
    assert!(status.success());
    assert!(
        log.contains("A comment") && log.contains("success"),
        "{log}"
    );
    assert!(world.github.received().is_empty());
    Ok(())
}

#[tokio::test]
async fn the_bridge_reports_its_credential_at_startup() -> Result<()> {
    let world = World::create().await?;
    world.github.remove_url();
    let demo = [("GITHUB_BRIDGE_IS_DEMO", "true")];
    for (settings, expected) in [
        (&ONLY_TOKEN[..2], "none f f f"),
        (&demo[..], "app t t t"),
        (&ONLY_TOKEN[..], "token f f t"),
    ] {
        let _bridge = GithubBridge::start_with(&world.db, &world.github.url(), settings).await?;
        eventually(expected, async || {
            let report: String = sqlx::query_scalar(
                "select concat_ws(' ', credential, is_demo, is_polling, polling_since is not null)
                 from devart_private.github_bridge",
            )
            .fetch_one(&world.db.owner)
            .await
            .ok()?;
            (report == expected).then_some(())
        })
        .await;
    }
    Ok(())
}

#[tokio::test]
async fn no_secret_is_in_the_log_or_in_a_reason() -> Result<()> {
    let refusals = [
        (
            "access_tokens",
            401,
            "A JSON web token could not be decoded",
        ),
        ("check-runs", 500, "Server Error"),
    ];
    for (requests, status, words) in refusals {
        let world = World::create().await?;
        // For as long as the reason is looked for.
        let refused = std::iter::repeat_with(|| answer(status, words));
        world.github.plan(requests, refused.take(1000));
        let bridge = world.bridge().await?;
        world.check(None).await?;
        let reason: String = eventually("GitHub refuses", async || {
            sqlx::query_scalar("select last_error from devart_private.outbox where attempt > 0")
                .fetch_optional(&world.db.owner)
                .await
                .ok()?
        })
        .await;
        let (_, log) = bridge.stop().await;
        assert!(log.contains(words) && reason.contains(words), "{log}");
        for secret in secrets(&world) {
            assert!(secret.len() >= 7, "long enough to be told: {secret}");
            assert!(!log.contains(&secret), "the log has {secret}");
            assert!(!reason.contains(&secret), "{reason}");
        }
    }
    Ok(())
}

/// The App's key, and every token that it was shown or made.
fn secrets(world: &World) -> Vec<String> {
    let shown = world.github.received().into_iter();
    let shown = shown.map(|it| it.authorization.trim_start_matches("Bearer ").to_owned());
    shown.chain([private_key().to_owned()]).collect()
}

#[tokio::test]
async fn readiness_reports_an_unreachable_github() -> Result<()> {
    let world = World::create().await?;
    let nobody = format!("http://127.0.0.1:{}", devart_stack::ports::any_free()?);
    let bridge = GithubBridge::start(&world.db, &nobody).await?;
    assert_eq!(bridge.readiness().await?, "ok", "nobody has tried");
    world.check(None).await?;
    eventually("it says so", async || {
        let readiness = bridge.readiness().await.ok()?;
        readiness.contains("GitHub cannot be reached").then_some(())
    })
    .await;
    Ok(())
}
