//! The client that devart registers for a tool server. All consents share it, because authorization
//! servers limit how many clients they keep.

use anyhow::{Result, anyhow};
use axum::http::Request;
use rmcp::transport::auth::AuthorizationManager;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::OAuth;
use super::grant::Registration;

/// Takes the place of a grant's id in the encryption.
const NO_GRANT: Uuid = Uuid::nil();

#[derive(Serialize, Deserialize)]
struct Stored {
    registration: Registration,
    /// Servers refuse other scopes than those of the registration.
    scopes: Vec<String>,
}

impl Stored {
    fn serves(&self, wanted: &Registration, scopes: &[String]) -> bool {
        let own = &self.registration;
        own.redirect_uri == wanted.redirect_uri
            && own.metadata.issuer == wanted.metadata.issuer
            && own.metadata.token_endpoint == wanted.metadata.token_endpoint
            && scopes.iter().all(|it| self.scopes.contains(it))
    }
}

impl OAuth {
    /// Completes `wanted` with the stored client, or else with a new one.
    pub(super) async fn registered(
        &self,
        manager: &mut AuthorizationManager,
        mut wanted: Registration,
        scopes: &[String],
    ) -> Result<Registration> {
        let seen = self.stored_client(&wanted, scopes).await?;
        if let Some((stored, is_old)) = &seen
            && !self.is_forgotten(stored, scopes, *is_old).await?
        {
            return Ok(stored.clone());
        }
        let _registering = self.registering.lock().await;
        // Another consent may have registered meanwhile.
        if let Some((stored, _)) = self.stored_client(&wanted, scopes).await?
            && seen.is_none_or(|it| it.0.client_id != stored.client_id)
        {
            return Ok(stored);
        }
        let uri = &wanted.redirect_uri;
        let names = Vec::from_iter(scopes.iter().map(String::as_str));
        manager.configure_client(self.client(&wanted))?;
        let client = manager.register_client("devart", uri, &names).await;
        let client = client.map_err(|error| {
            anyhow!(
                "devart could not register. Create an OAuth client with the redirect URI {uri}, \
                 and set oauth.clientId. {error}"
            )
        })?;
        (wanted.client_id, wanted.client_secret) = (client.client_id, client.client_secret);
        let stored = Stored {
            registration: wanted,
            scopes: scopes.to_vec(),
        };
        let sealed = self.keys.seal(NO_GRANT, &stored)?;
        self.store.save_client(&self.name, &sealed).await?;
        Ok(stored.registration)
    }

    /// `wanted` with the stored client, if that fits, and whether it is old. A client that was
    /// encrypted with a removed key is simply replaced.
    async fn stored_client(
        &self,
        wanted: &Registration,
        scopes: &[String],
    ) -> Result<Option<(Registration, bool)>> {
        let read = self.store.read_client(&self.name).await?;
        Ok(read.and_then(|(sealed, is_old)| {
            let stored = self.keys.open::<Stored>(NO_GRANT, &sealed).ok();
            let own = stored.filter(|it| it.serves(wanted, scopes))?.registration;
            let registration = Registration {
                client_id: own.client_id,
                client_secret: own.client_secret,
                ..wanted.clone()
            };
            Some((registration, is_old))
        }))
    }

    /// Asks the authorization server, since it would show its error to the user and not to devart.
    /// A server that is unavailable has not forgotten the client.
    async fn is_forgotten(
        &self,
        registration: &Registration,
        scopes: &[String],
        is_old: bool,
    ) -> Result<bool> {
        let exchange = self.resume(registration).await?;
        let (url, state) = self.consent_page(&exchange, registration, scopes).await?;
        let page = Request::get(url.as_str()).body(Vec::new())?;
        let page = self.clients.send(page).await;
        let is_refused = page.is_ok_and(|it| matches!(it.status().as_u16(), 400 | 401 | 404 | 422));
        if is_refused || !is_old {
            return Ok(is_refused);
        }
        // Some servers, such as AWS, check the client only after the sign-in. An invalid code shows
        // whether they know it, but is logged there as a failure, so a new client is not tried.
        let manager = &exchange.manager;
        let issuer = state.expected_issuer.as_deref();
        let _ = manager
            .exchange_code_for_token_with_issuer("devart-probe", &state.csrf_token, issuer)
            .await;
        let failure = exchange.transport.failure();
        Ok(failure.is_some_and(|it| it.refuses_client()))
    }
}
