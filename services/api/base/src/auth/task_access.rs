//! The caller of a route that also accepts a task's access token.

use std::time::Duration;

use axum::extract::FromRequestParts;
use axum::http::HeaderMap;
use axum::http::request::Parts;
use devart_kit::db::{self, Pool, Transaction};
use uuid::Uuid;

use super::session::{ACCESS_TOKEN_PREFIX, Credential, Session};
use crate::data;
use crate::error::{ApiError, ApiResult};
use crate::http::url::Id;
use crate::keyed_semaphore::KeyedPermit;
use crate::state::AppState;

pub enum TaskAccess {
    Session(Session),
    Token(CheckedToken),
}

/// An access token for the task in the path.
pub struct CheckedToken {
    task_id: Uuid,
    text: String,
    valid_for: Duration,
    pool: Pool,
    _turn: Option<KeyedPermit>,
}

/// The request's credential, if it has the form of an access token.
pub fn presented_token(headers: &HeaderMap) -> Option<&str> {
    match Credential::of(headers) {
        Ok(Credential::Token(token)) if token.starts_with(ACCESS_TOKEN_PREFIX) => Some(token),
        _ => None,
    }
}

impl TaskAccess {
    /// Opens a transaction as the caller or, for an access token, as the login role.
    pub async fn begin(&self) -> ApiResult<Transaction> {
        match self {
            Self::Session(session) => session.begin().await,
            Self::Token(token) => Ok(db::begin(&token.pool).await?),
        }
    }

    pub fn token(&self) -> Option<&str> {
        match self {
            Self::Session(_) => None,
            Self::Token(token) => Some(&token.text),
        }
    }

    /// How long a stream stays open before its reader has to authenticate again.
    pub fn stream_time(&self) -> Duration {
        let longest = Duration::from_secs(300);
        match self {
            Self::Session(_) => longest,
            Self::Token(token) => token.valid_for.min(longest),
        }
    }

    /// Moves the request to the caller's limit of long-running requests.
    pub async fn last(&mut self, state: &AppState) -> ApiResult<KeyedPermit> {
        match self {
            Self::Session(session) => session.last(state).await,
            Self::Token(token) => {
                token._turn = None;
                state.limits.browsers.take(token.task_id).await
            }
        }
    }
}

impl FromRequestParts<AppState> for TaskAccess {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &AppState) -> ApiResult<Self> {
        let Some(text) = presented_token(&parts.headers).map(str::to_owned) else {
            return Ok(Self::Session(
                Session::from_request_parts(parts, state).await?,
            ));
        };
        let Id(task_id) = Id::from_request_parts(parts, state).await?;
        let pool = state.pools.people.clone();
        let valid_for = data::tokens::check_token(&pool, task_id, &text).await?;
        // The id is inverted to get a separate counter: the agent's task token is counted under the
        // task's own id.
        state
            .limits
            .count_principal(Uuid::from_u128(!task_id.as_u128()))?;
        let _turn = Some(state.limits.people.take(task_id).await?);
        Ok(Self::Token(CheckedToken {
            task_id,
            text,
            valid_for,
            pool,
            _turn,
        }))
    }
}
