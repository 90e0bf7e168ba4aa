//! Finds out why a node cannot create a pod. The pod's status only says `ContainerCreating`. A
//! missing runtime, a failed mount or a failing network plugin is reported in events.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use k8s_openapi::api::core::v1::Event;
use kube::Api;
use kube::api::ListParams;
use tokio::time::{sleep, timeout};

use crate::pod::SeenPod;
use crate::refusal::if_allowed;
use crate::watched::Watched;

/// Events are listed this often, and only while a pod waits without a reason.
const INTERVAL: Duration = Duration::from_secs(3);

const ANSWER: Duration = Duration::from_secs(30);

const FORBIDDEN: &str = "its node has not created it yet. The bridge may not list the events that \
     say why; run kubectl apply -k services/deploy/kubernetes";

/// The latest warning for each waiting pod, by uid.
#[derive(Debug, Default)]
pub struct Warnings(Mutex<HashMap<String, String>>);

impl Warnings {
    /// Sets the latest warning as the reason of a waiting pod that has none.
    pub fn explain(&self, pod: SeenPod) -> SeenPod {
        let reason = pod
            .uid
            .as_ref()
            .and_then(|it| self.known().get(it).cloned());
        match reason {
            Some(reason) if pod.waits_without_reason() => pod.because(&reason),
            _ => pod,
        }
    }

    /// Polls the warning events forever.
    pub async fn follow(&self, pods: &Watched<SeenPod>, events: Api<Event>) {
        let wanted = ListParams::default().fields("type=Warning,involvedObject.kind=Pod");
        loop {
            sleep(INTERVAL).await;
            let waiting = waiting(pods);
            if waiting.is_empty() {
                self.known().clear();
                continue;
            }
            // Ignore a timeout, because the watches already report an unresponsive cluster.
            let Ok(listed) = timeout(ANSWER, events.list(&wanted)).await else {
                continue;
            };
            *self.known() = match if_allowed(listed) {
                Ok(Some(events)) => latest(events.items),
                Ok(None) => waiting
                    .into_iter()
                    .map(|uid| (uid, FORBIDDEN.to_owned()))
                    .collect(),
                Err(_) => continue,
            };
        }
    }

    fn known(&self) -> MutexGuard<'_, HashMap<String, String>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn waiting(pods: &Watched<SeenPod>) -> Vec<String> {
    let seen = pods.seen();
    let waiting = seen.values().filter(|it| it.waits_without_reason());
    waiting.filter_map(|it| it.uid.clone()).collect()
}

/// Returns the latest warning for each pod. Scheduler warnings are omitted, because the pod's
/// status shows them for as long as they apply.
fn latest(mut events: Vec<Event>) -> HashMap<String, String> {
    events.sort_by_key(|it| it.last_timestamp.as_ref().map(|it| it.0));
    let reasons = events.into_iter().filter_map(|event| {
        let kind = event.reason.filter(|it| it != "FailedScheduling")?;
        let words = format!("its node cannot create it ({kind})");
        let reason = crate::pod::with(&words, &event.message.unwrap_or_default());
        Some((event.involved_object.uid?, reason))
    });
    reasons.collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_latest_warning_of_a_node_is_the_reason() {
        let event = |reason: &str, minute: u8| {
            let event = json!({
                "metadata": {}, "involvedObject": {"uid": "a"}, "reason": reason, "message": "why",
                "lastTimestamp": format!("2026-12-24T10:0{minute}:00Z"),
            });
            serde_json::from_value(event).expect("an event")
        };
        let events = vec![
            event("FailedScheduling", 3),
            event("FailedMount", 2),
            event("FailedAttachVolume", 1),
        ];
        let reason = "its node cannot create it (FailedMount): why";
        assert_eq!(latest(events)["a"], reason);
    }
}
