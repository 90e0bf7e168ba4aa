//! The gateway's part in connecting an account: it builds the consent page's URL, and exchanges the
//! code.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use tokio_util::task::TaskTracker;

use super::OAuth;
use super::store::{Authorization, Progress};

const POLL_INTERVAL: Duration = Duration::from_millis(500);

impl OAuth {
    /// Serves the server's authorizations, forever.
    pub async fn serve_authorizations(self: Arc<Self>, tasks: TaskTracker) {
        // The grants that name the issuer may have ended by the next consent.
        while self.pin_issuer(None).await.is_err() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        loop {
            match self.store.take_authorizations(&self.name).await {
                Ok(taken) => {
                    for authorization in taken {
                        tasks.spawn(Arc::clone(&self).advance(authorization));
                    }
                }
                Err(error) => tracing::debug!(%error, "cannot look for authorizations: {error}"),
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn advance(self: Arc<Self>, authorization: Authorization) {
        let server = &self.name;
        let progress = self.progress(&authorization).await.unwrap_or_else(|error| {
            let cause = self.secrets.redact(&error.to_string());
            let error = format!("The server {server} cannot be connected: {cause}");
            tracing::warn!(server, "{error}");
            Progress {
                error: Some(error),
                ..Progress::default()
            }
        });
        let advanced = self
            .store
            .advance(authorization.id, &progress, &self.url_digest);
        if let Err(error) = advanced.await {
            tracing::warn!(server, %error, "cannot record an authorization: {error}");
        }
    }

    async fn progress(&self, authorization: &Authorization) -> Result<Progress> {
        let id = authorization.id;
        if let (Some(sealed), Some(code)) = (&authorization.sealed, &authorization.code) {
            let (pending, issuer) = (self.keys.open(id, sealed)?, authorization.issuer.as_deref());
            let grant = self.exchange_code(pending, code, issuer).await?;
            return Ok(Progress {
                sealed: Some(self.keys.seal(id, &grant)?),
                ..Progress::default()
            });
        }
        let (url, pending) = self.begin_consent().await?;
        Ok(Progress {
            error: None,
            sealed: Some(self.keys.seal(id, &pending)?),
            url: Some(url.into()),
            state: Some(pending.state.csrf_token),
        })
    }
}
