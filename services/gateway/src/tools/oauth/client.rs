//! The exchanges with an authorization server, all by `rmcp`.

use std::sync::Arc;

use anyhow::{Context, Result, anyhow, bail, ensure};
use axum::http::Request;
use devart_kit::http_client::root_cause;
use reqwest::Url;
use rmcp::transport::auth::{
    AuthError, AuthorizationManager, AuthorizationMetadata, ClientCredentialsConfig,
    CredentialStore, InMemoryCredentialStore, InMemoryStateStore, OAuthClientConfig, StateStore,
    StoredCredentials,
};

use super::OAuth;
use super::grant::{Grant, Pending, Registration};
use super::transport::{Transport, with_resource};

/// The scope that asks for a refresh token.
const OFFLINE_ACCESS: &str = "offline_access";

fn has_offline_access(scopes: &[String]) -> bool {
    scopes.iter().any(|it| it == OFFLINE_ACCESS)
}

/// A manager with the stores and the transport that it uses.
struct Exchange {
    manager: AuthorizationManager,
    credentials: InMemoryCredentialStore,
    states: InMemoryStateStore,
    transport: Arc<Transport>,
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
        let is_offline = has_offline_access(&scopes);
        let scopes = Vec::from_iter(scopes.iter().map(String::as_str));
        let redirect_uri = format!("{}/api/tool-callbacks/{}", self.public_url, self.name);
        let mut client = self.client(
            self.config.client_id.clone().unwrap_or_default(),
            &redirect_uri,
        );
        manager.configure_client(client.clone())?;
        let is_dynamic = self.config.client_id.is_none();
        if is_dynamic {
            // Register a new client for each consent. It cannot have expired unnoticed, and it
            // always gets the consent page.
            let registered = manager
                .register_client("devart", &redirect_uri, &scopes)
                .await;
            client = registered.map_err(|error| {
                anyhow!(
                    "devart could not register. Create an OAuth client with the redirect URI \
                     {redirect_uri}, and set oauth.clientId. {error}"
                )
            })?;
        }
        let mut url = Url::parse(&manager.get_authorization_url(&scopes).await?)?;
        self.clients.check_scheme(&url)?;
        let pairs = url.query_pairs().into_owned().collect();
        let mut pairs = with_resource(pairs, self.config.resource.as_deref());
        // OpenID Connect requires the prompt for a refresh token. With it, Entra would ask for an
        // admin's approval that it already has.
        let is_entra = url
            .domain()
            .is_some_and(|it| it.starts_with("login.microsoftonline."));
        if is_offline && !is_entra {
            pairs.push(("prompt".to_owned(), "consent".to_owned()));
        }
        url.query_pairs_mut().clear().extend_pairs(&pairs);
        let parameter = |name: &str| {
            let found = pairs.iter().rfind(|(it, _)| it == name);
            found.map(|(_, value)| value.clone()).unwrap_or_default()
        };
        let state = exchange.states.load(&parameter("state")).await?;
        let pending = Pending {
            state: state.context("the consent page has no state")?,
            registration: Registration {
                origin: self.url.origin().ascii_serialization(),
                metadata,
                client_id: client.client_id,
                client_secret: client.client_secret.filter(|_| is_dynamic),
                is_dynamic,
                redirect_uri,
                resource: parameter("resource"),
            },
        };
        Ok((url, pending))
    }

    pub(super) async fn exchange_code(
        &self,
        Pending {
            registration,
            state,
        }: Pending,
        code: &str,
        issuer: Option<&str>,
    ) -> Result<Grant> {
        ensure!(
            self.is_current(&registration),
            "its entry has changed. Start again"
        );
        let (exchange, key) = (self.resume(&registration).await?, state.csrf_token.clone());
        exchange.states.save(&key, state).await?;
        let outcome = exchange
            .manager
            .exchange_code_for_token_with_issuer(code, &key, issuer);
        let credentials = exchange.tokens(outcome.await).await?;
        Ok(Grant {
            registration,
            credentials,
        })
    }

    /// Refreshes a grant. Returns `None` if a new consent is required. An error may be temporary.
    pub(super) async fn refresh(&self, grant: Grant) -> Result<Option<Grant>> {
        let registration = grant.registration;
        if !self.is_current(&registration) {
            return Ok(None);
        }
        let exchange = self.resume(&registration).await?;
        exchange.credentials.save(grant.credentials).await?;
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

    /// Whether the server's entry still has the origin and the client of a grant.
    pub(super) fn is_current(&self, registration: &Registration) -> bool {
        registration.origin == self.url.origin().ascii_serialization()
            && (registration.is_dynamic
                || self.config.client_id.as_ref() == Some(&registration.client_id))
    }

    fn client(&self, id: String, redirect_uri: &str) -> OAuthClientConfig {
        let kind = if redirect_uri.starts_with("https:") {
            "web"
        } else {
            "native"
        };
        let mut client = OAuthClientConfig::new(id, redirect_uri).with_application_type(kind);
        client.client_secret.clone_from(&self.config.client_secret);
        client
    }

    async fn resume(&self, registration: &Registration) -> Result<Exchange> {
        let mut exchange = Exchange::new(self, Some(registration.resource.clone())).await?;
        let mut client = self.client(registration.client_id.clone(), &registration.redirect_uri);
        if registration.is_dynamic {
            client.client_secret.clone_from(&registration.client_secret);
        }
        exchange.manager.set_metadata(registration.metadata.clone());
        exchange.manager.configure_client(client)?;
        Ok(exchange)
    }

    async fn discover(&self, manager: &mut AuthorizationManager) -> Result<AuthorizationMetadata> {
        let metadata = match manager.resolve_metadata().await {
            Ok(found) if found.source.is_discovered() => found.metadata,
            Ok(_) => bail!("it publishes no OAuth metadata"),
            Err(AuthError::AuthorizationServersUnavailable {
                authorization_servers: issuers,
                ..
            }) => {
                self.metadata_of(issuers.first().map_or("", String::as_str))
                    .await?
            }
            Err(error) => bail!("{}", root_cause(&error)),
        };
        manager.set_metadata(metadata.clone());
        Ok(metadata)
    }

    /// `rmcp` skips an issuer whose host is a private address, even if the guard allows it.
    async fn metadata_of(&self, issuer: &str) -> Result<AuthorizationMetadata> {
        let mut url = Url::parse(issuer).context("it names no authorization server")?;
        let path = url.path().trim_end_matches('/').to_owned();
        for path in [
            format!("/.well-known/oauth-authorization-server{path}"),
            format!("{path}/.well-known/openid-configuration"),
        ] {
            url.set_path(&path);
            let response = self
                .clients
                .send(Request::get(url.as_str()).body(Vec::new())?)
                .await?;
            if let Ok(found) = serde_json::from_slice::<AuthorizationMetadata>(response.body())
                && found.issuer.as_deref() == Some(issuer)
            {
                return Ok(found);
            }
        }
        bail!("its authorization server {issuer} publishes no usable metadata")
    }
}
