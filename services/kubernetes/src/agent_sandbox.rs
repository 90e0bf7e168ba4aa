//! Support for the `Sandbox` resource of `agents.x-k8s.io` (kubernetes-sigs/agent-sandbox), in
//! clusters that have it. This crate calls such a resource a keeper. Its controller creates a pod
//! of the same name from a template, and replaces the pod when it disappears.
//!
//! devart treats a sandbox whose pod is gone as lost. So the template has a scheduling gate, which
//! the bridge removes once per start or resume, and replacement pods never start. A keeper is
//! deleted with its pod, including on suspension, because the IP addresses in its template become
//! stale.

use std::borrow::Cow;

use devart_kit::sandbox::Desired;
use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::core::v1::PodSpec;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::Resource;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::cluster::{EGRESS, generation};

const GROUP: &str = "agents.x-k8s.io";
const VERSION: &str = "v1beta1";

/// The scheduling gate of pods created from a template.
const GATE: &str = "devart/begin";

/// The relevant fields of a keeper.
#[derive(Debug, Clone, Deserialize)]
pub struct Keeper {
    metadata: ObjectMeta,
    #[serde(default)]
    status: Status,
}

#[derive(Debug, Clone, Default, Deserialize)]
struct Status {
    #[serde(default)]
    conditions: Vec<Condition>,
}

#[derive(Debug, Clone, Deserialize)]
struct Condition {
    #[serde(rename = "type")]
    what: String,
    #[serde(default)]
    message: String,
}

impl Resource for Keeper {
    type DynamicType = ();
    type Scope = NamespaceResourceScope;

    fn kind(_: &()) -> Cow<'_, str> {
        "Sandbox".into()
    }

    fn group(_: &()) -> Cow<'_, str> {
        GROUP.into()
    }

    fn version(_: &()) -> Cow<'_, str> {
        VERSION.into()
    }

    fn plural(_: &()) -> Cow<'_, str> {
        "sandboxes".into()
    }

    fn meta(&self) -> &ObjectMeta {
        &self.metadata
    }

    fn meta_mut(&mut self) -> &mut ObjectMeta {
        &mut self.metadata
    }
}

/// The cached state of a keeper.
#[derive(Debug, Clone)]
pub struct SeenKeeper {
    /// The sandbox generation that it was created from.
    generation: Option<i32>,
    /// Whether it is being deleted.
    pub is_ending: bool,
    /// A user-facing reason why it has no pod.
    pub why_no_pod: String,
}

impl SeenKeeper {
    /// Whether its template belongs to the sandbox's current start or resume.
    pub fn is_for(&self, desired: &Desired) -> bool {
        !self.is_ending && self.generation >= Some(desired.begun_generation)
    }
}

impl From<Keeper> for SeenKeeper {
    fn from(keeper: Keeper) -> Self {
        let mut conditions = keeper.status.conditions.into_iter();
        let ready = conditions.find(|it| it.what == "Ready");
        let message = ready.map(|it| it.message).filter(|it| !it.is_empty());
        let words = "agent-sandbox has not created its pod yet";
        Self {
            generation: generation(&keeper.metadata),
            is_ending: keeper.metadata.deletion_timestamp.is_some(),
            why_no_pod: match message {
                Some(message) => format!("{words}: {message}"),
                None => words.to_owned(),
            },
        }
    }
}

/// The manifest of a keeper with this metadata, and this pod as its template.
pub fn manifest(metadata: &Value, pod: &Value) -> Value {
    let mut spec = pod["spec"].clone();
    spec["schedulingGates"] = json!([{"name": GATE}]);
    let of_pod = &pod["metadata"];
    // Omit the generation annotation, or the controller would revert the bridge's updates to it.
    let of_template = json!({
        "labels": of_pod["labels"],
        "annotations": {EGRESS: of_pod["annotations"][EGRESS]},
    });
    json!({
        "apiVersion": format!("{GROUP}/{VERSION}"),
        "kind": "Sandbox",
        "metadata": metadata,
        "spec": {
            "service": false,
            "podTemplate": {"metadata": of_template, "spec": spec},
        },
    })
}

/// Whether a pod still has the scheduling gate.
pub fn has_gate(pod: &PodSpec) -> bool {
    let mut gates = pod.scheduling_gates.iter().flatten();
    gates.any(|it| it.name == GATE)
}

/// A strategic merge patch for a pod's `spec` that removes this gate and keeps any others.
pub fn open_gate() -> Value {
    json!({"schedulingGates": [{"$patch": "delete", "name": GATE}]})
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pod_from_a_template_is_the_same_pod_behind_a_gate() {
        let pod = json!({
            "metadata": {"labels": {"a": "b"}, "annotations": {"c": "d", EGRESS: "nobody"}},
            "spec": {"containers": [], "hostUsers": false},
        });
        let keeper = manifest(&json!({"name": "it"}), &pod);
        let template = &keeper["spec"]["podTemplate"];
        let metadata = json!({"labels": {"a": "b"}, "annotations": {EGRESS: "nobody"}});
        assert_eq!(template["metadata"], metadata);
        let spec: PodSpec = serde_json::from_value(template["spec"].clone()).expect("a pod");
        assert!(has_gate(&spec));
        assert_eq!(spec.host_users, Some(false));
        let plain: PodSpec = serde_json::from_value(pod["spec"].clone()).expect("a pod");
        assert!(!has_gate(&plain));
    }

    #[test]
    fn missing_pod_is_reported_with_its_reason() {
        let seen = |keeper: Value| {
            let keeper: Keeper = serde_json::from_value(keeper).expect("a keeper");
            SeenKeeper::from(keeper).why_no_pod
        };
        let words = "agent-sandbox has not created its pod yet";
        assert_eq!(seen(json!({"metadata": {}, "spec": {}})), words);
        let conditions = json!([
            {"type": "Suspended", "status": "False", "message": "Sandbox is not suspended"},
            {"type": "Ready", "status": "False", "message": "Error seen: exceeded quota"},
        ]);
        let told = seen(json!({"metadata": {}, "status": {"conditions": conditions}}));
        assert_eq!(told, format!("{words}: Error seen: exceeded quota"));
    }
}
