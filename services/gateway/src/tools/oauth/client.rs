//! The exchanges with an authorization server, all by `rmcp`.

use std::sync::Arc;

use anyhow::{Context, Result, anyhow, ensure};
use reqwest::Url;
use rmcp::transport::auth::{
    AuthError, AuthorizationManager, ClientCredentialsConfig, CredentialStore,
    InMemoryCredentialStore, InMemoryStateStore, OAuthClientConfig, StateStore,
    StoredAuthorizationState, StoredCredentials,
};

use super::OAuth;
use super::dialect::{Dialect, OFFLINE_ACCESS, is_template_of};
use super::discovery::{is_same_issuer, issuer_of};
use super::grant::{Grant, Pending, Registration};
use super::transport::{Transport, with_resource};

fn has_offline_access(scopes: &[String]) -> bool {
    scopes.iter().any(|it| it == OFFLINE_ACCESS)
}

/// A manager with the stores and the transport that it uses.
pub struct Exchange {
    pub manager: AuthorizationManager,
    credentials: InMemoryCredentialStore,
    states: InMemoryStateStore,
    pub transport: Arc<Transport>,
}

impl Exchange {
    async fn new(oauth: &OAuth, resource: Option<String>) -> Result<Self> {
        let transport = Transport::new(&oauth.clients, resource);
        let http = Arc::clone(&transport);
        let mut manager =
            AuthorizationManager::new_with_oauth_http_client(oauth.url.clone(), http).await?;
        let (credentials, states) = (InMemoryCredentialStore::new(), InMemoryStateStore::new());
        manager.set_credential_store(credentials.clone());
        manager.set_state_store(states.clone());
        Ok(Self {
            manager,
            credentials,
            states,
            transport,
        })
    }

    /// The tokens that a request has produced.
    async fn tokens<T>(&self, outcome: Result<T, AuthError>) -> Result<StoredCredentials> {
        match (outcome.err(), self.transport.failure()) {
            (None, _) => self
                .credentials
                .load()
                .await?
                .context("no token was issued"),
            (_, Some(failure)) => Err(anyhow!(failure.text)),
            (Some(error), None) => Err(error.into()),
        }
    }
}

impl OAuth {
    /// Discovers, registers if needed, and returns the URL of the consent page.
    pub(super) async fn begin_consent(&self) -> Result<(Url, Pending)> {
        let mut exchange = Exchange::new(self, None).await?;
        let metadata = self.discover(&mut exchange.manager).await?;
        let manager = &mut exchange.manager;
        let mut scopes = self.config.scopes.clone();
        if scopes.is_empty() {
            scopes = manager.select_initial_scopes(&[]).await;
        } else if has_offline_access(metadata.scopes_supported.as_deref().unwrap_or_default())
            && !has_offline_access(&scopes)
        {
            scopes.push(OFFLINE_ACCESS.to_owned());
        }
        let mut registration = Registration {
            origin: self.url.origin().ascii_serialization(),
            metadata,
            client_id: self.config.client_id.clone().unwrap_or_default(),
            client_secret: None,
            is_dynamic: self.config.client_id.is_none(),
            redirect_uri: format!("{}/api/tool-callbacks/{}", self.public_url, self.name),
            resource: String::new(),
        };
        manager.configure_client(self.client(&registration))?;
        // Only a consent page tells which resource `rmcp` has discovered.
        let discovered = Url::parse(&manager.get_authorization_url(&[]).await?)?;
        let resource = self.config.resource.clone();
        registration.resource = resource.unwrap_or_else(|| parameter(&discovered, "resource"));
        if registration.is_dynamic {
            registration = self.registered(manager, registration, &scopes).await?;
            manager.configure_client(self.client(&registration))?;
        }
        let (url, state) = self.consent_page(&exchange, &registration, &scopes).await?;
        let pending = Pending {
            registration,
            state,
            url_digest: Some(self.url_digest.clone()),
        };
        Ok((url, pending))
    }

    /// A consent page for the exchange's client, and its state.
    pub(super) async fn consent_page(
        &self,
        exchange: &Exchange,
        registration: &Registration,
        scopes: &[String],
    ) -> Result<(Url, StoredAuthorizationState)> {
        let names = Vec::from_iter(scopes.iter().map(String::as_str));
        let mut url = Url::parse(&exchange.manager.get_authorization_url(&names).await?)?;
        self.clients.check_scheme(&url)?;
        let pairs = url.query_pairs().into_owned().collect();
        let pairs = with_resource(pairs, Some(&registration.resource));
        // OpenID Connect requires the prompt for a refresh token. A registered client is shared, so
        // without it a server could skip the page for a user who has consented before.
        let needs_prompt = has_offline_access(scopes) || registration.is_dynamic;
        let further = Dialect::of(&registration.metadata).consent_parameters(needs_prompt);
        url.query_pairs_mut()
            .clear()
            .extend_pairs(&pairs)
            .extend_pairs(further);
        let state = exchange.states.load(&parameter(&url, "state")).await?;
        Ok((url, state.context("the consent page has no state")?))
    }

    pub(super) async fn exchange_code(
        &self,
        Pending {
            registration,
            state,
            url_digest,
        }: Pending,
        code: &str,
        issuer: Option<&str>,
    ) -> Result<Grant> {
        ensure!(
            self.is_current(&registration) && url_digest.is_none_or(|it| it == self.url_digest),
            "its entry has changed. Start again"
        );
        let expected = issuer_of(&registration.metadata);
        let issuer = issuer.map(|it| match is_template_of(expected, it) {
            true => expected,
            false => it,
        });
        let (exchange, key) = (self.resume(&registration).await?, state.csrf_token.clone());
        exchange.states.save(&key, state).await?;
        let outcome = exchange
            .manager
            .exchange_code_for_token_with_issuer(code, &key, issuer);
        let outcome = outcome.await;
        let is_missing = matches!(
            outcome,
            Err(AuthError::AuthorizationServerMissingIssuer { .. })
        );
        ensure!(
            !is_missing || self.is_issuer_known(&registration.metadata),
            "its consent page did not say that it belongs to {expected}. If that is the right \
             issuer, set oauth.issuer. If the token endpoint is on another origin too, also set \
             oauth.clientId"
        );
        let credentials = exchange.tokens(outcome).await?;
        Ok(Grant {
            registration,
            credentials,
        })
    }

    /// Refreshes a grant. Returns `None` if a new consent is required. An error may be temporary.
    pub(super) async fn refresh(&self, grant: Grant) -> Result<Option<Grant>> {
        let (registration, mut credentials) = (grant.registration, grant.credentials);
        if !self.is_current(&registration) {
            let issuer = issuer_of(&registration.metadata);
            let configured = self.config.issuer.as_deref();
            if configured.is_some_and(|it| !is_same_issuer(it, issuer)) {
                // A mistyped issuer must not end grants, so the server has to confirm it.
                let mut exchange = Exchange::new(self, self.config.resource.clone()).await?;
                self.discover(&mut exchange.manager).await?;
            }
            return Ok(None);
        }
        let mut exchange = self.resume(&registration).await?;
        let dialect = Dialect::of(&registration.metadata);
        if let Some(scopes) = dialect.refresh_scopes(&credentials.granted_scopes) {
            // `rmcp` sends only scopes that were granted.
            credentials.granted_scopes.clone_from(&scopes);
            exchange.manager.set_refresh_scopes(scopes);
        }
        exchange.credentials.save(credentials).await?;
        let outcome = exchange.manager.refresh_token().await;
        let failure = exchange
            .transport
            .failure()
            .filter(|it| it.ends_grant(registration.is_dynamic));
        if failure.is_some() || matches!(outcome, Err(AuthError::AuthorizationRequired)) {
            let cause = failure.map_or(
                "its access token has ended, and it has no refresh token".to_owned(),
                |it| it.text,
            );
            tracing::warn!(
                server = self.name,
                "an account needs consent again: {cause}"
            );
            return Ok(None);
        }
        Ok(Some(Grant {
            credentials: exchange.tokens(outcome).await?,
            registration,
        }))
    }

    pub(super) async fn exchange_client_credentials(&self) -> Result<StoredCredentials> {
        let mut exchange = Exchange::new(self, self.config.resource.clone()).await?;
        self.discover(&mut exchange.manager).await?;
        let mut resource = self.url.clone();
        resource.set_query(None);
        let config = ClientCredentialsConfig::ClientSecret {
            client_id: self.config.client_id.clone().unwrap_or_default(),
            client_secret: self.config.client_secret.clone().unwrap_or_default(),
            scopes: self.config.scopes.clone(),
            resource: Some(resource.into()),
        };
        exchange.manager.configure_client_credentials(&config)?;
        let outcome = exchange.manager.exchange_client_credentials(&config).await;
        exchange.tokens(outcome).await
    }

    /// Whether the server's entry still has the origin, the client and the issuer of a grant.
    pub(super) fn is_current(&self, registration: &Registration) -> bool {
        let (configured, issuer) = (&self.config.issuer, issuer_of(&registration.metadata));
        registration.origin == self.url.origin().ascii_serialization()
            && configured.iter().all(|it| is_same_issuer(it, issuer))
            && (registration.is_dynamic
                || self.config.client_id.as_ref() == Some(&registration.client_id))
    }

    pub(super) fn client(&self, registration: &Registration) -> OAuthClientConfig {
        let (id, uri) = (&registration.client_id, &registration.redirect_uri);
        let kind = if uri.starts_with("https:") {
            "web"
        } else {
            "native"
        };
        let mut client = OAuthClientConfig::new(id, uri).with_application_type(kind);
        client.client_secret = match registration.is_dynamic {
            true => registration.client_secret.clone(),
            false => self.config.client_secret.clone(),
        };
        client
    }

    pub(super) async fn resume(&self, registration: &Registration) -> Result<Exchange> {
        let mut exchange = Exchange::new(self, Some(registration.resource.clone())).await?;
        self.adopt(&mut exchange.manager, &registration.metadata);
        exchange
            .manager
            .configure_client(self.client(registration))?;
        Ok(exchange)
    }
}

fn parameter(url: &Url, name: &str) -> String {
    let found = url.query_pairs().filter(|it| it.0 == name).last();
    found.map(|it| it.1.into_owned()).unwrap_or_default()
}
