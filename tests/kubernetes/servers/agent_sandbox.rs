//! The controller of kubernetes-sigs/agent-sandbox that there is not. It does what the real one
//! does about a resource that asks for a pod and nothing else: there always is one, whatever became
//! of the one before.

use std::time::Duration;

use anyhow::{Context, Result, bail};
use futures::TryStreamExt;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{
    ApiResource, DynamicObject, ListParams, Patch, PatchParams, PostParams, WatchEvent, WatchParams,
};
use kube::core::GroupVersionKind;
use kube::{Api, Client, Resource};
use serde_json::{Value, json};
use tokio::time::sleep;
use tokio_util::task::AbortOnDropHandle;

use super::manifests::apply;
use super::{Kubernetes, names};
use devart_tests::wait::eventually;

const GROUP: &str = "agents.x-k8s.io";

/// What its pods carry.
const LABEL: &str = "agents.x-k8s.io/sandbox-name-hash";

/// It can make no pod of this image, and says so.
pub const UNMADE_IMAGE: &str =
    "tests/unmade@sha256:0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a";

/// The controller, for a whole cluster.
pub struct AgentSandbox {
    _tending: AbortOnDropHandle<()>,
}

impl AgentSandbox {
    /// Has a cluster know the resource, and looks after all that there will be.
    pub async fn install(cluster: &Kubernetes) -> Result<Self> {
        let client = cluster.client().await?;
        apply(&client, &definition()).await?;
        let controller = Controller { client };
        let sandboxes = controller.sandboxes(None);
        eventually("the cluster serves the resource", async || {
            sandboxes.list(&ListParams::default()).await.ok()
        })
        .await;
        let tending = tokio::spawn(async move { controller.tend_all().await });
        Ok(Self {
            _tending: AbortOnDropHandle::new(tending),
        })
    }
}

struct Controller {
    client: Client,
}

impl Controller {
    fn sandboxes(&self, namespace: Option<&str>) -> Api<DynamicObject> {
        let client = self.client.clone();
        match namespace {
            Some(namespace) => Api::namespaced_with(client, namespace, &kind()),
            None => Api::all_with(client, &kind()),
        }
    }

    async fn tend_all(self) {
        loop {
            // The API server may be away.
            let _ = self.follow().await;
            sleep(Duration::from_millis(100)).await;
        }
    }

    async fn follow(&self) -> Result<()> {
        let sandboxes = self.sandboxes(None);
        let pods: Api<Pod> = Api::all(self.client.clone());
        let there = pods.list(&ListParams::default().labels(LABEL)).await?;
        let version = there.metadata.resource_version.context("a version")?;
        let theirs = WatchParams::default().labels(LABEL);
        let changes_of_pods = pods.watch(&theirs, &version).await?;
        let mut changes_of_pods = std::pin::pin!(changes_of_pods);
        let all = sandboxes.list(&ListParams::default()).await?;
        let version = all.metadata.resource_version.context("a version")?;
        let changes = sandboxes.watch(&WatchParams::default(), &version).await?;
        let mut changes = std::pin::pin!(changes);
        for sandbox in &all.items {
            self.tend(names(sandbox)?).await?;
        }
        loop {
            let whose = tokio::select! {
                change = changes.try_next() => match change?.context("it goes on")? {
                    WatchEvent::Added(sandbox) | WatchEvent::Modified(sandbox) => names(&sandbox)?,
                    WatchEvent::Error(status) => bail!("{status}"),
                    WatchEvent::Deleted(_) | WatchEvent::Bookmark(_) => continue,
                },
                change = changes_of_pods.try_next() => match change?.context("it goes on")? {
                    WatchEvent::Deleted(pod) => names(&pod)?,
                    WatchEvent::Error(status) => bail!("{status}"),
                    _ => continue,
                },
            };
            self.tend(whose).await?;
        }
    }

    /// Makes the pod of a sandbox, unless it is there.
    async fn tend(&self, (namespace, name): (String, String)) -> Result<()> {
        let Some(sandbox) = self.sandboxes(Some(&namespace)).get_opt(&name).await? else {
            return Ok(());
        };
        if sandbox.metadata.deletion_timestamp.is_some() {
            return Ok(());
        }
        let pod = pod_of(&sandbox);
        if pod["spec"]["containers"][0]["image"] == UNMADE_IMAGE {
            return self.say(&sandbox, "it has no hands").await;
        }
        let pods: Api<Pod> = Api::namespaced(self.client.clone(), &namespace);
        let pod = serde_json::from_value(pod)?;
        match pods.create(&PostParams::default(), &pod).await {
            Err(kube::Error::Api(status)) if status.is_already_exists() => Ok(()),
            Err(kube::Error::Api(status)) => self.say(&sandbox, &status.message).await,
            made => made.map(drop).map_err(Into::into),
        }
    }

    /// Says why a sandbox has no pod. The same twice changes nothing.
    async fn say(&self, sandbox: &DynamicObject, why: &str) -> Result<()> {
        let status = json!({"status": {"conditions": [{
            "type": "Ready",
            "status": "False",
            "reason": "ReconcilerError",
            "message": format!("Error seen: {why}"),
            "lastTransitionTime": sandbox.metadata.creation_timestamp,
        }]}});
        let (namespace, name) = names(sandbox)?;
        let (as_usual, status) = (PatchParams::default(), Patch::Merge(status));
        let sandboxes = self.sandboxes(Some(&namespace));
        match sandboxes.patch_status(&name, &as_usual, &status).await {
            // It has gone.
            Err(kube::Error::Api(status)) if status.code == 404 => Ok(()),
            said => said.map(drop).map_err(Into::into),
        }
    }
}

fn kind() -> ApiResource {
    ApiResource::from_gvk(&GroupVersionKind::gvk(GROUP, "v1beta1", "Sandbox"))
}

fn pod_of(sandbox: &DynamicObject) -> Value {
    let template = &sandbox.data["spec"]["podTemplate"];
    let mut labels = template["metadata"]["labels"].clone();
    labels[LABEL] = json!("hash");
    json!({
        "metadata": {
            "name": sandbox.metadata.name,
            "labels": labels,
            "ownerReferences": [sandbox.controller_owner_ref(&kind())],
        },
        "spec": template["spec"],
    })
}

/// The resource, with what devart uses of it.
fn definition() -> Value {
    let text = json!({"type": "string"});
    let texts = json!({"type": "object", "additionalProperties": text});
    let object = |properties: Value| json!({"type": "object", "properties": properties});
    let anything = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
    let schema = object(json!({
        "spec": object(json!({
            "service": {"type": "boolean"},
            "podTemplate": object(json!({
                "metadata": object(json!({"labels": texts, "annotations": texts})),
                "spec": anything,
            })),
        })),
        "status": object(json!({"conditions": {"type": "array", "items": anything}})),
    }));
    json!({
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": format!("sandboxes.{GROUP}")},
        "spec": {
            "group": GROUP,
            "scope": "Namespaced",
            "names": {"kind": "Sandbox", "plural": "sandboxes", "singular": "sandbox"},
            "versions": [{
                "name": "v1beta1",
                "served": true,
                "storage": true,
                "subresources": {"status": {}},
                "schema": {"openAPIV3Schema": schema},
            }],
        },
    })
}
