//! What stands in a cluster before sandboxes, as people apply it: `services/deploy/kubernetes`.

use std::path::Path;

use anyhow::{Context, Result};
use devart_operator::yaml;
use k8s_openapi::api::core::v1::ResourceQuota;
use kube::api::{ApiResource, DynamicObject, Patch, PatchParams};
use kube::core::GroupVersionKind;
use kube::{Api, Client};
use serde_json::{Value, json};

use devart_tests::wait::eventually;

/// The namespace of the sandboxes in the manifests.
pub const NAMESPACE: &str = "devart-sandboxes";

/// Applies all of them, with the sandboxes in another namespace.
///
/// # Errors
/// When the cluster takes one of them not.
pub async fn prepare(client: &Client, namespace: &str) -> Result<()> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../services/deploy/kubernetes");
    let order = read(&folder.join("kustomization.yaml"), namespace)?;
    let files = order[0]["resources"].as_array().context("resources")?;
    // The manifests leave this one to the user, so that deleting them keeps it.
    let home = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "devart"}});
    apply(client, &home).await?;
    for file in files {
        let file = folder.join(file.as_str().context("a file")?);
        for object in read(&file, namespace)? {
            apply(client, &object)
                .await
                .with_context(|| format!("applying {object}"))?;
        }
    }
    Ok(())
}

/// Gives a namespace room for so many pods, and waits until that counts.
///
/// # Errors
/// When the cluster refuses it.
pub async fn set_quota(client: &Client, namespace: &str, pods: usize) -> Result<()> {
    let quotas: Api<ResourceQuota> = Api::namespaced(client.clone(), namespace);
    let room = json!({"spec": {"hard": {"pods": pods.to_string()}}});
    let parameters = PatchParams::default();
    quotas
        .patch(namespace, &parameters, &Patch::Merge(room))
        .await?;
    eventually("the quota counts", async || {
        let quota = json!(quotas.get(namespace).await.ok()?);
        let counts = quota["status"]["hard"]["pods"] == quota["spec"]["hard"]["pods"];
        counts.then_some(())
    })
    .await;
    Ok(())
}

/// The objects of a file.
fn read(file: &Path, namespace: &str) -> Result<Vec<Value>> {
    let text = std::fs::read_to_string(file)?.replace(NAMESPACE, namespace);
    let documents = text.split("\n---\n").map(yaml::read);
    documents.map(|it| it.map(|it| it.value)).collect()
}

/// Applies one object, as people do.
pub async fn apply(client: &Client, object: &Value) -> Result<()> {
    let text = |name: &str| object[name].as_str().context("a text");
    let (group, version) = match text("apiVersion")?.split_once('/') {
        Some(parts) => parts,
        None => ("", text("apiVersion")?),
    };
    let kind = GroupVersionKind::gvk(group, version, text("kind")?);
    let kind = ApiResource::from_gvk(&kind);
    let objects: Api<DynamicObject> = match object["metadata"]["namespace"].as_str() {
        Some(namespace) => Api::namespaced_with(client.clone(), namespace, &kind),
        None => Api::all_with(client.clone(), &kind),
    };
    let name = object["metadata"]["name"].as_str().context("a name")?;
    let manager = PatchParams::apply("tests").force();
    objects.patch(name, &manager, &Patch::Apply(object)).await?;
    Ok(())
}
