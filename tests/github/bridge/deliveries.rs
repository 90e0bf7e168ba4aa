//! Events that GitHub could not deliver: it is asked to deliver them again, once.

use anyhow::Result;
use devart_mocks::github::Trouble;
use serde_json::json;

use super::{World, answer};
use crate::support::github_bridge::GithubBridge;
use crate::support::outbox_rows::expire_leases;
use crate::support::wait::eventually;

const SOON: (&str, &str) = ("GITHUB_DELIVERIES_INTERVAL_MS", "50");

#[tokio::test]
async fn only_missed_deliveries_are_requested_and_only_once() -> Result<()> {
    let world = World::create().await?;
    // As long as nobody maintains the database there is no API that would take them.
    world.db.maintain().await?;
    sqlx::query("select devart_private.receive_github_delivery('arrived', 'ping', '{}')")
        .execute(&world.db.owner)
        .await?;
    world.github.fail_to_deliver("arrived");
    // More than a page of them.
    let mut missed: Vec<u64> = Vec::new();
    for number in 0..120 {
        missed.push(world.github.fail_to_deliver(&format!("missed-{number}")));
    }
    let attempts = "POST /app/hook/deliveries";
    world.github.plan(attempts, [answer(500, "Server Error")]);
    let bridge = GithubBridge::start_with(&world.db, &world.github.url(), &[SOON]).await?;
    eventually("all are asked for", async || {
        (world.github.asked_again().len() >= missed.len()).then_some(())
    })
    .await;
    bridge.kill();
    // The next one looks, too, and finds nothing to ask for.
    let looks = || world.done("GET /app/hook/deliveries");
    let before = looks();
    let _successor = GithubBridge::start_with(&world.db, &world.github.url(), &[SOON]).await?;
    eventually("it has looked", async || {
        (looks() > before + 4).then_some(())
    })
    .await;
    let mut asked = world.github.asked_again();
    asked.sort_unstable();
    assert_eq!(asked, missed);
    Ok(())
}

#[tokio::test]
async fn next_bridge_continues_after_a_kill_during_redelivery() -> Result<()> {
    let world = World::create().await?;
    world.db.maintain().await?;
    let missed: Vec<u64> = (0..30)
        .map(|number| world.github.fail_to_deliver(&format!("missed-{number}")))
        .collect();
    // GitHub does as the first one asks, and is not heard.
    let attempts = "POST /app/hook/deliveries";
    world.github.plan(attempts, [Trouble::Unanswered]);
    let bridge = GithubBridge::start_with(&world.db, &world.github.url(), &[SOON]).await?;
    eventually("GitHub is asked", async || {
        (!world.github.asked_again().is_empty()).then_some(())
    })
    .await;
    bridge.kill();
    expire_leases(&world.db.owner).await?;
    let _successor = GithubBridge::start_with(&world.db, &world.github.url(), &[SOON]).await?;
    world.until_all_is_told(0).await;
    let mut asked = world.github.asked_again();
    asked.sort_unstable();
    assert_eq!(asked, missed, "each once");
    Ok(())
}

#[tokio::test]
async fn user_can_request_redelivery_by_id() -> Result<()> {
    let world = World::create().await?;
    let known = world.github.fail_to_deliver("known");
    let other = world.github.fail_to_deliver("other");
    let _bridge = world.bridge().await?;
    for guid in ["known", "gone"] {
        let message = json!({"guid": guid, "delivery_id": null});
        world.write("redelivery", guid, message).await?;
    }
    // By its number, as the database writes it.
    sqlx::query("select devart.redeliver_github($1)")
        .bind(other.to_string())
        .execute(&world.db.owner)
        .await?;
    world.until_all_is_told(1).await;
    let mut asked = world.github.asked_again();
    asked.sort_unstable();
    assert_eq!(asked, [known, other]);
    Ok(())
}
