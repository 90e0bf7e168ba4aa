//! The stored grant of one consent. It has its own client and endpoints, so that a refresh needs no
//! discovery, and a tool server cannot redirect the refresh token.

use std::time::{SystemTime, UNIX_EPOCH};

use rmcp::transport::auth::{AuthorizationMetadata, StoredAuthorizationState, StoredCredentials};
use serde::{Deserialize, Serialize};
use serde_json::json;

/// A token is refreshed this long before it expires, or else at half of its lifetime.
const MARGIN_SECONDS: u64 = 30;

/// devart's identity at an authorization server.
#[derive(Clone, Serialize, Deserialize)]
pub struct Registration {
    /// The tool server's origin. The tokens are sent to no other.
    pub origin: String,
    pub metadata: AuthorizationMetadata,
    pub client_id: String,
    /// Set only for a client that devart registered. Other secrets are in the configuration file.
    pub client_secret: Option<String>,
    pub is_dynamic: bool,
    pub redirect_uri: String,
    pub resource: String,
}

/// An authorization whose user is at the consent page.
#[derive(Serialize, Deserialize)]
pub struct Pending {
    pub registration: Registration,
    pub state: StoredAuthorizationState,
    /// The tool server's URL. A stored authorization may lack it, and is encrypted, so no migration
    /// can add it.
    pub url_digest: Option<String>,
}

#[derive(Serialize, Deserialize)]
pub struct Grant {
    pub registration: Registration,
    pub credentials: StoredCredentials,
}

/// An access token.
#[derive(Clone)]
pub struct Token {
    pub secret: String,
    refresh_at: Option<u64>,
}

impl Token {
    pub fn of(credentials: &StoredCredentials) -> Self {
        let response = json!(credentials.token_response);
        let lifetime = response["expires_in"].as_u64().filter(|it| *it > 0);
        let refresh_at = |(received_at, lifetime): (u64, u64)| {
            received_at.saturating_add(lifetime - MARGIN_SECONDS.min(lifetime / 2))
        };
        Self {
            secret: response["access_token"]
                .as_str()
                .unwrap_or_default()
                .to_owned(),
            refresh_at: credentials.token_received_at.zip(lifetime).map(refresh_at),
        }
    }

    /// Whether the token can still be sent. `refused` is a token that the server has just refused.
    pub fn is_usable(&self, refused: Option<&str>) -> bool {
        let now = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default();
        refused != Some(&self.secret) && self.refresh_at.is_none_or(|it| now.as_secs() <= it)
    }
}
