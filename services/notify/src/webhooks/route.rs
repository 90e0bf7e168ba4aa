//! Whether a webhook is sent directly or through the proxy. The guard applies to both.

use std::sync::Arc;

use anyhow::{Result, ensure};
use devart_kit::http_client::{self, DefaultProxy};
use reqwest::Client;
use url::Url;

use super::guard::{Guard, Refused};
use crate::config::Config;

/// Neither client follows redirects, which would bypass the guard.
pub struct Routes {
    guard: Arc<Guard>,
    direct: Client,
    proxied: Option<(DefaultProxy, Client)>,
    trusts_proxy: bool,
}

impl Routes {
    pub fn new(config: &Config) -> Result<Self> {
        let guard = Arc::new(Guard::new(&config.webhook_allowed_networks)?);
        let direct = http_client::direct("https:")?.dns_resolver(Arc::clone(&guard));
        let proxied = match DefaultProxy::from_environment()? {
            Some(proxy) => Some((proxy, http_client::toward("https:")?.build()?)),
            None => None,
        };
        Ok(Self {
            guard,
            direct: direct.build()?,
            proxied,
            trusts_proxy: config.webhook_trust_proxy,
        })
    }

    /// The client for this URL, unless the guard refuses it.
    pub async fn client_for(&self, url: &Url) -> Result<&Client> {
        self.guard.check_literal(url)?;
        match &self.proxied {
            Some((proxy, client)) if proxy.url_for(url).is_some() => {
                self.check_name(url).await?;
                Ok(client)
            }
            _ => Ok(&self.direct),
        }
    }

    /// The proxy resolves the name again, and may get a private address by then. With HTTPS, the
    /// server there has no certificate for the name, so it receives no request.
    async fn check_name(&self, url: &Url) -> Result<()> {
        let Some(name) = url.domain() else {
            return Ok(());
        };
        match tokio::net::lookup_host((name, 0)).await {
            Ok(mut found) => ensure!(found.all(|it| self.guard.permits(it.ip())), Refused),
            Err(_) => ensure!(
                self.trusts_proxy,
                "The host name cannot be resolved. If only the proxy can resolve it, an operator \
                 can set WEBHOOK_TRUST_PROXY."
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
