//! Finds a tool server's authorization server. The tool server names it, so a client's secret is
//! pinned to one issuer, and an issuer's metadata is read only from that issuer's origin.

use anyhow::{Context, Result, bail, ensure};
use axum::http::Request;
use devart_kit::http_client::root_cause;
use reqwest::Url;
use rmcp::transport::auth::{AuthError, AuthorizationManager, AuthorizationMetadata};

use super::OAuth;
use super::dialect::is_template_of;
use super::grant::Grant;

pub fn issuer_of(metadata: &AuthorizationMetadata) -> &str {
    metadata.issuer.as_ref().unwrap_or(&metadata.token_endpoint)
}

/// Servers are not consistent about a trailing slash.
pub fn is_same_issuer(one: &str, other: &str) -> bool {
    one.trim_end_matches('/') == other.trim_end_matches('/')
}

impl OAuth {
    pub(super) async fn discover(
        &self,
        manager: &mut AuthorizationManager,
    ) -> Result<AuthorizationMetadata> {
        let metadata = match manager.resolve_metadata().await {
            Ok(found) if found.source.is_discovered() => found.metadata,
            Ok(_) => bail!("it publishes no OAuth metadata"),
            // `rmcp` skips an issuer whose host is a private address, even if the guard allows it.
            Err(AuthError::AuthorizationServersUnavailable {
                authorization_servers: named,
                ..
            }) => {
                self.accepted_metadata(named.first().map_or("", String::as_str))
                    .await?
            }
            Err(AuthError::AuthorizationServerMismatch {
                expected_issuer: named,
                ..
            }) => self.accepted_metadata(&named).await?,
            Err(error) => bail!("{}", root_cause(&error)),
        };
        self.check_issuer(issuer_of(&metadata)).await?;
        self.adopt(manager, &metadata);
        Ok(metadata)
    }

    /// Gives the manager metadata whose issuer has been checked.
    pub(super) fn adopt(&self, manager: &mut AuthorizationManager, found: &AuthorizationMetadata) {
        manager.set_metadata(found.clone());
        manager.set_allow_missing_response_issuer(self.is_issuer_known(found));
    }

    /// Whether a code can only be sent to an issuer that is pinned or that an admin has named. A
    /// consent page on another origin then needs no `iss` to rule out a mix-up. The endpoints of a
    /// configured client always come from the issuer's own origin.
    pub(super) fn is_issuer_known(&self, metadata: &AuthorizationMetadata) -> bool {
        let origin = |url: &str| Url::parse(url).ok().map(|it| it.origin());
        match (&self.config.client_id, &self.config.issuer) {
            (Some(_), named) => named.is_some() || self.config.client_secret.is_some(),
            (None, Some(named)) => origin(named) == origin(&metadata.token_endpoint),
            (None, None) => false,
        }
    }

    /// The issuer to which the client's secret is pinned. The first pin is that of the client's
    /// newest grant, or else `found`. `oauth.issuer` replaces it once the server has named that
    /// issuer. `None` for a client without a secret.
    pub(super) async fn pin_issuer(&self, found: Option<&str>) -> Result<Option<String>> {
        let (Some(client_id), Some(_)) = (&self.config.client_id, &self.config.client_secret)
        else {
            return Ok(None);
        };
        let (store, configured) = (&self.store, found.and(self.config.issuer.as_deref()));
        let pinned = store.pin_issuer(&self.name, client_id, configured, true);
        if let Some(pinned) = pinned.await? {
            return Ok(Some(pinned));
        }
        let grants = store.newest(&self.name).await?;
        let granted = grants
            .iter()
            .filter_map(|(id, sealed)| self.keys.open::<Grant>(*id, sealed).ok())
            .find(|it| it.registration.client_id == *client_id);
        let granted = granted
            .as_ref()
            .map(|it| issuer_of(&it.registration.metadata));
        store
            .pin_issuer(&self.name, client_id, granted.or(found), false)
            .await
    }

    async fn check_issuer(&self, issuer: &str) -> Result<()> {
        if let Some(configured) = &self.config.issuer {
            ensure!(
                is_same_issuer(configured, issuer),
                "it names the issuer {issuer}, but oauth.issuer is {configured}"
            );
        }
        if let Some(pinned) = self.pin_issuer(Some(issuer)).await? {
            ensure!(
                is_same_issuer(&pinned, issuer),
                "it names the issuer {issuer}, but the client's secret is pinned to {pinned}. If \
                 the change is intended, set oauth.issuer"
            );
        }
        Ok(())
    }

    /// The metadata of the authorization server that the tool server has named, which may have
    /// another issuer if that is Entra's template or `oauth.issuer`.
    async fn accepted_metadata(&self, named: &str) -> Result<AuthorizationMetadata> {
        let url = Url::parse(named).context("it names no authorization server")?;
        let metadata = self.published_metadata(url.clone()).await?;
        let issuer = issuer_of(&metadata);
        if is_same_issuer(issuer, named) || is_template_of(issuer, named) {
            return Ok(metadata);
        }
        let configured = self.config.issuer.as_deref();
        ensure!(
            configured.is_some_and(|it| is_same_issuer(it, issuer)),
            "its authorization server {named} has the issuer {issuer}. To accept that, set \
             oauth.issuer"
        );
        let own = Url::parse(issuer)?;
        if own.origin() == url.origin() || self.config.client_id.is_none() {
            return Ok(metadata);
        }
        // Any server can claim an issuer, and list its own endpoint for the secret and the code.
        self.published_metadata(own).await
    }

    async fn published_metadata(&self, server: Url) -> Result<AuthorizationMetadata> {
        let (mut url, path) = (server.clone(), server.path().trim_end_matches('/'));
        for path in [
            format!("/.well-known/oauth-authorization-server{path}"),
            format!("/.well-known/openid-configuration{path}"),
            format!("{path}/.well-known/openid-configuration"),
        ] {
            url.set_path(&path);
            let request = Request::get(url.as_str()).body(Vec::new())?;
            let response = self.clients.send(request).await?;
            if let Ok(found) = serde_json::from_slice::<AuthorizationMetadata>(response.body())
                && found.issuer.is_some()
            {
                return Ok(found);
            }
        }
        bail!("its authorization server {server} publishes no usable metadata")
    }
}
