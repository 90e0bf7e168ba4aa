//! The bearer tokens of requests: a personal token, an App's JWT, or an installation's token.

use std::sync::Arc;

use hyper::{Method, StatusCode};
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use secrecy::SecretString;
use serde::Deserialize;
use serde_json::json;
use time::{Duration, OffsetDateTime};
use tokio::sync::Mutex;

use crate::refusal::Refusal;
use crate::transport::Transport;

/// An installation's token is valid for an hour.
const RENEWED_BEFORE_EXPIRY: Duration = Duration::minutes(5);

/// Whom requests are sent as.
pub enum Login {
    Token(SecretString),
    App(Arc<App>),
    Installation(Installation),
}

/// A GitHub App and its private key.
pub struct App {
    pub id: u64,
    pub key: EncodingKey,
}

/// An installation of an App.
pub struct Installation {
    app: Arc<App>,
    id: u64,
    /// Locked during a renewal, so that concurrent requests share one.
    token: Mutex<Option<Issued>>,
}

#[derive(Deserialize)]
struct Issued {
    token: String,
    #[serde(with = "time::serde::rfc3339")]
    expires_at: OffsetDateTime,
}

impl Login {
    /// The login of one of this App's installations. None if this is not an App.
    pub fn installation(&self, id: u64) -> Option<Self> {
        let Self::App(app) = self else { return None };
        Some(Self::Installation(Installation {
            app: Arc::clone(app),
            id,
            token: Mutex::default(),
        }))
    }

    /// A token that is valid for some minutes.
    pub async fn token(&self, transport: &Transport) -> Result<SecretString, Refusal> {
        match self {
            Self::Token(token) => Ok(token.clone()),
            Self::App(app) => app.jwt(),
            Self::Installation(installation) => installation.token(transport).await,
        }
    }

    /// Forgets a token that GitHub refused. Returns whether a new one can be requested.
    pub async fn forget_token(&self) -> bool {
        let Self::Installation(installation) = self else {
            return false;
        };
        *installation.token.lock().await = None;
        true
    }
}

impl App {
    /// GitHub accepts a lifetime of ten minutes. It starts a minute ago, in case the clocks differ.
    pub fn jwt(&self) -> Result<SecretString, Refusal> {
        let now = OffsetDateTime::now_utc().unix_timestamp();
        let claims = json!({"iss": self.id, "iat": now - 60, "exp": now + 540});
        let jwt = jsonwebtoken::encode(&Header::new(Algorithm::RS256), &claims, &self.key);
        jwt.map(Into::into)
            .map_err(|_| Refusal::never(StatusCode::UNAUTHORIZED, "it cannot be used for signing"))
    }
}

impl Installation {
    async fn token(&self, transport: &Transport) -> Result<SecretString, Refusal> {
        let mut cached = self.token.lock().await;
        let needed_until = OffsetDateTime::now_utc() + RENEWED_BEFORE_EXPIRY;
        if let Some(issued) = cached.as_ref().filter(|it| it.expires_at > needed_until) {
            return Ok(issued.token.as_str().into());
        }
        let path = format!("/app/installations/{}/access_tokens", self.id);
        let (jwt, body) = (self.app.jwt()?, json!({}));
        let response = transport
            .send(Method::POST, &path, Some(&body), &jwt)
            .await?;
        let issued = serde_json::from_slice(&response.body).map_err(Refusal::unreadable)?;
        Ok(cached.insert(issued).token.as_str().into())
    }
}
