//! Tests whether the cluster enforces network policies. Some clusters accept but ignore them.
//!
//! Two pods try to reach the cluster's API server. A policy allows one of them, and the other is
//! blocked like a sandbox without egress. Connections can fail for many reasons, so policies count
//! as enforced only if the first pod succeeds and the second fails.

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

/// The names of the blocked pod, and of the allowed pod and its policy.
const CONFINED: &str = "devart-network-probe";
const FREE: &str = "devart-network-probe-free";

/// The component label of the probe pods, which keeps sandbox policies from selecting them.
const PROBING: &str = "network-probe";

/// The label that distinguishes the two pods.
const PROBE: &str = "devart/probe";

/// The script that the pods run.
const TRY: &str = include_str!("inside/reach_cluster.sh");

/// The exit codes of agnhost for a successful and a failed connection.
const REACHED: i32 = 0;
const NOT_REACHED: i32 = 1;

/// The timeout for the whole probe, including the image pull.
const TIMEOUT: Duration = Duration::from_secs(300);
const BETWEEN_LOOKS: Duration = Duration::from_secs(2);

/// Whether the cluster enforces network policies.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Enforcement {
    /// The probe has not run.
    #[default]
    Untried,
    /// Only the allowed pod reached the API server.
    Enforced,
    /// The blocked pod reached the API server.
    Ignored,
    /// The probe was inconclusive, for this reason.
    Unclear(String),
}

impl Enforcement {
    /// Whether the result is conclusive.
    pub fn is_known(&self) -> bool {
        matches!(self, Self::Enforced | Self::Ignored)
    }

    /// Derives the result from the exit codes of the two pods.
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

/// Runs the probe. Returns `None` if another bridge finished it and deleted the pods.
///
/// # Errors
/// When the probe cannot be run.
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
    let end = Instant::now() + TIMEOUT;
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

/// The policy that allows all egress for one of the pods.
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
    pod["spec"]["activeDeadlineSeconds"] = json!(TIMEOUT.as_secs());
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
