//! Clients for URLs that users or other servers supply. The guard applies with and without a proxy.

use std::sync::Arc;

use anyhow::{Result, ensure};
use reqwest::{Client, Proxy, Url};

use super::DefaultProxy;
use super::guard::{Guard, Refused};

/// A direct and a proxied HTTP client. Neither follows redirects, which would bypass the guard.
pub struct GuardedClients {
    guard: Arc<Guard>,
    direct: Client,
    proxied: Client,
    default_proxy: Option<DefaultProxy>,
    has_https_proxy: bool,
    trusts_proxy: bool,
}

impl GuardedClients {
    /// Takes the settings `{prefix}_ALLOWED_NETWORKS` and `{prefix}_TRUST_PROXY`, and the service's
    /// own proxy for HTTPS.
    ///
    /// # Errors
    /// When a setting is invalid, or this machine has no CA certificates for HTTPS.
    pub fn new(
        prefix: &'static str,
        allowed_networks: &str,
        trusts_proxy: bool,
        https_proxy: Option<Proxy>,
    ) -> Result<Self> {
        let guard = Arc::new(Guard::new(prefix, allowed_networks)?);
        let direct = super::direct("https:")?.dns_resolver(Arc::clone(&guard));
        let direct = direct.build()?;
        let default_proxy = DefaultProxy::from_environment()?;
        let has_https_proxy = https_proxy.is_some();
        let proxied = match has_https_proxy || default_proxy.is_some() {
            true => super::through(https_proxy, "https:")?.build()?,
            false => direct.clone(),
        };
        Ok(Self {
            guard,
            direct,
            proxied,
            default_proxy,
            has_https_proxy,
            trusts_proxy,
        })
    }

    /// The client for this URL.
    ///
    /// # Errors
    /// When the guard refuses the URL.
    pub async fn client_for(&self, url: &Url) -> Result<&Client> {
        self.guard.check_literal(url)?;
        let default = self.default_proxy.as_ref().and_then(|it| it.url_for(url));
        if default.is_some() || self.has_https_proxy && url.scheme() == "https" {
            self.check_name(url).await?;
            return Ok(&self.proxied);
        }
        Ok(&self.direct)
    }

    /// Checks a host name before a proxied request. The proxy resolves the name again and may then
    /// get a private address. With HTTPS, the server at that address has no certificate for the
    /// name, so it receives no request.
    async fn check_name(&self, url: &Url) -> Result<()> {
        let Some(name) = url.domain() else {
            return Ok(());
        };
        let prefix = self.guard.prefix;
        match tokio::net::lookup_host((name, 0)).await {
            Ok(mut found) => ensure!(found.all(|it| self.guard.permits(it.ip())), Refused(prefix)),
            Err(_) => ensure!(
                self.trusts_proxy,
                "The host name cannot be resolved. If only the proxy can resolve it, an operator \
                 can set {prefix}_TRUST_PROXY."
            ),
        }
        ensure!(
            self.trusts_proxy || url.scheme() == "https",
            "Behind a proxy, the URL must use https, unless an operator lists its host in \
             DEVART_NO_PROXY."
        );
        Ok(())
    }
}
