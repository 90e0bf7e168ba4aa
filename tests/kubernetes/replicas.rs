//! Any number of bridges may run: one acts, all answer, and another one takes over.

use std::collections::BTreeSet;

use anyhow::Result;
use futures::future::join_all;
use serde_json::{Value, json};
use uuid::Uuid;

use super::World;
use super::bridge::Bridge;
use super::proxy::{Proxy, Trouble};
use crate::support::sandboxes::{sandbox, status};
use crate::support::wait::eventually;

#[tokio::test]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn one_of_two_bridges_leads_and_the_other_takes_over() -> Result<()> {
    let world = World::create().await?;
    let first = world.bridge().await?;
    let second = world.bridge().await?;
    let ids = join_all((0..5).map(|_| world.running(json!({})))).await;
    let ids = ids.into_iter().collect::<Result<Vec<_>>>()?;
    assert_eq!(world.left().await?.len(), ids.len());
    // Whoever acts, both know all sandboxes.
    for bridge in [&first, &second] {
        assert_eq!(bridge.sh(ids[0], "echo here").await?, "here");
    }
    drop(first);
    let last = world.request(json!({})).await?;
    world.becomes(last, "RUNNING").await;
    for id in ids {
        world.becomes(id, "RUNNING").await;
    }
    assert_eq!(second.sh(last, "echo here").await?, "here");
    Ok(())
}

#[tokio::test]
async fn new_leader_fetches_pods_that_its_watch_missed() -> Result<()> {
    let world = World::create().await?;
    let first = world.bridge().await?;
    let servers = &world.cluster.servers;
    let proxy = Proxy::start(&servers.url(), servers.authority()).await?;
    proxy.plan("/pods?&watch=true", [Trouble::Silent]);
    let _second = Bridge::start(&world, &proxy.url, &[]).await?;
    eventually("it hears nothing", async || (proxy.met() > 0).then_some(())).await;
    let id = world.running(json!({})).await?;
    world.bury(first).await?;
    world.until_sandboxes_can_be_made().await;
    // It has looked at all by the time it has made another one.
    let next = world.request(json!({})).await?;
    world.becomes(next, "PROVISIONING").await;
    let row = sandbox(&world.db.owner, id).await?;
    assert_eq!(
        (&row["status"], &row["missing_since"]),
        (&json!("RUNNING"), &Value::Null)
    );
    // Nor is one over whose pod still runs.
    world.terminate(id).await?;
    world.becomes(id, "TERMINATED").await;
    assert!(world.pods().get_opt(&id.to_string()).await?.is_none());
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn a_bridge_that_was_paused_does_no_harm_when_it_goes_on() -> Result<()> {
    let world = World::create().await?;
    let first = world.bridge().await?;
    let id = world.running(json!({})).await?;
    first.pause();
    world.forget_bridges().await?;
    let second = world.bridge().await?;
    world.terminate(id).await?;
    world.becomes(id, "TERMINATED").await;
    let ids = join_all((0..3).map(|_| world.running(json!({})))).await;
    let ids = ids.into_iter().collect::<Result<BTreeSet<_>>>()?;
    first.go_on();
    // It serves at once, also what was made without it.
    for id in &ids {
        assert_eq!(first.sh(*id, "echo here").await?, "here");
    }
    let left = world.left().await?.into_iter();
    let left: BTreeSet<Uuid> = left.map(|it| it.parse()).collect::<Result<_, _>>()?;
    assert_eq!(left, ids);
    for id in ids {
        assert_eq!(status(&world.db.owner, id).await?, "RUNNING");
        assert_eq!(second.sh(id, "echo here").await?, "here");
    }
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn undelivered_token_of_another_bridge_is_reissued() -> Result<()> {
    let world = World::create().await?;
    let bridge = world.bridge().await?;
    let (_, id) = world.running_for_a_task().await?;
    let token = bridge.token(id, "").await;
    // Another one takes over, and is killed between the two.
    let takes_over = "update devart_private.sandbox_runners
                      set holder = gen_random_uuid(), lease_token = gen_random_uuid()
                      returning lease_token";
    let lease_token: Uuid = sqlx::query_scalar(takes_over)
        .fetch_one(&world.db.owner)
        .await?;
    let drawn: Option<String> = sqlx::query_scalar("select devart_private.sandbox_token($1, $2)")
        .bind(id)
        .bind(lease_token)
        .fetch_one(&world.db.owner)
        .await?;
    assert!(drawn.is_some(), "the first one counts no more");
    world.forget_bridges().await?;
    bridge.token(id, &token).await;
    Ok(())
}
