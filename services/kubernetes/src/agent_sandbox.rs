//! Sandboxes of `agents.x-k8s.io` (kubernetes-sigs/agent-sandbox), in clusters that have them. Here
//! they are called keepers: for each, a controller keeps a pod of the same name there. It makes the
//! pod from a template, and another one when it is gone.
//!
//! For devart a sandbox whose pod is gone is lost, with what ran in it. So pods from a template
//! wait at a gate, which the bridge opens once for each life: what is made later never begins. A
//! keeper goes with its pod, also when a sandbox is suspended, since its template has the addresses
//! of then.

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

/// What a pod from a template waits for.
const GATE: &str = "devart/begin";

/// A keeper, as far as it matters.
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

/// What is remembered of a keeper.
#[derive(Debug, Clone)]
pub struct SeenKeeper {
    /// The wish that it was made of.
    generation: Option<i32>,
    /// It was asked to go.
    pub is_ending: bool,
    /// Why it has no pod, in words for people.
    pub why_no_pod: String,
}

impl SeenKeeper {
    /// Whether its template is of the life that is wanted now.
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

/// A keeper with this metadata, and this pod as its template.
pub fn manifest(metadata: &Value, pod: &Value) -> Value {
    let mut spec = pod["spec"].clone();
    spec["schedulingGates"] = json!([{"name": GATE}]);
    let of_pod = &pod["metadata"];
    // Not all annotations: the controller would put back which wish the bridge notes on the pod.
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

/// Whether a pod waits at the gate.
pub fn has_gate(pod: &PodSpec) -> bool {
    let mut gates = pod.scheduling_gates.iter().flatten();
    gates.any(|it| it.name == GATE)
}

/// Opens the gate of a pod, as a strategic patch of its `spec`. Gates of others stay.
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
    fn why_a_keeper_has_no_pod_is_told() {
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
