//! The bridge's settings, parsed once at start.

use std::time::Duration;

use anyhow::{Context, anyhow};
use clap::Parser;
use devart_kit::http_client::DefaultProxy;
use devart_kit::sidecar::SidecarArgs;
use devart_kit::strong_secret::require_secret;
use kube::config::{KubeConfigOptions, Kubeconfig};
use secrecy::{ExposeSecret, SecretString};

use crate::user_namespaces::UserNamespaces;

const NAMESPACE: &str = "devart-sandboxes";

/// Kubernetes' own end-to-end test image, which can test whether an address is reachable.
const PROBE_IMAGE: &str = "registry.k8s.io/e2e-test-images/agnhost:2.53";

/// Runs sandboxes as Kubernetes pods.
#[derive(Debug, Clone, Parser)]
#[command(name = "devart-kubernetes", version)]
pub struct Config {
    /// Path of a kubeconfig. Default: the in-cluster configuration.
    #[arg(long, env = "KUBERNETES_CONFIG", default_value = "")]
    pub kubernetes_config: String,

    /// The kubeconfig context to use. Default: the current context.
    #[arg(long, env = "KUBERNETES_CONTEXT", default_value = "")]
    pub kubernetes_context: String,

    /// The namespace of the sandboxes, prepared by services/deploy/kubernetes.
    #[arg(long, env = "KUBERNETES_NAMESPACE", default_value = NAMESPACE)]
    pub kubernetes_namespace: String,

    /// Storage class for sandbox volumes, which keep files across a suspension. Default: the
    /// cluster's default class, if any. With "none", files are lost with the pod.
    #[arg(long, env = "KUBERNETES_STORAGE_CLASS", default_value = "")]
    pub kubernetes_storage_class: String,

    /// An agnhost image, used once to test whether the cluster enforces network policies. "none"
    /// skips the test.
    #[arg(long, env = "KUBERNETES_PROBE_IMAGE", default_value = PROBE_IMAGE)]
    pub kubernetes_probe_image: String,

    /// Whether pods run in a user namespace (hostUsers: false): auto, on or off. auto uses one if
    /// every node supports it. Set off if volumes are on NFS.
    #[arg(long, env = "KUBERNETES_USER_NAMESPACES", default_value = "auto")]
    pub kubernetes_user_namespaces: UserNamespaces,

    /// Maximum pod lifetime, enforced by the cluster even if this bridge is down. Sandboxes cannot
    /// be extended beyond it.
    #[arg(
        long,
        env = "KUBERNETES_LONGEST_LIFE_SECONDS",
        default_value_t = 604_800
    )]
    pub kubernetes_longest_life_seconds: u32,

    /// Shared secret that authenticates the API: its API_SANDBOX_SECRET.
    #[arg(long, env = "SANDBOX_SECRET", hide_env_values = true)]
    pub sandbox_secret: SecretString,

    #[command(flatten)]
    pub sidecar: SidecarArgs,
}

impl Config {
    /// Loads the cluster's address and the bridge's credentials.
    ///
    /// # Errors
    /// When there is no usable configuration. Errors never quote the kubeconfig, which has secrets.
    pub async fn login(&self) -> anyhow::Result<kube::Config> {
        let path = self.kubernetes_config.trim();
        if path.is_empty() {
            return kube::Config::incluster().context(
                "KUBERNETES_CONFIG must name a kubeconfig: the bridge is not running in a cluster",
            );
        }
        std::fs::File::open(path)
            .with_context(|| format!("KUBERNETES_CONFIG: {path} cannot be read"))?;
        let file = Kubeconfig::read_from(path)
            .map_err(|_| anyhow!("KUBERNETES_CONFIG: {path} is not a kubeconfig"))?;
        let options = KubeConfigOptions {
            context: given(&self.kubernetes_context).map(str::to_owned),
            ..KubeConfigOptions::default()
        };
        let mut clusters = file.clusters.iter().filter_map(|it| it.cluster.as_ref());
        let has_proxy = clusters.any(|it| it.proxy_url.is_some());
        let login = kube::Config::from_custom_kubeconfig(file, &options).await;
        let mut login = login.map_err(|_| {
            anyhow!(
                "KUBERNETES_CONFIG: {path} has no usable context, or none that matches \
                 KUBERNETES_CONTEXT"
            )
        })?;
        if !has_proxy {
            // This replaces the proxy that kube took from HTTPS_PROXY.
            login.proxy_url = match DefaultProxy::from_environment()? {
                Some(proxy) => {
                    let url = proxy.url_for(&login.cluster_url.to_string().parse()?);
                    url.map(|it| it.as_str().parse()).transpose()?
                }
                None => None,
            };
        }
        Ok(login)
    }

    /// The namespace of the sandboxes.
    pub fn namespace(&self) -> &str {
        given(&self.kubernetes_namespace).unwrap_or(NAMESPACE)
    }

    /// The configured storage class, if any.
    pub fn storage_class(&self) -> Option<&str> {
        given(&self.kubernetes_storage_class)
    }

    /// The image for the network policy probe, or `None` if the probe is disabled.
    pub fn probe_image(&self) -> Option<&str> {
        let image = given(&self.kubernetes_probe_image).unwrap_or(PROBE_IMAGE);
        Some(image).filter(|it| *it != "none")
    }

    /// The maximum pod lifetime.
    pub fn longest_life(&self) -> Duration {
        // Kubernetes rejects a larger `activeDeadlineSeconds`.
        let longest = i32::MAX.unsigned_abs();
        let seconds = self.kubernetes_longest_life_seconds.clamp(1, longest);
        Duration::from_secs(seconds.into())
    }

    /// The secret that authenticates the API.
    ///
    /// # Errors
    /// When it is weak.
    pub fn secret(&self) -> anyhow::Result<SecretString> {
        let secret = self.sandbox_secret.expose_secret().trim();
        require_secret("SANDBOX_SECRET", secret)?;
        Ok(secret.into())
    }
}

/// Treats an empty variable, common in `.env` files, as unset.
fn given(text: &str) -> Option<&str> {
    Some(text.trim()).filter(|it| !it.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(arguments: &[&str]) -> Config {
        let always = [
            "devart-kubernetes",
            "--database-url",
            "postgres://a@b/c",
            "--sandbox-secret",
            "hunter2",
        ];
        Config::parse_from(always.iter().chain(arguments))
    }

    #[test]
    fn empty_settings_use_the_defaults() {
        let config = parse(&[
            "--kubernetes-namespace=",
            "--kubernetes-storage-class= ",
            "--kubernetes-probe-image=",
        ]);
        assert_eq!(config.namespace(), NAMESPACE);
        assert_eq!(config.storage_class(), None);
        assert_eq!(config.probe_image(), Some(PROBE_IMAGE));
        assert_eq!(
            parse(&["--kubernetes-probe-image=none"]).probe_image(),
            None
        );
        // Anybody could show `hunter2`, too.
        assert!(config.secret().is_err());
        for (secret, is_one) in [(" ", false), ("a secret between them", true)] {
            let config = Config {
                sandbox_secret: secret.to_owned().into(),
                ..parse(&[])
            };
            assert_eq!(config.secret().is_ok(), is_one);
        }
        assert!(!format!("{config:?}").contains("hunter2"));
    }

    #[tokio::test]
    async fn invalid_kubeconfig_is_named_without_being_echoed() {
        let path = std::env::temp_dir().join(format!("devart-{}", uuid::Uuid::new_v4()));
        let path = path.to_str().expect("text");
        let missing = parse(&["--kubernetes-config", path]).login().await;
        assert!(format!("{:#}", missing.expect_err("refused")).contains(path));
        for text in ["users: [{token: hunter2", "token: hunter2", "hunter2"] {
            std::fs::write(path, text).expect("written");
            let refusal = parse(&["--kubernetes-config", path]).login().await;
            let refusal = format!("{:#}", refusal.expect_err("refused"));
            assert!(refusal.contains(path), "{refusal}");
            assert!(!refusal.contains("hunter2"), "{refusal}");
        }
        std::fs::remove_file(path).expect("removed");
    }
}
