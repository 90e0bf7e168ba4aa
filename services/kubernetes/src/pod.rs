//! Derives a sandbox's phase and a user-facing reason from its pod.

use std::time::Duration;

use devart_kit::sandbox::{Observed, Phase, Words};
use k8s_openapi::api::core::v1::{
    ContainerState, ContainerStateTerminated, ContainerStateWaiting, ContainerStatus, Pod,
    PodCondition, PodStatus,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use time::OffsetDateTime;
use uuid::Uuid;

use crate::agent_sandbox::has_gate;
use crate::cluster::{RESUMED, generation};
use crate::images::LOOK;
use crate::manifest::CONTAINER;

/// A sandbox fails if the registry reports its image as missing for this long. Other pull errors
/// may be temporary, so pulling may continue for the sandbox's whole lifetime.
const NO_IMAGE: time::Duration = time::Duration::minutes(3);

/// The phrases with which registries report a missing image.
const REFUSALS: [&str; 3] = ["not found", "manifest unknown", "does not exist"];

/// A pod that still exists this long after its grace period is on an unresponsive node.
const FORGOTTEN: time::Duration = time::Duration::minutes(5);

/// The relevant state of a pod.
#[derive(Debug, Clone)]
pub struct SeenPod {
    pub uid: Option<String>,
    /// Set if the pod is being deleted.
    pub ending: Option<Ending>,
    /// Whether the pod's files are on a volume that outlives it.
    pub has_volume: bool,
    /// Whether it is an image inspection pod rather than a sandbox.
    pub looks_at_image: bool,
    /// Whether the node has its image.
    pub has_image: bool,
    /// Whether the node failed to pull the pod's image.
    pub has_pull_error: bool,
    generation: Option<i32>,
    phase: Phase,
    reason: Option<Words>,
    /// When the pod started waiting for an image that does not exist. `None` for a resumed sandbox,
    /// which keeps waiting because failing would lose its files.
    has_no_image_since: Option<OffsetDateTime>,
    started_at: Option<OffsetDateTime>,
    exit_code: Option<i32>,
    node: Option<String>,
    image_digest: Option<String>,
}

/// The deletion of a pod.
#[derive(Debug, Clone, Copy)]
pub struct Ending {
    pub grace: Duration,
    /// When the grace period ends.
    pub until: OffsetDateTime,
}

impl Ending {
    /// Whether the deletion is so overdue that the node will never confirm it.
    pub fn is_forgotten(self, now: OffsetDateTime) -> bool {
        now - self.until > FORGOTTEN
    }
}

impl SeenPod {
    /// Whether the pod is still held by its scheduling gate.
    pub fn waits_to_begin(&self) -> bool {
        self.phase == Phase::Suspended
    }

    /// Whether the pod has not started and its status does not say why.
    pub fn waits_without_reason(&self) -> bool {
        self.phase == Phase::Provisioning && self.reason.is_none() && self.ending.is_none()
    }

    /// Sets the reason.
    pub fn because(mut self, reason: &str) -> Self {
        self.reason = Some(reason.into());
        self
    }

    /// Whether the pod's image has been missing for too long.
    pub fn waits_in_vain(&self, now: OffsetDateTime) -> bool {
        self.has_no_image_since
            .is_some_and(|it| now - it > NO_IMAGE)
    }

    /// Whether the pod has terminated or failed.
    pub fn has_ended(&self) -> bool {
        matches!(self.phase, Phase::Terminated | Phase::Failed)
    }

    /// The sandbox state that the pod implies.
    pub fn observed(&self, id: Uuid, namespace: &str, now: OffsetDateTime) -> Observed {
        let phase = match self.phase {
            _ if self.ending.is_some() => Phase::Terminating,
            Phase::Provisioning if self.waits_in_vain(now) => Phase::Failed,
            phase => phase,
        };
        let is_forgotten = self.ending.is_some_and(|it| it.is_forgotten(now));
        Observed {
            reason: self.reason.clone(),
            // Omitting the generation makes the reconciler force-delete a stuck pod.
            generation: self.generation.filter(|_| !is_forgotten),
            started_at: self.started_at,
            exit_code: self.exit_code,
            namespace: Some(namespace.to_owned()),
            pod_name: Some(id.to_string()),
            node: self.node.clone(),
            image_digest: self.image_digest.clone(),
            ..Observed::new(id, phase)
        }
    }
}

impl From<Pod> for SeenPod {
    fn from(pod: Pod) -> Self {
        let (meta, status) = (pod.metadata, pod.status.unwrap_or_default());
        let spec = pod.spec.unwrap_or_default();
        let mut volumes = spec.volumes.iter().flatten();
        let has_volume = volumes.any(|it| it.persistent_volume_claim.is_some());
        let labels = meta.labels.as_ref();
        let has_label = |name: &str| labels.is_some_and(|it| it.contains_key(name));
        let (is_resumed, looks_at_image) = (has_label(RESUMED), has_label(LOOK));
        let mut containers = spec.containers.iter();
        let wanted = containers.find(|it| it.name == CONTAINER);
        let image = wanted.and_then(|it| it.image.as_deref());
        let container = container(&status);
        let state = container.and_then(|it| it.state.as_ref());
        let (phase, reason) = match has_gate(&spec) {
            true => (Phase::Suspended, None),
            false => phase(&status, state),
        };
        let ending = meta.deletion_timestamp.as_ref().and_then(moment);
        let grace = meta.deletion_grace_period_seconds.unwrap_or_default();
        let running = state.and_then(|it| it.running.as_ref());
        let terminated = state.and_then(|it| it.terminated.as_ref());
        let started_at = running
            .and_then(|it| it.started_at.as_ref())
            .or_else(|| terminated?.started_at.as_ref());
        let generation = generation(&meta);
        Self {
            uid: meta.uid,
            ending: ending.map(|until| Ending {
                grace: Duration::from_secs(grace.try_into().unwrap_or_default()),
                until,
            }),
            has_volume,
            looks_at_image,
            has_image: container.is_some_and(|it| !it.image_id.is_empty()),
            has_pull_error: has_pull_error(state),
            generation,
            phase,
            reason: reason.map(|it| Words::from(&*it)),
            has_no_image_since: status
                .start_time
                .as_ref()
                .filter(|_| has_no_image(state) && !is_resumed)
                .and_then(moment),
            started_at: started_at.and_then(moment),
            exit_code: terminated.map(|it| it.exit_code),
            node: spec.node_name,
            image_digest: container
                .zip(image)
                .and_then(|(it, image)| digest(image, &it.image_id)),
        }
    }
}

/// Converts a Kubernetes timestamp.
fn moment(time: &Time) -> Option<OffsetDateTime> {
    OffsetDateTime::from_unix_timestamp_nanos(time.0.as_nanosecond()).ok()
}

fn container(status: &PodStatus) -> Option<&ContainerStatus> {
    let mut containers = status.container_statuses.iter().flatten();
    containers.find(|it| it.name == CONTAINER)
}

/// Extracts the digest from an image ID such as `docker.io/library/python@...`, if the ID names the
/// requested image. An image loaded directly onto a node may have another name, which cannot be
/// pulled.
fn digest(image: &str, image_id: &str) -> Option<String> {
    let (known_as, digest) = image_id.rsplit_once('@')?;
    let name = image.split_once('@').map_or(image, |(name, _)| name);
    let name = match name.rsplit_once(':') {
        Some((name, tag)) if !tag.contains('/') => name,
        // There is no tag. A colon here precedes the registry's port.
        _ => name,
    };
    // Nodes use the full name: `docker.io/python` is `docker.io/library/python`.
    let name = name.strip_prefix("docker.io/").unwrap_or(name);
    let before = known_as.strip_suffix(name)?;
    (before.is_empty() || before.ends_with('/')).then(|| digest.to_owned())
}

fn phase(status: &PodStatus, state: Option<&ContainerState>) -> (Phase, Option<String>) {
    match status.phase.as_deref() {
        Some("Running") => (Phase::Running, None),
        Some("Unknown") => (
            Phase::Running,
            Some("its node is not responding".to_owned()),
        ),
        Some("Succeeded") => {
            let reason = "its first process was terminated, from inside the pod or by its node";
            (Phase::Terminated, Some(reason.to_owned()))
        }
        Some("Failed") => {
            let terminated = state.and_then(|it| it.terminated.as_ref());
            (Phase::Failed, Some(why_failed(status, terminated)))
        }
        _ => {
            let waiting = state.and_then(|it| it.waiting.as_ref());
            (Phase::Provisioning, why_waiting(status, waiting))
        }
    }
}

fn why_failed(status: &PodStatus, container: Option<&ContainerStateTerminated>) -> String {
    let message = container.and_then(|it| it.message.as_deref());
    let message = message.or(status.message.as_deref()).unwrap_or_default();
    let reason = status.reason.as_deref();
    match reason.or(container.and_then(|it| it.reason.as_deref())) {
        Some("DeadlineExceeded") => {
            "it reached the maximum pod lifetime (KUBERNETES_LONGEST_LIFE_SECONDS)".to_owned()
        }
        Some("OOMKilled") => "it exceeded its memory limit".to_owned(),
        Some("Evicted") => with("it was evicted from its node", message),
        Some("StartError" | "ContainerCannotRun") => {
            with("its image cannot run sh, which sandboxes need", message)
        }
        Some("Error") | None => match container {
            Some(it) => with(
                &format!("its first process ended with exit code {}", it.exit_code),
                message,
            ),
            None => with("its node terminated it", message),
        },
        Some(reason) => with(&format!("its node terminated it ({reason})"), message),
    }
}

fn why_waiting(status: &PodStatus, container: Option<&ContainerStateWaiting>) -> Option<String> {
    let Some(container) = container else {
        let mut conditions = status.conditions.iter().flatten();
        let scheduled = conditions.find(|it| it.type_ == "PodScheduled" && it.status == "False")?;
        let message = scheduled.message.as_deref().unwrap_or_default();
        return Some(with("it cannot be scheduled on any node yet", message));
    };
    let message = container.message.as_deref().unwrap_or_default();
    match container.reason.as_deref()? {
        "ContainerCreating" | "PodInitializing" => {
            let mut conditions = status.conditions.iter().flatten();
            // Once this condition holds, the image pull is the only slow step left.
            let is_pulling =
                |it: &PodCondition| it.type_ == "PodReadyToStartContainers" && it.status == "True";
            let is_pulling = conditions.any(is_pulling);
            is_pulling.then(|| "its image is being pulled".to_owned())
        }
        "ErrImagePull"
        | "ImagePullBackOff"
        | "ErrImageNeverPull"
        | "InvalidImageName"
        | "RegistryUnavailable" => Some(with("its image cannot be pulled", message)),
        reason => Some(with(&format!("it failed to start ({reason})"), message)),
    }
}

fn has_pull_error(state: Option<&ContainerState>) -> bool {
    let reason = state.and_then(|it| it.waiting.as_ref()?.reason.as_deref());
    matches!(
        reason,
        Some("ErrImagePull" | "ImagePullBackOff" | "RegistryUnavailable")
    )
}

fn has_no_image(state: Option<&ContainerState>) -> bool {
    let Some(waiting) = state.and_then(|it| it.waiting.as_ref()) else {
        return false;
    };
    let message = waiting.message.as_deref().unwrap_or_default();
    match waiting.reason.as_deref() {
        Some("ErrImageNeverPull" | "InvalidImageName") => true,
        Some("ErrImagePull" | "ImagePullBackOff") => REFUSALS.iter().any(|it| message.contains(it)),
        _ => false,
    }
}

/// Formats a reason, followed by the cluster's message if there is one.
pub fn with(words: &str, message: &str) -> String {
    match message.trim() {
        "" => words.to_owned(),
        // The runtime's error when a kernel or a file system cannot map user ids.
        message if message.to_ascii_lowercase().contains("idmap") => {
            format!("{words}; try KUBERNETES_USER_NAMESPACES=off: {message}")
        }
        message => format!("{words}: {message}"),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::cluster::GENERATION;

    const START: &str = "2026-12-24T10:00:00Z";

    fn observed(status: Value, after: time::Duration) -> Observed {
        let pod = json!({
            "metadata": {"annotations": {GENERATION: "3"}},
            "spec": {
                "containers": [{"name": CONTAINER, "image": "python:3.12"}], "nodeName": "one",
            },
            "status": status,
        });
        let pod: Pod = serde_json::from_value(pod).expect("a pod");
        let start: Time = serde_json::from_value(json!(START)).expect("a time");
        let now = moment(&start).expect("a time") + after;
        SeenPod::from(pod).observed(Uuid::nil(), "sandboxes", now)
    }

    fn told(status: Value) -> (Phase, String) {
        let observed = observed(status, time::Duration::ZERO);
        let reason = observed.reason.as_ref().map_or("", Words::as_str);
        (observed.phase, reason.to_owned())
    }

    fn container(phase: &str, state: Value) -> Value {
        let container = json!({
            "name": CONTAINER, "state": state, "image": "i", "imageID": "", "ready": false,
            "restartCount": 0,
        });
        json!({"phase": phase, "startTime": START, "containerStatuses": [container]})
    }

    #[test]
    fn running_pod_reports_its_start_time_and_node() {
        let state = json!({"running": {"startedAt": START}});
        let observed = observed(container("Running", state), time::Duration::HOUR);
        assert_eq!(observed.phase, Phase::Running);
        assert_eq!(observed.generation, Some(3));
        assert_eq!(observed.node.as_deref(), Some("one"));
        assert_eq!(
            observed.started_at.map(|it| it.unix_timestamp()),
            Some(1_798_106_400)
        );
        assert_eq!(observed.reason, None);
    }

    #[test]
    fn pod_reports_its_image() {
        let digest = format!("sha256:{}", "0a".repeat(32));
        for (image_id, expected) in [
            (format!("docker.io/library/python@{digest}"), Some(&digest)),
            (format!("python@{digest}"), Some(&digest)),
            // Brought to the node by hand.
            (digest.clone(), None),
            (
                format!("docker.io/library/import-2026-12-24@{digest}"),
                None,
            ),
            (format!("docker.io/library/cpython@{digest}"), None),
            (String::new(), None),
        ] {
            let mut status = container("Running", json!({"running": {}}));
            status["containerStatuses"][0]["imageID"] = json!(image_id);
            let observed = observed(status, time::Duration::ZERO);
            assert_eq!(observed.image_digest.as_ref(), expected);
        }
    }

    #[test]
    fn image_matches_every_spelling_of_its_name() {
        let told = |image: &str, known_as: &str| digest(image, &format!("{known_as}@it"));
        for (image, known_as) in [
            ("docker.io/python:3.12", "docker.io/library/python"),
            ("docker.io/library/python", "docker.io/library/python"),
            ("docker.io/me/app", "docker.io/me/app"),
            ("localhost:5000/app", "localhost:5000/app"),
        ] {
            assert_eq!(told(image, known_as).as_deref(), Some("it"), "{image}");
        }
        assert_eq!(told("docker.io/python", "docker.io/library/cpython"), None);
    }

    #[test]
    fn gated_pod_exists_but_is_not_running() {
        let spec = crate::agent_sandbox::manifest(&json!({}), &json!({"spec": {"containers": []}}));
        let pod = json!({"metadata": {}, "spec": spec["spec"]["podTemplate"]["spec"]});
        let pod: Pod = serde_json::from_value(pod).expect("a pod");
        let pod = SeenPod::from(pod);
        assert!(pod.waits_to_begin() && !pod.has_ended());
        let observed = pod.observed(Uuid::nil(), "sandboxes", OffsetDateTime::UNIX_EPOCH);
        assert_eq!(
            (observed.phase, observed.generation),
            (Phase::Suspended, None)
        );
    }

    #[test]
    fn pod_that_cannot_start_reports_why() {
        let unschedulable = json!({"phase": "Pending", "conditions": [{
            "type": "PodScheduled", "status": "False", "reason": "Unschedulable",
            "message": "0/3 nodes are available: 3 Insufficient cpu.",
        }]});
        let (phase, reason) = told(unschedulable);
        assert_eq!(phase, Phase::Provisioning);
        assert!(reason.contains("3 Insufficient cpu"), "{reason}");
        let state = json!({"waiting": {"reason": "ContainerCreating"}});
        let creating = told(container("Pending", state));
        assert_eq!(creating, (Phase::Provisioning, String::new()));
        assert_eq!(told(json!({})), (Phase::Provisioning, String::new()));
    }

    #[test]
    fn as_long_as_a_node_pulls_an_image_it_is_waited_for() {
        let state = json!({"waiting": {"reason": "ContainerCreating"}});
        let mut pulling = container("Pending", state);
        pulling["conditions"] = json!([{"type": "PodReadyToStartContainers", "status": "True"}]);
        let pulling = observed(pulling, time::Duration::HOUR);
        assert_eq!(pulling.phase, Phase::Provisioning);
        let reason = pulling.reason.expect("a reason");
        assert_eq!(reason.as_str(), "its image is being pulled");
        // It took an hour, broke off, and is tried again.
        for message in ["unexpected EOF", "dial tcp: i/o timeout", "toomanyrequests"] {
            let state = json!({"waiting": {"reason": "ErrImagePull", "message": message}});
            let broken = observed(container("Pending", state), time::Duration::HOUR);
            assert_eq!(broken.phase, Phase::Provisioning, "{message}");
        }
    }

    #[test]
    fn missing_image_fails_after_a_timeout() {
        let state = json!({"waiting": {"reason": "ImagePullBackOff", "message": "not found"}});
        let status = container("Pending", state);
        let early = observed(status.clone(), time::Duration::MINUTE);
        assert_eq!(early.phase, Phase::Provisioning);
        let late = observed(status, time::Duration::HOUR);
        assert_eq!(late.phase, Phase::Failed);
        let reason = late.reason.expect("a reason");
        assert_eq!(reason.as_str(), "its image cannot be pulled: not found");
    }

    #[test]
    fn resumed_sandbox_keeps_waiting_for_its_image() {
        let state = json!({"waiting": {"reason": "ErrImagePull", "message": "not found"}});
        let pod = json!({
            "metadata": {"labels": {RESUMED: "true"}},
            "spec": {"containers": []},
            "status": container("Pending", state),
        });
        let pod: Pod = serde_json::from_value(pod).expect("a pod");
        let late = OffsetDateTime::from_unix_timestamp(4_000_000_000).expect("a time");
        let observed = SeenPod::from(pod).observed(Uuid::nil(), "sandboxes", late);
        assert_eq!(observed.phase, Phase::Provisioning);
        let reason = observed.reason.expect("a reason");
        assert_eq!(reason.as_str(), "its image cannot be pulled: not found");
    }

    #[test]
    fn pod_stuck_terminating_has_no_generation() {
        let metadata = json!({
            "annotations": {GENERATION: "3"},
            "deletionTimestamp": START,
            "deletionGracePeriodSeconds": 10,
        });
        let pod: Pod = serde_json::from_value(json!({"metadata": metadata})).expect("a pod");
        let pod = SeenPod::from(pod);
        let until = pod.ending.expect("it is ending").until;
        let generation = |after: time::Duration| {
            let observed = pod.observed(Uuid::nil(), "sandboxes", until + after);
            observed.generation
        };
        assert_eq!(generation(time::Duration::SECOND), Some(3));
        assert_eq!(generation(time::Duration::HOUR), None);
    }

    #[test]
    fn failed_pod_reports_why() {
        let ended = |reason: &str, message: &str| {
            let terminated = json!({"exitCode": 137, "reason": reason, "message": message});
            told(container("Failed", json!({"terminated": terminated}))).1
        };
        assert_eq!(ended("OOMKilled", ""), "it exceeded its memory limit");
        assert!(ended("Error", "").contains("exit code 137"));
        let message = "exec: \"sh\": executable file not found in $PATH";
        assert!(ended("StartError", message).ends_with(message));
        let evicted = json!({"phase": "Failed", "reason": "Evicted", "message": "low on disk"});
        let (phase, reason) = told(evicted);
        assert_eq!(phase, Phase::Failed);
        assert!(reason.ends_with("low on disk"), "{reason}");
    }

    #[test]
    fn a_failed_id_mapping_names_the_setting() {
        let reason = with(
            "it failed to start",
            "failed to set MOUNT_ATTR_IDMAP on /work",
        );
        assert!(
            reason.contains("KUBERNETES_USER_NAMESPACES=off"),
            "{reason}"
        );
    }
}
