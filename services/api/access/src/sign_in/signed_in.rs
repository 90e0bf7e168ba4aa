//! The extractor for a user of the embedded issuer who accesses their own account.

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{StatusCode, header};
use devart_api_base::auth::Session;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::state::AppState;
use devart_kit::auth::Identity;
use serde::Deserialize;
use uuid::Uuid;

use super::account::User;
use super::data::accounts;

/// A user with an access token whose session is still active.
pub struct SignedIn {
    pub user: User,
    /// None for a token that was made without a session.
    pub session_id: Option<Uuid>,
    /// Counts the request against the user's concurrency limit.
    _session: Session,
}

#[derive(Deserialize)]
struct Claims {
    session_id: Option<Uuid>,
}

impl FromRequestParts<AppState> for SignedIn {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &AppState) -> ApiResult<Self> {
        if !parts.headers.contains_key(header::AUTHORIZATION) {
            return Err(ApiError::sign_in("no_authorization"));
        }
        let session = Session::from_request_parts(parts, state).await;
        let session = session.map_err(|error| match error.status() {
            StatusCode::UNAUTHORIZED => ApiError::sign_in("bad_jwt"),
            _ => error,
        })?;
        let Identity::Person { id, .. } = session.identity else {
            return Err(ApiError::sign_in("bad_jwt"));
        };
        let claims = serde_json::from_str::<Claims>(session.caller.claims());
        let claims = claims.map_err(|_| ApiError::sign_in("bad_jwt"))?;
        Ok(Self {
            user: accounts::signed_in(&state.pools.people, id, claims.session_id).await?,
            session_id: claims.session_id,
            _session: session,
        })
    }
}
