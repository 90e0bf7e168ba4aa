//! Where a name leads that a sandbox may reach: its owner decides that, at any moment.

use anyhow::Result;
use devart_test_kubernetes::node::PUBLIC_ADDRESS;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::Api;
use serde_json::{Value, json};
use uuid::Uuid;

use super::World;
use super::bridge::Bridge;
use crate::support::hosts::Hosts;

impl World<'_> {
    /// What the cluster lets a sandbox reach.
    async fn reached(&self, id: Uuid) -> Result<Value> {
        let policies: Api<NetworkPolicy> = Api::namespaced(self.client.clone(), &self.namespace);
        let policy = policies.get(&id.to_string()).await?;
        Ok(json!(policy)["spec"]["egress"].clone())
    }
}

#[tokio::test]
async fn hostname_cannot_reach_the_cluster_or_its_surrounding_network() -> Result<()> {
    let world = World::create().await?;
    // The address of the API within the cluster, one of a node, and one of somebody's office.
    let hosts = Hosts::new(&format!(
        "10.0.0.1 api.example\n{PUBLIC_ADDRESS} node.example\n192.168.1.1 office.example"
    ))?;
    let _bridge = Bridge::start_with_hosts(&world, &[], &hosts).await?;
    world.until_sandboxes_can_be_made().await;
    for name in ["api.example", "node.example", "office.example"] {
        let egress = json!([format!("{name}:443")]);
        let id = world.request(json!({"egress": egress})).await?;
        let row = world.becomes(id, "FAILED").await;
        let reason = row["phase_reason"].as_str().unwrap_or_default();
        assert!(reason.contains("is not a public address"), "{row}");
    }
    world.until_nothing_is_left().await;
    // Who lists the address, too, has seen where it leads.
    let egress = json!(["192.168.1.1:443", "office.example:443"]);
    let id = world.running(json!({"egress": egress})).await?;
    let reached = world.reached(id).await?;
    assert_eq!(reached[1]["to"][0]["ipBlock"]["cidr"], "192.168.1.1/32");
    Ok(())
}

#[tokio::test]
async fn hostname_is_rechecked_when_its_address_changes() -> Result<()> {
    let world = World::create().await?;
    let hosts = Hosts::new("203.0.113.7 partner.example")?;
    let volumes = [("KUBERNETES_STORAGE_CLASS", "tests")];
    let _bridge = Bridge::start_with_hosts(&world, &volumes, &hosts).await?;
    world.until_sandboxes_can_be_made().await;
    let wishes = json!({"egress": ["partner.example:443"]});
    let id = world.running(wishes).await?;
    world.stop().await?;
    world.until_only_files_are_left(id).await;
    hosts.change("10.0.0.1 partner.example")?;
    world.resume(id).await?;
    world.says(id, "partner.example resolves to 10.0.0.1").await;
    // Nothing was opened, and its files wait for better times.
    assert_eq!(world.left().await?, [id.to_string()]);
    hosts.change("203.0.113.8 partner.example")?;
    world.becomes(id, "RUNNING").await;
    let reached = world.reached(id).await?;
    assert_eq!(reached[0]["to"][0]["ipBlock"]["cidr"], "203.0.113.8/32");
    Ok(())
}
