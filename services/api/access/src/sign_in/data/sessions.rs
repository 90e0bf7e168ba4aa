//! Creates, refreshes and ends sessions.

use devart_api_base::error::{ApiError, ApiResult};
use devart_kit::db::{OneTrip, Pool};
use devart_kit::secret::Secret;
use serde::Deserialize;
use serde_json::Value;
use uuid::Uuid;

use super::granted;
use crate::sign_in::account::User;

/// A new or refreshed session.
#[derive(Deserialize)]
pub struct Session {
    pub session_id: Uuid,
    /// How the user signed in.
    pub method: String,
    /// Seconds since 1970.
    pub signed_in_at: i64,
    pub user: User,
    /// The successors of the presented refresh token, each encrypted with its predecessor.
    #[serde(default)]
    sealed: Vec<String>,
}

/// Creates a session after the password was verified against `encrypted_password`.
///
/// # Errors
/// 400 when the account's password has changed since.
pub async fn begin(
    pool: &Pool,
    user_id: Uuid,
    encrypted_password: Option<&str>,
    refresh: &Secret,
    address: &str,
) -> ApiResult<Session> {
    let answer: Value =
        sqlx::query_scalar("select devart_private.sign_in_by_password($1, $2, $3, $4)")
            .bind(user_id)
            .bind(encrypted_password)
            .bind(&refresh.sha256()[..])
            .bind(address)
            .fetch_one(OneTrip::Alone(pool))
            .await?;
    granted(answer)
}

/// Refreshes a session, and returns it with its next refresh token.
///
/// # Errors
/// 400 when the token is unknown, reused or expired.
pub async fn refresh(pool: &Pool, token: &Secret) -> ApiResult<(Session, Secret)> {
    let next = Secret::random();
    let answer: Value = sqlx::query_scalar("select devart_private.refresh_session($1, $2, $3)")
        .bind(&token.sha256()[..])
        .bind(&next.sha256()[..])
        .bind(&token.seal(&next)[..])
        .fetch_one(OneTrip::Alone(pool))
        .await?;
    let session: Session = granted(answer)?;
    if session.sealed.is_empty() {
        return Ok((session, next));
    }
    let mut successors = session.sealed.iter();
    let newest = successors.try_fold(token.clone(), |token, sealed| token.unseal(sealed));
    Ok((session, newest.ok_or_else(ApiError::internal)?))
}

/// Ends a user's sessions. `scope` is `global`, `local` or `others`.
pub async fn end(
    pool: &Pool,
    user_id: Uuid,
    session_id: Option<Uuid>,
    scope: &str,
) -> sqlx::Result<()> {
    sqlx::query("select devart_private.end_sessions($1, $2, $3)")
        .bind(user_id)
        .bind(session_id)
        .bind(scope)
        .execute(OneTrip::Alone(pool))
        .await?;
    Ok(())
}
