//! Resolves image tags to digests, so that moving a tag cannot change what a sandbox runs.
//!
//! Only nodes know the registries and their credentials. So the bridge creates an inspection pod (a
//! "look") that exits immediately, and reads the digest from its status. All sandboxes with the
//! same image share that pod, which is kept while any of them waits and briefly afterwards.
//!
//! The node asks the registry each time, since the tag may have been pushed again. Only if that
//! fails does a second pod use the node's cache, which may hold an image that no registry has.

use std::collections::{HashMap, HashSet};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use devart_kit::sandbox::{RunnerError, Words};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use time::OffsetDateTime;
use tokio::time::Instant;
use uuid::Uuid;

use crate::cluster::COMPONENT;
use crate::manifest::{CONTAINER, isolate};
use crate::pod::SeenPod;
use crate::probe_pod::small_pod;

/// The label of image inspection pods, which are not sandboxes.
pub const LOOK: &str = "devart/look-at-image";

/// How long a resolved digest is reused.
const FRESH: Duration = Duration::from_secs(30);

/// A sandbox that has not polled for this long is considered to have stopped waiting.
const SILENCE: Duration = Duration::from_secs(60);

/// The result of resolving an image.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Image {
    Known(String),
    /// The digest is not known yet. Includes the reason, if there is one.
    Awaited(Option<Words>),
}

/// The ID of an inspection pod, which is the same for the same image and runtime class.
pub fn look_id(image: &str, runtime_class: Option<&str>) -> Uuid {
    let class = runtime_class.unwrap_or_default();
    let hash: [u8; 32] = Sha256::digest(format!("{image} {class}")).into();
    let mut id = [0; 16];
    id.copy_from_slice(&hash[..16]);
    Uuid::from_bytes(id)
}

/// The manifest of an inspection pod. It runs the image's untrusted shell, so it is isolated like a
/// sandbox.
pub fn look(image: &str, runtime_class: Option<&str>, has_own_users: bool) -> Value {
    let metadata = json!({
        "name": look_id(image, runtime_class),
        "labels": {
            "app.kubernetes.io/managed-by": "devart",
            COMPONENT: "sandbox",
            LOOK: "true",
        },
    });
    let mut pod = small_pod(&metadata, CONTAINER, image, ":");
    isolate(&mut pod, runtime_class, has_own_users);
    pod
}

/// Like [`look`], but the node ignores its cache and asks the registry. Also returns the pod's ID.
pub fn registry_look(
    image: &str,
    runtime_class: Option<&str>,
    has_own_users: bool,
) -> (Uuid, Value) {
    // No image has a space in its name.
    let id = look_id(&format!("registry {image}"), runtime_class);
    let mut pod = look(image, runtime_class, has_own_users);
    pod["metadata"]["name"] = json!(id);
    pod["spec"]["containers"][0]["imagePullPolicy"] = json!("Always");
    (id, pod)
}

/// Reads the resolved image from an inspection pod.
///
/// # Errors
/// When the image does not exist.
pub fn told(image: &str, look: &SeenPod, now: OffsetDateTime) -> Result<Image, RunnerError> {
    let seen = look.observed(Uuid::nil(), "", now);
    match seen.image_digest {
        Some(digest) => Ok(Image::Known(format!("{image}@{digest}"))),
        // The image was loaded directly onto the node, so it has no registry digest.
        None if look.has_image => Ok(Image::Known(image.to_owned())),
        None if look.waits_in_vain(now) => {
            let reason = seen.reason.as_ref().map_or("", |it| it.as_str());
            Err(RunnerError::Refused(reason.to_owned()))
        }
        None => Ok(Image::Awaited(seen.reason)),
    }
}

/// Tracks which inspection pods are still needed.
#[derive(Debug, Default)]
pub struct Looks(Mutex<Known>);

#[derive(Debug, Default)]
struct Known {
    /// When each sandbox last polled each inspection pod.
    awaited: HashMap<(Uuid, Uuid), Instant>,
    /// When each inspection pod was first seen with its image.
    told: HashMap<(Uuid, Option<String>), Instant>,
}

impl Looks {
    /// Records that a sandbox is waiting for an inspection pod.
    pub fn wait(&self, sandbox: Uuid, look: Uuid, now: Instant) {
        self.known().awaited.insert((sandbox, look), now);
    }

    /// Records that a sandbox has stopped waiting, so that abandoned requests cannot fill the
    /// namespace with inspection pods.
    pub fn leave(&self, sandbox: Uuid) {
        self.known().awaited.retain(|(it, _), _| *it != sandbox);
    }

    /// Returns the inspection pods that can be deleted.
    pub fn outdated(&self, looks: &[(Uuid, SeenPod)], now: Instant) -> Vec<Uuid> {
        let is_within =
            |time: Duration, since: Instant| now.saturating_duration_since(since) <= time;
        let mut known = self.known();
        known
            .awaited
            .retain(|_, asked_at| is_within(SILENCE, *asked_at));
        let awaited: HashSet<Uuid> = known.awaited.keys().map(|(_, look)| *look).collect();
        let before = std::mem::take(&mut known.told);
        let mut is_of_use = |id: Uuid, look: &SeenPod| {
            if !look.has_image {
                // A pod that ended without its image, as on a node failure, will never get it.
                return awaited.contains(&id) && !look.has_ended();
            }
            let this_one = (id, look.uid.clone());
            let told_at = before.get(&this_one).copied().unwrap_or(now);
            known.told.insert(this_one, told_at);
            is_within(FRESH, told_at)
        };
        let outdated = looks.iter().filter(|(id, look)| !is_of_use(*id, look));
        outdated.map(|(id, _)| *id).collect()
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        // Poisoning is harmless, because no update can be left incomplete.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::core::v1::Pod;

    use super::*;

    const IMAGE: &str = "python:3.12";
    const START: &str = "2026-12-24T10:00:00Z";

    /// A look of which its node says this.
    fn seen(phase: &str, image_id: &str, state: Value) -> SeenPod {
        let mut pod = look(IMAGE, None, true);
        pod["status"] = json!({"phase": phase, "startTime": START, "containerStatuses": [{
            "name": CONTAINER, "state": state, "image": IMAGE, "imageID": image_id,
            "ready": false, "restartCount": 0,
        }]});
        let pod: Pod = serde_json::from_value(pod).expect("a pod");
        SeenPod::from(pod)
    }

    fn pulling() -> SeenPod {
        seen("Pending", "", json!({"waiting": {}}))
    }

    /// So long after the start.
    fn told_after(look: &SeenPod, minutes: i64) -> Result<Image, RunnerError> {
        let start = OffsetDateTime::from_unix_timestamp(1_798_106_400).expect("a time");
        told(IMAGE, look, start + time::Duration::minutes(minutes))
    }

    #[test]
    fn each_image_name_has_one_valid_probe_pod() {
        let id = look_id(IMAGE, None);
        assert_eq!(id, look_id(IMAGE, None));
        assert_ne!(id, look_id("python:3.13", None));
        let manifest = look(IMAGE, None, true);
        let pod: Pod = serde_json::from_value(manifest.clone()).expect("a pod");
        assert_eq!(json!(pod), manifest);
        assert!(SeenPod::from(pod).looks_at_image);
    }

    #[test]
    fn probe_pod_has_the_isolation_of_its_sandbox() {
        let isolated = look(IMAGE, Some("gvisor"), true);
        assert_eq!(isolated["spec"]["runtimeClassName"], "gvisor");
        assert_ne!(isolated["metadata"]["name"], json!(look_id(IMAGE, None)));
        assert_eq!(look(IMAGE, None, true)["spec"]["hostUsers"], false);
    }

    #[test]
    fn image_resolves_to_the_digest_that_its_node_reports() {
        let digest = format!("sha256:{}", "0a".repeat(32));
        let ended = json!({"terminated": {"exitCode": 0}});
        let known_as = format!("docker.io/library/python@{digest}");
        let by_digest = Image::Known(format!("{IMAGE}@{digest}"));
        let told = told_after(&seen("Succeeded", &known_as, ended.clone()), 0);
        assert_eq!(told, Ok(by_digest));
        // Brought there by hand.
        let told = told_after(&seen("Succeeded", &digest, ended), 0);
        assert_eq!(told, Ok(Image::Known(IMAGE.to_owned())));
    }

    #[test]
    fn an_image_that_is_not_there_is_waited_for_and_then_refused() {
        let waiting = json!({"waiting": {"reason": "ImagePullBackOff", "message": "not found"}});
        let look = seen("Pending", "", waiting);
        let words = "its image cannot be pulled: not found";
        let awaited = Image::Awaited(Some(Words::from(words)));
        assert_eq!(told_after(&look, 1), Ok(awaited));
        let refused = RunnerError::Refused(words.to_owned());
        assert_eq!(told_after(&look, 4), Err(refused));
    }

    #[test]
    fn probe_that_ends_without_the_image_is_retried() {
        let (looks, now) = (Looks::default(), Instant::now());
        let gone = json!({"terminated": {"exitCode": 137, "reason": "ContainerStatusUnknown"}});
        let look = seen("Failed", "", gone);
        let told = told_after(&look, 9);
        assert!(matches!(told, Ok(Image::Awaited(Some(_)))), "{told:?}");
        let id = look_id(IMAGE, None);
        looks.wait(Uuid::nil(), id, now);
        assert_eq!(looks.outdated(&[(id, look)], now), [id]);
    }

    #[test]
    fn probe_without_waiters_is_deleted() {
        let (looks, began_at) = (Looks::default(), Instant::now());
        let after = |seconds| began_at + Duration::from_secs(seconds);
        let (id, one, other) = (look_id(IMAGE, None), Uuid::nil(), Uuid::max());
        let there = [(id, pulling())];
        looks.wait(one, id, began_at);
        looks.wait(other, id, began_at);
        looks.leave(one);
        assert!(looks.outdated(&there, began_at).is_empty());
        looks.leave(other);
        assert_eq!(looks.outdated(&there, began_at), [id]);
        // Whose row is gone leaves without a word.
        looks.wait(one, id, began_at);
        assert!(looks.outdated(&there, after(60)).is_empty());
        assert_eq!(looks.outdated(&there, after(61)), [id]);
    }

    #[test]
    fn finished_probe_expires_despite_waiters() {
        let (looks, began_at) = (Looks::default(), Instant::now());
        let after = |seconds| began_at + Duration::from_secs(seconds);
        let id = look_id(IMAGE, None);
        looks.wait(Uuid::nil(), id, after(1800));
        assert!(looks.outdated(&[(id, pulling())], after(1800)).is_empty());
        // Counted from when it was told, however long that took.
        let ended = json!({"terminated": {"exitCode": 0}});
        let told = [(id, seen("Succeeded", "sha256:0a", ended))];
        assert!(looks.outdated(&told, after(1801)).is_empty());
        looks.wait(Uuid::nil(), id, after(1831));
        assert!(looks.outdated(&told, after(1831)).is_empty());
        assert_eq!(looks.outdated(&told, after(1832)), [id]);
    }
}
