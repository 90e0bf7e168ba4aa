//! Whatever the API server answers, sandboxes become as they are wanted.

use std::time::Duration;

use anyhow::Result;
use futures::future::join_all;
use serde_json::json;

use super::bridge::Bridge;
use super::proxy::{Proxy, Trouble};
use super::{Cluster, World};
use crate::support::run_sql;
use crate::support::wait::eventually;

impl World<'_> {
    async fn behind_proxy(&self) -> Result<(Proxy, Bridge)> {
        let servers = &self.cluster.servers;
        let proxy = Proxy::start(&servers.url(), servers.authority()).await?;
        let bridge = Bridge::start(self, &proxy.url, &[]).await?;
        self.until_sandboxes_can_be_made().await;
        Ok((proxy, bridge))
    }
}

#[tokio::test]
async fn api_server_errors_and_timeouts_only_cause_delay() -> Result<()> {
    let world = World::create().await?;
    let (proxy, _bridge) = world.behind_proxy().await?;
    let troubles = [
        Trouble::Answer(409),
        Trouble::Answer(429),
        Trouble::Answer(500),
        Trouble::Slow(Duration::from_millis(500)),
        Trouble::Answer(503),
    ];
    let pods = format!("PATCH /api/v1/namespaces/{}/pods/", world.namespace);
    proxy.plan(&pods, troubles);
    proxy.plan("PATCH /apis/networking", troubles);
    proxy.plan("DELETE ", troubles);
    let wishes = json!({"egress": ["203.0.113.7:443"]});
    let ids = join_all((0..3).map(|_| world.running(wishes.clone()))).await;
    let ids = ids.into_iter().collect::<Result<Vec<_>>>()?;
    assert_eq!(world.left().await?.len(), 6, "a pod and a policy each");
    for id in &ids {
        world.terminate(*id).await?;
    }
    for id in ids {
        world.becomes(id, "TERMINATED").await;
    }
    world.until_nothing_is_left().await;
    assert_eq!(proxy.met(), 15);
    Ok(())
}

#[tokio::test]
async fn failed_reads_and_reports_are_retried() -> Result<()> {
    let world = World::create().await?;
    let servers = &world.cluster.servers;
    let proxy = Proxy::start(&servers.url(), servers.authority()).await?;
    let troubles = [
        Trouble::Answer(500),
        Trouble::Answer(409),
        Trouble::Slow(Duration::from_millis(500)),
        Trouble::Answer(429),
    ];
    // From its first question on.
    proxy.plan("GET ", troubles);
    let _bridge = Bridge::start(&world, &proxy.url, &[]).await?;
    world.until_sandboxes_can_be_made().await;
    let id = world.running(json!({})).await?;
    proxy.plan("GET ", troubles);
    proxy.plan("/pods/", [Trouble::Answer(409), Trouble::Answer(500)]);
    let extend = format!("select devart.extend_sandbox('{id}', 60)");
    run_sql(&mut world.db.session().await?, extend).await?;
    world.until_it_is_as_wished(id).await;
    world.terminate(id).await?;
    world.becomes(id, "TERMINATED").await;
    world.until_nothing_is_left().await;
    assert!(proxy.met() > 6, "{}", proxy.met());
    Ok(())
}

#[tokio::test]
async fn expired_watch_restarts() -> Result<()> {
    let world = World::create().await?;
    let (proxy, _bridge) = world.behind_proxy().await?;
    world.running(json!({})).await?;
    // Those under way go on for up to a minute; a new bridge asks at once.
    proxy.plan(
        "/pods?&watch=true",
        [Trouble::Forgotten, Trouble::Answer(410)],
    );
    let _another = Bridge::start(&world, &proxy.url, &[]).await?;
    drop(_bridge);
    let id = world.running(json!({})).await?;
    world.terminate(id).await?;
    world.becomes(id, "TERMINATED").await;
    assert_eq!(proxy.met(), 2);
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn a_restart_of_the_api_server_is_waited_out() -> Result<()> {
    let cluster = Cluster::start().await?;
    let world = World::on(&cluster).await?;
    let _bridge = world.bridge().await?;
    let before = world.running(json!({})).await?;
    cluster.servers.kill_api();
    let meanwhile = world.request(json!({})).await?;
    eventually("people are told", async || {
        let trouble = world.trouble().await.ok()??;
        trouble.contains("is not responding").then_some(())
    })
    .await;
    assert!(world.request(json!({})).await.is_err());
    cluster.servers.resume().await?;
    world.becomes(meanwhile, "RUNNING").await;
    world.becomes(before, "RUNNING").await;
    assert_eq!(world.left().await?.len(), 2);
    Ok(())
}
