//! Short-lived helper pods. Each runs one script under the restricted Pod Security Standard.

use serde_json::{Value, json};

/// The manifest of a helper pod. `container` is the name of its only container.
pub fn small_pod(metadata: &Value, container: &str, image: &str, script: &str) -> Value {
    let resources = json!({"cpu": "50m", "memory": "32Mi", "ephemeral-storage": "16Mi"});
    json!({
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": metadata,
        "spec": {
            "restartPolicy": "Never",
            "automountServiceAccountToken": false,
            "securityContext": {
                "runAsNonRoot": true,
                "runAsUser": 1000,
                "seccompProfile": {"type": "RuntimeDefault"},
            },
            "containers": [{
                "name": container,
                "image": image,
                "command": ["sh", "-c", script],
                "resources": {"requests": resources, "limits": resources},
                "securityContext": {
                    "allowPrivilegeEscalation": false,
                    "readOnlyRootFilesystem": true,
                    "capabilities": {"drop": ["ALL"]},
                },
            }],
        },
    })
}
