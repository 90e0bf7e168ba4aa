//! Whether pods get a user namespace (`hostUsers: false`).

use std::str::FromStr;

use k8s_openapi::api::core::v1::Node;

/// Older kernels lack the ID-mapped mounts that such a pod needs, whatever the runtime reports.
const OLDEST_KERNEL: (u32, u32) = (6, 3);

/// The setting `KUBERNETES_USER_NAMESPACES`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UserNamespaces {
    /// Use user namespaces if every node supports them.
    Auto,
    On,
    Off,
}

impl FromStr for UserNamespaces {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text.trim().to_ascii_lowercase().as_str() {
            "" | "auto" => Ok(Self::Auto),
            "on" | "true" => Ok(Self::On),
            "off" | "false" => Ok(Self::Off),
            _ => Err("KUBERNETES_USER_NAMESPACES must be auto, on or off".to_owned()),
        }
    }
}

impl UserNamespaces {
    /// Whether to use user namespaces on a cluster with these nodes.
    pub fn are_used_on(self, nodes: &[Node]) -> bool {
        let is_able = |node: &Node| runtime_supports(node) && !has_old_kernel(node);
        match self {
            Self::Auto => !nodes.is_empty() && nodes.iter().all(is_able),
            Self::On => true,
            Self::Off => false,
        }
    }
}

fn runtime_supports(node: &Node) -> bool {
    let status = node.status.as_ref();
    let mut handlers = status
        .iter()
        .flat_map(|it| it.runtime_handlers.iter().flatten());
    let usual = handlers.find(|it| it.name.as_ref().is_none_or(|it| it.is_empty()));
    let features = usual.and_then(|it| it.features.as_ref());
    features.is_some_and(|it| it.user_namespaces == Some(true))
}

fn has_old_kernel(node: &Node) -> bool {
    kernel_version(node).is_some_and(|version| version < OLDEST_KERNEL)
}

/// Major and minor number of a version such as `6.1.119-129.amzn2023.x86_64`.
fn kernel_version(node: &Node) -> Option<(u32, u32)> {
    let version = &node.status.as_ref()?.node_info.as_ref()?.kernel_version;
    let mut numbers = version.split(|it: char| !it.is_ascii_digit());
    Some((numbers.next()?.parse().ok()?, numbers.next()?.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn node(handler: &str, kernel: &str) -> Node {
        let node = json!({"status": {
            "runtimeHandlers": [{"name": handler, "features": {"userNamespaces": true}}],
            "nodeInfo": {"kernelVersion": kernel},
        }});
        serde_json::from_value(node).expect("a node")
    }

    #[test]
    fn auto_needs_the_default_runtime_and_the_kernel_of_every_node() {
        for (handler, kernel, expected) in [
            ("", "6.3.0", true),
            ("", "6.12.9+", true),
            ("", "", true),
            ("", "6.1.119-129.amzn2023.x86_64", false),
            ("", "5.15.0-1073-azure", false),
            ("runsc", "6.8.0", false),
        ] {
            let nodes = [node("", "6.8.0"), node(handler, kernel)];
            assert_eq!(
                UserNamespaces::Auto.are_used_on(&nodes),
                expected,
                "{handler} {kernel}"
            );
        }
        assert!(!UserNamespaces::Auto.are_used_on(&[]));
        assert!(!UserNamespaces::Auto.are_used_on(&[Node::default()]));
    }

    #[test]
    fn the_setting_overrides_the_nodes() {
        let setting = |text: &str| text.parse::<UserNamespaces>();
        assert!(setting("on").is_ok_and(|it| it.are_used_on(&[node("", "5.14.0")])));
        assert!(setting("off").is_ok_and(|it| !it.are_used_on(&[node("", "6.8.0")])));
        assert_eq!(setting(" "), Ok(UserNamespaces::Auto));
        assert!(setting("sometimes").is_err());
    }
}
