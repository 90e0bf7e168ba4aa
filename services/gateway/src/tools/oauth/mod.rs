//! OAuth for tool servers (docs/design/tool-connections.md).
//!
//! The database decides whose account a call uses. Only the gateway can read its tokens.

mod account;
mod client;
mod config;
mod consent;
mod dialect;
mod discovery;
mod grant;
mod keys;
mod registration;
mod rotation;
mod store;
mod token_response;
mod transport;

use std::sync::Arc;

use anyhow::{Context, Result};
use devart_kit::db::Pool;
use devart_kit::http_client::GuardedClients;
use reqwest::Url;
use secrecy::ExposeSecret;
use sha2::{Digest, Sha256};

use super::config_file::ServerConfig;
use super::secrets::Secrets;
use crate::config::Config;
use crate::providers::{client_builder, own_proxy};
pub use account::Account;
pub use config::OAuthConfig;
use keys::Keys;
use store::Store;
use transport::Clients;

/// The OAuth client of one tool server.
pub struct OAuth {
    name: String,
    url: Url,
    /// Identifies the URL in the database, where grants and approvals are bound to it.
    pub url_digest: String,
    config: OAuthConfig,
    secrets: Secrets,
    /// The API's public URL, without a trailing slash.
    pub public_url: String,
    keys: Keys,
    clients: Arc<Clients>,
    store: Store,
    /// Held while a client is registered.
    registering: tokio::sync::Mutex<()>,
}

impl OAuth {
    /// `None` if the server does not use OAuth. An error makes only this server unavailable.
    pub fn new(
        name: &str,
        server: &ServerConfig,
        pool: Pool,
        gateway: &Config,
    ) -> Result<Option<Arc<Self>>> {
        let (Some(config), Some(url)) = (&server.oauth, &server.url) else {
            return Ok(None);
        };
        let url = Url::parse(url).context("its url in GATEWAY_MCP_CONFIG is not valid")?;
        let keys = match config.account() {
            Some(_) => Keys::new(
                gateway
                    .oauth_key
                    .as_ref()
                    .map_or("", |it| it.expose_secret()),
            )?,
            None => Keys::default(),
        };
        let public_url = Url::parse(gateway.public_url.trim()).ok();
        let public_url = public_url.filter(|it| matches!(it.scheme(), "http" | "https"));
        let public_url = public_url.context("the gateway's API_PUBLIC_URL is not an HTTP URL")?;
        let clients = Clients {
            origin: url.clone(),
            own: client_builder(&url, gateway)?.build()?,
            others: GuardedClients::new(
                "GATEWAY_OAUTH",
                &gateway.oauth_allowed_networks,
                gateway.oauth_trust_proxy,
                own_proxy(gateway)?,
            )?,
        };
        Ok(Some(Arc::new(Self {
            name: name.to_owned(),
            url_digest: hex::encode(Sha256::digest(url.as_str().trim_end_matches('/'))),
            url,
            config: config.clone(),
            secrets: server.secrets.clone(),
            public_url: public_url.as_str().trim_end_matches('/').to_owned(),
            keys,
            clients: Arc::new(clients),
            store: Store(pool),
            registering: tokio::sync::Mutex::default(),
        })))
    }

    /// The kind of account whose connection calls need. `None` with client credentials, which need
    /// no connection.
    pub fn account(&self) -> Option<&'static str> {
        self.config.account()
    }
}
