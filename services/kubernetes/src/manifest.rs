//! The objects that a sandbox consists of.

use std::time::Duration;

use devart_kit::sandbox::inside::{IDENTITY, WORK, environment};
use devart_kit::sandbox::{Desired, Resources};
use serde_json::{Value, json};

use crate::agent_sandbox;
use crate::cluster::{COMPONENT, EGRESS, GENERATION, RESUMED};
use crate::egress::Reach;

/// The name of the one container.
pub const CONTAINER: &str = "sandbox";

/// The container's main process, which keeps it running with any image.
const FIRST_PROCESS: &str = include_str!("inside/first_process.sh");

/// The user and group ID of all programs, overriding the image's.
const USER: u32 = 1000;

/// Ephemeral storage for logs, added to the requested disk size.
const LOGS_MIB: u32 = 64;

/// The inputs for a sandbox's manifests.
pub struct Manifest<'a> {
    pub desired: &'a Desired,
    pub reach: &'a Reach,
    /// Whether the sandbox's files are on a volume that outlives the pod.
    pub has_volume: bool,
    /// Whether the pod gets its own user namespace.
    pub has_own_users: bool,
    pub longest_life: Duration,
}

impl Manifest<'_> {
    /// The pod manifest. Its egress rules are in [`Self::policy`].
    pub fn pod(&self) -> Value {
        let desired = self.desired;
        let mut pod = json!({
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": self.metadata(true),
            "spec": {
                "restartPolicy": "Never",
                // A backstop for when the bridge is down. It cannot be extended, so it is the
                // maximum lifetime and not the sandbox's expiry.
                "activeDeadlineSeconds": self.longest_life.as_secs(),
                "terminationGracePeriodSeconds": 10,
                "automountServiceAccountToken": false,
                "enableServiceLinks": false,
                "hostname": "sandbox",
                "hostAliases": self.reach.hosts(),
                // DNS queries fail immediately on loopback. Queries to a blocked server would time
                // out slowly.
                "dnsPolicy": "None",
                "dnsConfig": {"nameservers": ["127.0.0.1"]},
                "securityContext": {
                    "runAsNonRoot": true,
                    "runAsUser": USER,
                    "runAsGroup": USER,
                    "fsGroup": USER,
                    "fsGroupChangePolicy": "OnRootMismatch",
                    "seccompProfile": {"type": "RuntimeDefault"},
                },
                "containers": [self.container()],
                "volumes": [
                    self.work(),
                    {"name": "tmp", "emptyDir": {"sizeLimit": mib(desired.resources.disk_mib)}},
                    {"name": "identity", "emptyDir": {"medium": "Memory", "sizeLimit": "1Mi"}},
                ],
            },
        });
        pod["metadata"]["annotations"][EGRESS] = json!(match &*desired.egress {
            [] => "nobody".to_owned(),
            listed => listed.join(" "),
        });
        isolate(
            &mut pod,
            desired.runtime_class.as_deref(),
            self.has_own_users,
        );
        pod
    }

    /// The agent-sandbox resource that creates the pod, in clusters that have the controller.
    pub fn keeper(&self) -> Value {
        agent_sandbox::manifest(&self.metadata(true), &self.pod())
    }

    fn container(&self) -> Value {
        let Resources {
            cpu,
            memory_mib,
            disk_mib,
        } = self.desired.resources;
        let resources = json!({
            "cpu": format!("{}m", (cpu * 1000.0).round().max(1.0) as u64),
            "memory": mib(memory_mib),
            "ephemeral-storage": mib(disk_mib.saturating_add(LOGS_MIB)),
        });
        let environment = environment(self.desired.id);
        let environment = environment.map(|(name, value)| json!({"name": name, "value": value}));
        json!({
            "name": CONTAINER,
            "image": self.desired.image,
            "command": ["sh", "-c", FIRST_PROCESS],
            "workingDir": WORK,
            "env": environment,
            "resources": {"requests": resources, "limits": resources},
            "securityContext": {
                "allowPrivilegeEscalation": false,
                "readOnlyRootFilesystem": true,
                "capabilities": {"drop": ["ALL"]},
            },
            "volumeMounts": [
                {"name": "work", "mountPath": WORK},
                {"name": "tmp", "mountPath": "/tmp"},
                {"name": "identity", "mountPath": IDENTITY},
            ],
        })
    }

    fn work(&self) -> Value {
        match self.has_volume {
            true => json!({
                "name": "work",
                "persistentVolumeClaim": {"claimName": self.desired.id},
            }),
            false => json!({
                "name": "work",
                "emptyDir": {"sizeLimit": mib(self.desired.resources.disk_mib)},
            }),
        }
    }

    /// The volume claim that keeps the files during a suspension. Without a class, the cluster's
    /// default is used.
    pub fn claim(&self, class: Option<&str>) -> Value {
        let mut claim = json!({
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "metadata": self.metadata(false),
            "spec": {
                "accessModes": ["ReadWriteOnce"],
                "resources": {"requests": {"storage": mib(self.desired.resources.disk_mib)}},
            },
        });
        if let Some(class) = class {
            claim["spec"]["storageClassName"] = json!(class);
        }
        claim
    }

    /// The network policy that allows the sandbox's egress. The namespace denies all other traffic.
    pub fn policy(&self) -> Value {
        json!({
            "apiVersion": "networking.k8s.io/v1",
            "kind": "NetworkPolicy",
            "metadata": self.metadata(false),
            "spec": {
                "podSelector": {"matchLabels": {"devart/sandbox": self.desired.id}},
                "policyTypes": ["Egress"],
                "egress": self.reach.rules,
            },
        })
    }

    /// Only pods and keepers are created with a generation annotation (`is_of_wish`). A volume
    /// claim gets one when the sandbox is suspended.
    fn metadata(&self, is_of_wish: bool) -> Value {
        let desired = self.desired;
        let mut metadata = json!({
            "name": desired.id,
            "labels": {
                "app.kubernetes.io/managed-by": "devart",
                COMPONENT: "sandbox",
                "devart/sandbox": desired.id,
                "devart/agent": desired.agent_id,
            },
        });
        if let Some(task) = desired.task_id {
            metadata["labels"]["devart/task"] = json!(task);
        }
        if is_of_wish {
            metadata["annotations"] = json!({GENERATION: desired.generation.to_string()});
        }
        if is_of_wish && desired.started_at.is_some() {
            metadata["labels"][RESUMED] = json!("true");
        }
        metadata
    }
}

/// Isolates a pod with the requested runtime class, or else with a user namespace if available.
pub fn isolate(pod: &mut Value, runtime_class: Option<&str>, has_own_users: bool) {
    if let Some(class) = runtime_class {
        // The cluster rejects a runtime class that does not exist.
        pod["spec"]["runtimeClassName"] = json!(class);
    } else if has_own_users {
        pod["spec"]["hostUsers"] = json!(false);
    }
}

fn mib(number: u32) -> String {
    format!("{number}Mi")
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
    use k8s_openapi::api::networking::v1::NetworkPolicy;
    use uuid::Uuid;

    use super::*;

    fn desired(runtime_class: Option<&str>) -> Desired {
        let row = json!({
            "id": Uuid::from_u128(1),
            "agent_id": Uuid::from_u128(2),
            "task_id": Uuid::from_u128(3),
            "status": "REQUESTED",
            "image": "python:3.12",
            "resources": {"cpu": 0.001, "memory_mib": 64, "disk_mib": 100},
            "egress": [],
            "runtime_class": runtime_class,
            "generation": 7,
            "begun_generation": 1,
            "observed_generation": null,
            "phase_reason": null,
            "started_at": null,
            "expires_at": "2026-12-24T10:00:00.123+00:00",
        });
        serde_json::from_value(row).expect("a row")
    }

    fn manifest<'a>(desired: &'a Desired, reach: &'a Reach) -> Manifest<'a> {
        Manifest {
            desired,
            reach,
            has_volume: true,
            has_own_users: true,
            longest_life: Duration::from_secs(60),
        }
    }

    /// What Kubernetes does not know it leaves out without a word.
    #[test]
    fn manifests_have_only_fields_that_kubernetes_knows() {
        let (desired, reach) = (desired(Some("gvisor")), Reach::default());
        let manifest = manifest(&desired, &reach);
        let pod: Pod = serde_json::from_value(manifest.pod()).expect("a pod");
        assert_eq!(json!(pod), manifest.pod());
        let claim = manifest.claim(Some("fast"));
        let known: PersistentVolumeClaim = serde_json::from_value(claim.clone()).expect("a claim");
        assert_eq!(json!(known), claim);
        let policy = manifest.policy();
        let known: NetworkPolicy = serde_json::from_value(policy.clone()).expect("a policy");
        assert_eq!(json!(known), policy);
    }

    #[test]
    fn pod_and_template_record_the_allowed_egress() {
        let reach = Reach::default();
        let mut row = desired(None);
        for (egress, told) in [(vec![], "nobody"), (vec!["a:1", "b:2"], "a:1 b:2")] {
            row.egress = egress.into_iter().map(str::to_owned).collect();
            let manifest = manifest(&row, &reach);
            let pod = manifest.pod();
            assert_eq!(pod["metadata"]["annotations"][EGRESS], told);
            let template = &manifest.keeper()["spec"]["podTemplate"];
            assert_eq!(template["metadata"]["annotations"], json!({EGRESS: told}));
        }
    }

    #[test]
    fn a_pod_says_whether_its_sandbox_has_run_before() {
        let reach = Reach::default();
        let mut row = desired(None);
        let label =
            |row: &Desired| manifest(row, &reach).pod()["metadata"]["labels"][RESUMED].clone();
        assert_eq!(label(&row), Value::Null);
        row.started_at = Some(row.expires_at);
        assert_eq!(label(&row), "true");
    }

    #[test]
    fn pod_has_a_user_namespace_unless_a_runtime_class_isolates_it() {
        let reach = Reach::default();
        let plain = desired(None);
        let pod = manifest(&plain, &reach).pod();
        assert_eq!(pod["spec"]["hostUsers"], false);
        assert_eq!(
            pod["spec"]["containers"][0]["resources"]["limits"]["cpu"],
            "1m"
        );
        let classed = desired(Some("gvisor"));
        let pod = manifest(&classed, &reach).pod();
        assert_eq!(pod["spec"]["hostUsers"], Value::Null);
        assert_eq!(pod["spec"]["runtimeClassName"], "gvisor");
    }
}
