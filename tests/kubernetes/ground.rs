//! What must stand before any pod, and whom a namespace belongs to.

use std::time::Duration;

use anyhow::{Context, Result};
use devart_test_kubernetes::node::{CUT_OFF_IMAGE, UNGUARDED_IMAGE};
use k8s_openapi::api::core::v1::ConfigMap;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::Api;
use kube::api::DeleteParams;
use serde_json::json;
use tokio::time::sleep;
use uuid::Uuid;

use super::bridge::Bridge;
use super::{World, servers};
use crate::support::Database;
use crate::support::wait::eventually;

impl World<'_> {
    /// Waits until people are told this of how sandboxes are isolated.
    async fn enforces(&self, words: &str) {
        eventually(&format!("people read: {words}"), async || {
            let told = "select enforced from devart_private.sandbox_runners";
            let told = sqlx::query_scalar(told).fetch_one(&self.db.owner).await;
            let told: String = told.ok()?;
            told.contains(words).then_some(())
        })
        .await;
    }

    /// Waits until nobody can ask for a sandbox, since this is told.
    async fn refuses_with(&self, words: &str) {
        eventually(&format!("nobody can ask, since {words}"), async || {
            let refusal = self.request(json!({})).await.err()?;
            format!("{refusal:#}").contains(words).then_some(())
        })
        .await;
    }
}

#[tokio::test]
async fn sandboxes_are_refused_without_a_deny_all_policy() -> Result<()> {
    let world = World::create().await?;
    let policies: Api<NetworkPolicy> = Api::namespaced(world.client.clone(), &world.namespace);
    policies
        .delete("deny-everything", &DeleteParams::default())
        .await?;
    let url = world.cluster.servers.url();
    let _bridge = Bridge::start(&world, &url, &[]).await?;
    world
        .refuses_with("has no NetworkPolicy that denies all ingress and egress")
        .await;
    world
        .refuses_with("kubectl apply -k services/deploy/kubernetes")
        .await;
    servers::prepare(&world.client, &world.namespace).await?;
    world.until_sandboxes_can_be_made().await;
    world.running(json!({})).await?;
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn cluster_refusal_is_reported_and_transient_errors_are_retried() -> Result<()> {
    for world in World::both_ways().await? {
        let _bridge = world.bridge().await?;
        for (wishes, words) in [
            (json!({"runtime_class": "nobody-has-it"}), "nobody-has-it"),
            (
                json!({"image": "host"}),
                "host is not available in a cluster",
            ),
        ] {
            let id = world.request(wishes).await?;
            let row = world.becomes(id, "FAILED").await;
            assert!(
                row["phase_reason"]
                    .as_str()
                    .is_some_and(|it| it.contains(words)),
                "{row}"
            );
        }
        let missing = json!({"image": devart_test_kubernetes::node::MISSING_IMAGE});
        let missing = world.request(missing).await?;
        world
            .says(missing, "its image cannot be pulled: not found")
            .await;
        servers::set_quota(&world.client, &world.namespace, 1).await?;
        let waiting = world.request(json!({})).await?;
        world.says(waiting, "exceeded quota").await;
        servers::set_quota(&world.client, &world.namespace, 9).await?;
        world.becomes(waiting, "RUNNING").await;
    }
    Ok(())
}

#[tokio::test]
async fn a_namespace_belongs_to_one_database() -> Result<()> {
    let world = World::create().await?;
    let bridge = world.bridge().await?;
    let id = world.running(json!({})).await?;
    drop(bridge);
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let other = World {
        db,
        agent,
        cluster: world.cluster,
        client: world.client.clone(),
        namespace: world.namespace.clone(),
    };
    let url = world.cluster.servers.url();
    let _theirs = Bridge::start(&other, &url, &[]).await?;
    other.refuses_with("belong to another database").await;
    assert_eq!(world.left().await?, [id.to_string()], "it was no orphan");
    let notes: Api<ConfigMap> = Api::namespaced(world.client.clone(), &world.namespace);
    notes.delete("devart", &DeleteParams::default()).await?;
    other.until_sandboxes_can_be_made().await;
    Ok(())
}

#[tokio::test]
async fn bridge_of_a_database_copy_changes_nothing() -> Result<()> {
    let world = World::create().await?;
    let bridge = world.bridge().await?;
    let id = world.running(json!({})).await?;
    world.bury(bridge).await?;
    // As if the first database had been restored beside itself, and its bridge were at work.
    let the_first = async {
        for number in 0.. {
            world.sign(json!(format!("the first {number}"))).await?;
            sleep(Duration::from_secs(1)).await;
        }
        anyhow::Ok(())
    };
    world.sign(json!("the first")).await?;
    let _of_the_copy = Bridge::start(&world, &world.cluster.servers.url(), &[]).await?;
    let story = async {
        world.refuses_with("A copy of this database").await;
        world.terminate(id).await
    };
    tokio::select! {
        signed = the_first => signed?,
        told = story => told?,
    }
    assert_eq!(world.left().await?, [id.to_string()]);
    // The first is gone for good.
    world.becomes(id, "TERMINATED").await;
    world.until_sandboxes_can_be_made().await;
    Ok(())
}

#[tokio::test]
async fn bridge_detects_takeover_by_a_database_copy_right_after_signing() -> Result<()> {
    let world = World::create().await?;
    let _bridge = world.bridge().await?;
    let id = world.running(json!({})).await?;
    // As if this one had been suspended with its machine for an hour. Nobody here knows what the other
    // one has made.
    world.sign(json!("the copy's 900")).await?;
    let mut theirs = world.pods().get(&id.to_string()).await?;
    let name = Uuid::now_v7().to_string();
    let labels = theirs.metadata.labels.take();
    theirs.metadata = serde_json::from_value(json!({"name": name, "labels": labels}))?;
    theirs.spec.as_mut().context("a specification")?.node_name = None;
    world.pods().create(&Default::default(), &theirs).await?;
    eventually("it says so", async || {
        let trouble = world.trouble().await.ok()??;
        trouble.contains("A copy of this database").then_some(())
    })
    .await;
    let theirs = world.pods().get(&name).await?;
    assert_eq!(theirs.metadata.deletion_timestamp, None, "it was no orphan");
    Ok(())
}

#[tokio::test]
async fn policy_enforcement_is_probed_once_and_reported() -> Result<()> {
    let world = World::create().await?;
    let _bridge = world
        .bridge_with(&[("KUBERNETES_PROBE_IMAGE", "tests/any")])
        .await?;
    world.until_policies_are_tried().await;
    world.enforces("only the one allowed by a policy").await;
    let policies: Api<NetworkPolicy> = Api::namespaced(world.client.clone(), &world.namespace);
    eventually("the probe is gone", async || {
        let pods = world.pods().list(&Default::default()).await.ok()?;
        let policies = policies.list(&Default::default()).await.ok()?;
        (pods.items.is_empty() && policies.items.len() == 1).then_some(())
    })
    .await;
    Ok(())
}

#[tokio::test]
async fn a_connection_that_fails_for_everybody_proves_no_policy() -> Result<()> {
    let world = World::create().await?;
    for (image, words) in [
        (CUT_OFF_IMAGE, "It is unknown whether this cluster enforces"),
        (UNGUARDED_IMAGE, "DOES NOT ENFORCE NETWORK POLICIES"),
    ] {
        let bridge = world
            .bridge_with(&[("KUBERNETES_PROBE_IMAGE", image)])
            .await?;
        world.enforces(words).await;
        world.bury(bridge).await?;
    }
    Ok(())
}

#[tokio::test]
async fn user_policies_that_widen_access_are_named() -> Result<()> {
    let world = World::create().await?;
    let policies: Api<NetworkPolicy> = Api::namespaced(world.client.clone(), &world.namespace);
    let wide = json!({
        "metadata": {"name": "for-debugging"},
        "spec": {"podSelector": {}, "policyTypes": ["Egress"], "egress": [{}]},
    });
    let wide = serde_json::from_value(wide)?;
    policies.create(&Default::default(), &wide).await?;
    let _bridge = world.bridge().await?;
    world
        .enforces("Other policies in the namespace allow additional traffic: for-debugging")
        .await;
    Ok(())
}
