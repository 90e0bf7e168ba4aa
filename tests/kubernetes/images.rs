//! Whoever names an image gets what its name meant when the sandbox was made.

use anyhow::Result;
use devart_test_kubernetes::node::{CACHED_IMAGE, MISSING_IMAGE};
use kube::api::ListParams;
use serde_json::json;

use super::bridge::Bridge;
use super::proxy::{Proxy, Trouble};
use super::{World, image};
use crate::support::wait::eventually;

#[tokio::test]
async fn an_image_that_is_named_runs_by_its_digest_from_the_first_pod_on() -> Result<()> {
    for world in World::both_ways().await? {
        let _bridge = world.bridge().await?;
        for _ in 0..2 {
            let id = world.running(json!({"image": "tests/any"})).await?;
            let pod = json!(world.pods().get(&id.to_string()).await?);
            assert_eq!(pod["spec"]["containers"][0]["image"], image());
            world.terminate(id).await?;
        }
        // Nor does what looked at the image stay.
        world.until_nothing_is_left().await;
    }
    Ok(())
}

#[tokio::test]
async fn abandoned_request_leaves_no_image_probe_pod() -> Result<()> {
    let world = World::create().await?;
    let _bridge = world.bridge().await?;
    let id = world.request(json!({"image": MISSING_IMAGE})).await?;
    world.says(id, "its image cannot be pulled").await;
    world.terminate(id).await?;
    world.becomes(id, "TERMINATED").await;
    world.until_nothing_is_left().await;
    Ok(())
}

#[tokio::test]
async fn next_bridge_continues_after_a_crash_during_an_image_probe() -> Result<()> {
    let world = World::create().await?;
    let servers = &world.cluster.servers;
    let looking = format!("PATCH /api/v1/namespaces/{}/pods", world.namespace);
    for (image, trouble) in [
        ("tests/any:one", Trouble::Swallowed),
        ("tests/any:two", Trouble::Unanswered),
    ] {
        let proxy = Proxy::start(&servers.url(), servers.authority()).await?;
        proxy.plan(&looking, [trouble]);
        let dying = Bridge::start(&world, &proxy.url, &[]).await?;
        world.until_sandboxes_can_be_made().await;
        let id = world.request(json!({"image": image})).await?;
        eventually(&looking, async || (proxy.met() > 0).then_some(())).await;
        world.bury(dying).await?;

        let next = world.bridge().await?;
        world.becomes(id, "RUNNING").await;
        world.terminate(id).await?;
        world.becomes(id, "TERMINATED").await;
        world.bury(next).await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_tag_is_resolved_by_the_registry() -> Result<()> {
    let world = World::create().await?;
    let _bridge = world.bridge().await?;
    world.running(json!({"image": "tests/any:1"})).await?;
    let looks = ListParams::default().labels("devart/look-at-image=true");
    let looks = world.pods().list(&looks).await?.items;
    assert_eq!(looks.len(), 1);
    assert_eq!(
        json!(looks[0])["spec"]["containers"][0]["imagePullPolicy"],
        "Always"
    );
    Ok(())
}

#[tokio::test]
async fn an_image_that_only_the_node_has_still_runs() -> Result<()> {
    let world = World::create().await?;
    let _bridge = world.bridge().await?;
    let id = world.running(json!({"image": CACHED_IMAGE})).await?;
    let pod = json!(world.pods().get(&id.to_string()).await?);
    let image = pod["spec"]["containers"][0]["image"].as_str();
    assert!(
        image.is_some_and(|it| it.starts_with(CACHED_IMAGE)),
        "{pod}"
    );
    Ok(())
}
