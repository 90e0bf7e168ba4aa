//! Wherever a bridge dies, the next one goes on: nothing is made twice, and nothing stays behind.

use anyhow::Result;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::Api;
use serde_json::json;

use super::World;
use super::bridge::Bridge;
use super::proxy::{Proxy, Trouble};
use crate::support::wait::eventually;

/// Everything that changes something in the cluster, in the order in which it comes.
const MAKING: [&str; 3] = [
    "PATCH /api/v1/namespaces/NS/persistentvolumeclaims",
    "PATCH /apis/networking.k8s.io/v1/namespaces/NS/networkpolicies",
    "PATCH /api/v1/namespaces/NS/pods",
];
const REMOVING: [&str; 3] = [
    "DELETE /api/v1/namespaces/NS/pods",
    "DELETE /apis/networking.k8s.io/v1/namespaces/NS/networkpolicies",
    "DELETE /api/v1/namespaces/NS/persistentvolumeclaims",
];

/// What differs where agent-sandbox makes the pods.
const THROUGH_AGENT_SANDBOX: [&str; 3] = [
    "PATCH /apis/agents.x-k8s.io/v1beta1/namespaces/NS/sandboxes",
    "PATCH /api/v1/namespaces/NS/pods",
    "DELETE /apis/agents.x-k8s.io/v1beta1/namespaces/NS/sandboxes",
];

const SUSPENDING: [&str; 3] = [
    "DELETE /api/v1/namespaces/NS/pods",
    "PATCH /api/v1/namespaces/NS/persistentvolumeclaims",
    "DELETE /apis/networking.k8s.io/v1/namespaces/NS/networkpolicies",
];
const RESUMING: [&str; 2] = [
    "PATCH /apis/networking.k8s.io/v1/namespaces/NS/networkpolicies",
    "PATCH /api/v1/namespaces/NS/pods",
];

/// With volumes, which nobody provides here: pods do not wait for them.
pub const VOLUMES: [(&str, &str); 1] = [("KUBERNETES_STORAGE_CLASS", "tests")];

impl World<'_> {
    /// A bridge dies at this request while it makes or removes a sandbox of so many parts.
    async fn survives(&self, request: &str, trouble: Trouble, parts: usize) -> Result<()> {
        let servers = &self.cluster.servers;
        let proxy = Proxy::start(&servers.url(), servers.authority()).await?;
        proxy.plan(&request.replace("NS", &self.namespace), [trouble]);
        let dying = Bridge::start(self, &proxy.url, &VOLUMES).await?;
        self.until_sandboxes_can_be_made().await;
        let id = self.request(json!({"egress": ["203.0.113.7:443"]})).await?;
        let is_removed = request.starts_with("DELETE");
        if is_removed {
            self.becomes(id, "RUNNING").await;
            self.terminate(id).await?;
        }
        eventually(request, async || (proxy.met() > 0).then_some(())).await;
        self.bury(dying).await?;

        let next = self.bridge_with(&VOLUMES).await?;
        if !is_removed {
            self.becomes(id, "RUNNING").await;
            let left = self.left().await?;
            assert_eq!(left, vec![id.to_string(); parts], "{request}");
            self.terminate(id).await?;
        }
        self.becomes(id, "TERMINATED").await;
        self.until_nothing_is_left().await;
        self.bury(next).await
    }
}

#[tokio::test]
async fn next_bridge_continues_after_a_crash_during_create_or_delete() -> Result<()> {
    let world = World::create().await?;
    for trouble in [Trouble::Swallowed, Trouble::Unanswered] {
        for request in MAKING.into_iter().chain(REMOVING) {
            world.survives(request, trouble, 3).await?;
        }
    }
    Ok(())
}

#[tokio::test]
async fn next_bridge_continues_with_agent_sandbox_pods() -> Result<()> {
    let world = World::with_agent_sandbox().await?;
    for trouble in [Trouble::Swallowed, Trouble::Unanswered] {
        for request in THROUGH_AGENT_SANDBOX {
            world.survives(request, trouble, 4).await?;
        }
    }
    Ok(())
}

#[tokio::test]
async fn next_bridge_continues_after_a_crash_during_suspend_or_resume() -> Result<()> {
    let world = World::create().await?;
    let servers = &world.cluster.servers;
    for trouble in [Trouble::Swallowed, Trouble::Unanswered] {
        for request in SUSPENDING.into_iter().chain(RESUMING) {
            let proxy = Proxy::start(&servers.url(), servers.authority()).await?;
            let dying = Bridge::start(&world, &proxy.url, &VOLUMES).await?;
            world.until_sandboxes_can_be_made().await;
            let wishes = json!({"egress": ["203.0.113.7:443"]});
            let id = world.running(wishes).await?;
            let is_resumed = RESUMING.contains(&request);
            if is_resumed {
                world.stop().await?;
                world.until_only_files_are_left(id).await;
            }
            proxy.plan(&request.replace("NS", &world.namespace), [trouble]);
            match is_resumed {
                true => world.resume(id).await?,
                false => world.stop().await?,
            }
            eventually(request, async || (proxy.met() > 0).then_some(())).await;
            world.bury(dying).await?;

            let next = world.bridge_with(&VOLUMES).await?;
            if !is_resumed {
                world.until_only_files_are_left(id).await;
                world.resume(id).await?;
            }
            world.becomes(id, "RUNNING").await;
            assert_eq!(world.left().await?, vec![id.to_string(); 3], "{request}");
            world.terminate(id).await?;
            world.becomes(id, "TERMINATED").await;
            world.until_nothing_is_left().await;
            world.bury(next).await?;
        }
    }
    Ok(())
}

#[tokio::test]
async fn network_policy_of_an_interrupted_attempt_is_rebuilt() -> Result<()> {
    let world = World::create().await?;
    drop(world.bridge().await?);
    // Nobody has missed it yet.
    let id = world
        .request(json!({"egress": ["203.0.113.7:443"]}))
        .await?;
    let policies: Api<NetworkPolicy> = Api::namespaced(world.client.clone(), &world.namespace);
    let of_then = json!({
        "metadata": {"name": id, "labels": {
            "app.kubernetes.io/managed-by": "devart",
            "app.kubernetes.io/component": "sandbox",
        }},
        "spec": {"podSelector": {}, "policyTypes": ["Egress"], "egress": []},
    });
    let of_then = serde_json::from_value(of_then)?;
    policies.create(&Default::default(), &of_then).await?;
    world.forget_bridges().await?;
    let _next = world.bridge().await?;
    world.becomes(id, "RUNNING").await;
    let policy = json!(policies.get(&id.to_string()).await?);
    let reached = &policy["spec"]["egress"][0]["to"][0]["ipBlock"]["cidr"];
    assert_eq!(reached, "203.0.113.7/32");
    Ok(())
}
