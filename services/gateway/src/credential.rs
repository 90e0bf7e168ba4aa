//! The key that a client presents: a gateway key, an agent key or a task token. The database checks
//! it.

use std::ops::Deref;
use std::sync::Arc;

use axum::http::{HeaderMap, Uri, header};
use devart_core::api_key::{self, Holder};
use devart_masking::Fingerprints;
use uuid::Uuid;

use crate::error::GatewayError;

const GATEWAY_KEY: &str = "dvk_";

/// A well-formed key, as `devart_private.gateway_caller` takes it.
#[derive(Clone)]
pub struct Credential {
    pub task_id: Option<Uuid>,
    pub key_id: Option<String>,
    pub secret: Secret,
    /// The secrets to mask in requests, which a runner appends to a task token.
    pub masked: Option<Arc<Fingerprints>>,
}

/// The secret of a task token, or the hash of a key.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub enum Secret {
    Plain([u8; 32]),
    /// See `devart_private.no_fetch_token_secret`.
    NoProviderFetch([u8; 48]),
}

impl Secret {
    fn from_hex(text: &str) -> Option<Self> {
        let bytes = hex::decode(text).ok()?;
        match bytes.len() {
            32 => bytes.try_into().ok().map(Self::Plain),
            _ => bytes.try_into().ok().map(Self::NoProviderFetch),
        }
    }
}

impl Deref for Secret {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        match self {
            Self::Plain(bytes) => bytes,
            Self::NoProviderFetch(bytes) => bytes,
        }
    }
}

impl Credential {
    /// Reads `Authorization: Bearer`, `x-api-key`, Azure's `api-key` or Google's `x-goog-api-key`.
    pub fn of(headers: &HeaderMap) -> Result<Self, GatewayError> {
        Self::read(headers, None)
    }

    /// As [`Self::of`], and also reads `?key=` on Gemini's routes.
    pub fn of_request(uri: &Uri, headers: &HeaderMap) -> Result<Self, GatewayError> {
        let query = uri.query().filter(|_| uri.path().contains("/models"));
        let key = query.and_then(|it| it.split('&').find_map(|pair| pair.strip_prefix("key=")));
        Self::read(headers, key)
    }

    /// Picks a key. A client may send several, some left over from its environment, and a task
    /// token takes precedence.
    fn read(headers: &HeaderMap, in_query: Option<&str>) -> Result<Self, GatewayError> {
        let text = |name: &str| Some(headers.get(name)?.to_str().ok()?.trim());
        let bearer = text(header::AUTHORIZATION.as_str())
            .and_then(|value| value.split_once(' '))
            .filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"))
            .map(|(_, key)| key.trim());
        let keys = || {
            bearer
                .into_iter()
                .chain(text("x-api-key"))
                .chain(text("api-key"))
                .chain(text("x-goog-api-key"))
                .chain(in_query)
        };
        let credential = keys().find_map(Self::of_task_token);
        credential
            .or_else(|| keys().find_map(Self::of_agent_key))
            .or_else(|| keys().find_map(Self::of_gateway_key))
            .ok_or_else(|| {
                GatewayError::invalid_key(
                    "The API key must be a devart agent key (dva_...), a gateway key (dvk_...) or a \
                     task token from sdk.gateway(task) (dvg_...), not a provider's key.",
                )
            })
    }

    fn of_task_token(text: &str) -> Option<Self> {
        let mut parts = text.strip_prefix("dvg_")?.splitn(3, '_');
        let task_id: Uuid = parts.next()?.parse().ok()?;
        Some(Self {
            task_id: Some(task_id),
            key_id: None,
            secret: Secret::from_hex(parts.next()?)?,
            masked: match parts.next() {
                Some(text) => Some(Fingerprints::parse(text, task_id.into_bytes())?.into()),
                None => None,
            },
        })
    }

    fn of_agent_key(text: &str) -> Option<Self> {
        let parsed = api_key::parse(text).ok()?;
        (parsed.holder == Holder::Agent).then(|| Self {
            task_id: None,
            key_id: Some(parsed.key_id),
            secret: Secret::Plain(api_key::sha256(text)),
            masked: None,
        })
    }

    /// Parses `dvk_<id, 12>_<secret, 32>`. The `key_id` keeps the `dvk_`.
    fn of_gateway_key(text: &str) -> Option<Self> {
        let (id, _) = text.strip_prefix(GATEWAY_KEY)?.split_once('_')?;
        Some(Self {
            task_id: None,
            key_id: Some(format!("{GATEWAY_KEY}{id}")),
            secret: Secret::Plain(api_key::sha256(text)),
            masked: None,
        })
    }

    fn is_gateway_key(&self) -> bool {
        self.key_id
            .as_ref()
            .is_some_and(|it| it.starts_with(GATEWAY_KEY))
    }

    /// The error for a key that the database rejects.
    pub fn rejected(&self) -> GatewayError {
        match self.task_id {
            Some(task_id) => GatewayError::lease_ended(task_id),
            None if self.is_gateway_key() => GatewayError::invalid_key(
                "The gateway key is unknown, expired or revoked, or its owner is no longer an \
                 active member of the project. See `devart key list`.",
            ),
            None => GatewayError::invalid_key(
                "The agent key is unknown, expired or revoked, or its agent is deactivated.",
            ),
        }
    }
}
