//! Idempotency-Key: a change happens at most once per key, and its response is stored with the key.

use axum::http::HeaderMap;
use axum::response::{IntoResponse, Response};
use devart_kit::auth::Identity;
use devart_kit::db::{self, Caller, Transaction};
use serde::Deserialize;
use serde::de::IgnoredAny;
use sha2::{Digest, Sha256};

use super::reply::Reply;
use crate::auth::Session;
use crate::data::idempotency::{self, Request};
use crate::error::{ApiError, ApiResult};

pub(super) const IDEMPOTENCY_KEY: &str = "idempotency-key";
const KEY_MAX_CHARS: usize = 200;

/// An idempotency key, and the request that it was sent with.
pub struct IdempotencyKey {
    key: String,
    request: Request,
}

/// Whether the change is still to be done.
pub enum Reservation {
    /// The key is new. The change must run in this transaction.
    New(Reserved),
    /// The change was already made, and this is its stored response.
    Done(Response),
}

/// A transaction as the login role that holds the key.
pub struct Reserved {
    /// The transaction in which the change runs.
    pub transaction: Transaction,
    principal: String,
    /// A user's keys are per project, which the database reads from the claims.
    user: Option<Caller>,
    key: String,
}

impl IdempotencyKey {
    /// The key of a request to `target` (method and URI), if it has one.
    ///
    /// # Errors
    /// 400 when the key is empty, too long or not visible ASCII.
    pub fn of(headers: &HeaderMap, target: &str, body: &[u8]) -> ApiResult<Option<Self>> {
        let keyed = idempotency_key(headers)?.map(|key| Self {
            key,
            request: Request {
                hash: Sha256::new()
                    .chain_update(target)
                    .chain_update(body)
                    .finalize()
                    .into(),
                names_lease: names_lease(body) || names_hold(target),
            },
        });
        Ok(keyed)
    }

    pub fn as_str(&self) -> &str {
        &self.key
    }

    /// Reserves the key, or returns the response stored under it.
    ///
    /// # Errors
    /// 409 when the key was used for another request or the response's lease is lost, 403 when the
    /// caller has since lost the access that it had, 402 when the response allowed work to start
    /// that has since been stopped.
    pub async fn reserve(self, session: &Session) -> ApiResult<Reservation> {
        let mut transaction = db::begin(&session.pool).await?;
        let principal = session.identity.principal();
        let kept = idempotency::begin(
            &mut transaction,
            &session.caller,
            &principal,
            &self.key,
            &self.request,
        );
        if let Some((status, body)) = kept.await? {
            idempotency::require_may_ask(&mut transaction, &session.caller).await?;
            // The commit checks for stops again, because one may have been added in the meantime.
            transaction.commit().await?;
            return Ok(Reservation::Done(Reply::replayed(status, &body)));
        }
        let is_user = matches!(session.identity, Identity::Person { .. });
        Ok(Reservation::New(Reserved {
            user: is_user.then(|| session.caller.clone()),
            transaction,
            principal,
            key: self.key,
        }))
    }
}

impl Reserved {
    /// Commits the change together with its response.
    ///
    /// # Errors
    /// 503 when the database is unavailable. Neither is stored then, and the request can be
    /// retried.
    pub async fn commit(mut self, reply: Reply) -> ApiResult<Response> {
        db::resign(&mut self.transaction).await?;
        idempotency::finish(
            &mut self.transaction,
            self.user.as_ref(),
            &self.principal,
            &self.key,
            reply.status(),
            &reply.storable_body()?,
        )
        .await?;
        if self.user.is_some() {
            db::resign(&mut self.transaction).await?;
        }
        self.transaction.commit().await?;
        Ok(reply.into_response())
    }
}

/// Whether the request is about a hold, which is created under one lease and ends with that lease.
fn names_hold(target: &str) -> bool {
    target.starts_with("POST /api/charges/")
}

fn names_lease(body: &[u8]) -> bool {
    #[derive(Deserialize)]
    struct Body {
        lease_token: Option<IgnoredAny>,
    }
    serde_json::from_slice(body).is_ok_and(|body: Body| body.lease_token.is_some())
}

/// The request's Idempotency-Key, if it has one.
///
/// # Errors
/// 400 when it is empty, too long or not visible ASCII.
pub fn idempotency_key(headers: &HeaderMap) -> ApiResult<Option<String>> {
    let Some(value) = headers.get(IDEMPOTENCY_KEY) else {
        return Ok(None);
    };
    match value.to_str() {
        Ok(key) if (1..=KEY_MAX_CHARS).contains(&key.len()) => Ok(Some(key.to_owned())),
        _ => {
            let detail = "Idempotency-Key must be 1 to 200 visible ASCII characters";
            Err(ApiError::malformed(detail).with_field("Idempotency-Key"))
        }
    }
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    fn key(value: &str) -> ApiResult<Option<String>> {
        let mut headers = HeaderMap::new();
        headers.insert(
            IDEMPOTENCY_KEY,
            HeaderValue::from_bytes(value.as_bytes()).expect("a header value"),
        );
        idempotency_key(&headers)
    }

    #[test]
    fn the_key_is_optional_and_bounded() {
        assert_eq!(idempotency_key(&HeaderMap::new()), Ok(None));
        assert_eq!(key("abc"), Ok(Some("abc".to_owned())));
        assert!(key("").is_err());
        assert!(key(&"a".repeat(201)).is_err());
        assert!(key("schlüssel").is_err());
    }
}
