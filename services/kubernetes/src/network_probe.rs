//! Finds out whether the cluster enforces network policies: many take them, and not all do anything
//! about them.
//!
//! Two pods try to reach the cluster's own API. A policy lets one of them out; nothing does so for the
//! other, as for a sandbox that may reach nobody. Only if the first reaches it, and the second does
//! not, that was the policies' doing: a connection fails for many reasons.

use std::time::Duration;

use devart_kit::sandbox::RunnerError;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::api::{DeleteParams, ListParams};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use crate::cluster::{COMPONENT, Cluster};
use crate::probe_pod::small_pod;
use crate::refusal::in_words;

/// The pod that may reach nobody, and the one that may reach everybody, with its policy.
const CONFINED: &str = "devart-network-probe";
const FREE: &str = "devart-network-probe-free";

/// What they are a part of. Policies for sandboxes are not for them.
const PROBING: &str = "network-probe";

/// What a policy tells the two pods apart by.
const PROBE: &str = "devart/probe";

/// What the pods run.
const TRY: &str = include_str!("inside/reach_cluster.sh");

/// How agnhost ends when it reaches somebody, and when it reaches nobody.
const REACHED: i32 = 0;
const NOT_REACHED: i32 = 1;

/// For all of it, with the pulling of the image.
const PATIENCE: Duration = Duration::from_secs(300);
const BETWEEN_LOOKS: Duration = Duration::from_secs(2);

/// What is known of it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Enforcement {
    /// Nobody has tried.
    #[default]
    Untried,
    /// Only the pod that may reach the API reached it.
    Enforced,
    /// The pod that may reach nobody reached it.
    Ignored,
    /// It was tried and says nothing, for this reason.
    Unclear(String),
}

impl Enforcement {
    /// Whether trying it again would say nothing new.
    pub fn is_known(&self) -> bool {
        matches!(self, Self::Enforced | Self::Ignored)
    }

    /// From how the two pods ended.
    fn of(free: i32, confined: i32) -> Self {
        match (free, confined) {
            (_, REACHED) => Self::Ignored,
            (REACHED, NOT_REACHED) => Self::Enforced,
            (NOT_REACHED, NOT_REACHED) => Self::Unclear(
                "the unrestricted probe pod could not reach the cluster's API either".to_owned(),
            ),
            (free, confined) => Self::Unclear(format!(
                "the probe pods failed with exit codes {free} and {confined}"
            )),
        }
    }
}

/// Tries it. None when another bridge has done so meanwhile.
///
/// # Errors
/// When that cannot be done.
pub async fn probe(cluster: &Cluster, image: &str) -> Result<Option<Enforcement>, RunnerError> {
    let outcome = try_out(cluster, image).await;
    let at_once = DeleteParams::default().grace_period(0);
    for name in [CONFINED, FREE] {
        cluster.remove::<Pod>(name, &at_once).await?;
    }
    cluster.remove::<NetworkPolicy>(FREE, &at_once).await?;
    outcome
}

async fn try_out(cluster: &Cluster, image: &str) -> Result<Option<Enforcement>, RunnerError> {
    cluster.make::<NetworkPolicy>(&way_out()).await?;
    for name in [CONFINED, FREE] {
        cluster.make::<Pod>(&pod(name, image)).await?;
    }
    let (pods, wanted) = (cluster.all::<Pod>(), probing());
    let end = Instant::now() + PATIENCE;
    while Instant::now() < end {
        let found = pods.list(&wanted).await.map_err(in_words)?.items;
        let named = |name: &str| {
            let mut found = found.iter();
            found.find(|it| it.metadata.name.as_deref() == Some(name))
        };
        let (Some(free), Some(confined)) = (named(FREE), named(CONFINED)) else {
            return Ok(None);
        };
        if let (Some(free), Some(confined)) = (exit_code(free), exit_code(confined)) {
            return Ok(Some(Enforcement::of(free, confined)));
        }
        sleep(BETWEEN_LOOKS).await;
    }
    let words = "the probe pods did not run; can the cluster pull KUBERNETES_PROBE_IMAGE?";
    Err(RunnerError::Later(words.to_owned()))
}

fn probing() -> ListParams {
    ListParams::default().labels(&format!("{COMPONENT}={PROBING}"))
}

fn exit_code(pod: &Pod) -> Option<i32> {
    let containers = pod.status.as_ref()?.container_statuses.as_ref()?;
    let state = containers.first()?.state.as_ref()?;
    state.terminated.as_ref().map(|it| it.exit_code)
}

fn metadata(name: &str) -> Value {
    json!({
        "name": name,
        "labels": {
            "app.kubernetes.io/managed-by": "devart",
            COMPONENT: PROBING,
            PROBE: name,
        },
    })
}

/// The policy that lets one of them reach everybody.
fn way_out() -> Value {
    json!({
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": metadata(FREE),
        "spec": {
            "podSelector": {"matchLabels": {
                COMPONENT: PROBING,
                PROBE: FREE,
            }},
            "policyTypes": ["Egress"],
            "egress": [{}],
        },
    })
}

fn pod(name: &str, image: &str) -> Value {
    let mut pod = small_pod(&metadata(name), "probe", image, TRY);
    pod["spec"]["activeDeadlineSeconds"] = json!(PATIENCE.as_secs());
    pod
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_connection_proves_nothing_unless_the_same_one_succeeds_without_the_policy() {
        assert_eq!(Enforcement::of(0, 1), Enforcement::Enforced);
        assert_eq!(Enforcement::of(0, 0), Enforcement::Ignored);
        assert_eq!(Enforcement::of(1, 0), Enforcement::Ignored);
        for (free, confined) in [(1, 1), (127, 1), (0, 127), (137, 137)] {
            let found = Enforcement::of(free, confined);
            assert!(matches!(found, Enforcement::Unclear(_)), "{found:?}");
        }
    }
}
