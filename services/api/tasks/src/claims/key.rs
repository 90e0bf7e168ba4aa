//! The idempotency key of a claim.

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::idempotency_key::idempotency_key;
use sha2::{Digest, Sha256};
use uuid::Uuid;

/// The request's Idempotency-Key as the UUID that the database expects. Claims store no response.
/// Their leases record the key, so a retry returns the tasks of the first claim that are still
/// held.
pub struct ClaimKey(pub Option<Uuid>);

impl<S: Sync> FromRequestParts<S> for ClaimKey {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> ApiResult<Self> {
        Ok(Self(
            idempotency_key(&parts.headers)?.as_deref().map(uuid_of),
        ))
    }
}

fn uuid_of(key: &str) -> Uuid {
    let hash: [u8; 32] = Sha256::digest(key).into();
    let mut bytes = [0; 16];
    bytes.copy_from_slice(&hash[..16]);
    Uuid::from_bytes(bytes)
}
