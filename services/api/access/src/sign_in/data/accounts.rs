//! Accounts, as their owners see and change them.

use devart_api_base::error::ApiResult;
use devart_kit::db::{self, OneTrip, Pool};
use serde::Deserialize;
use serde_json::Value;
use sqlx::FromRow;
use url::Url;
use uuid::Uuid;

use super::granted;
use crate::sign_in::account::User;
use crate::sign_in::model::UserMetadata;

/// An account that may log in with a password.
#[derive(Debug, FromRow)]
pub struct Account {
    pub user_id: Uuid,
    pub email: String,
    /// An Argon2id hash as a PHC string. `None` if the user has no password.
    pub encrypted_password: Option<String>,
    /// Whether the user has signed in from this IP address before.
    pub is_known_address: bool,
}

/// The changes that a user requests to their account. `None` leaves a field unchanged.
pub struct Changes {
    /// Whether the current password was given.
    pub is_proved: bool,
    pub encrypted_password: Option<String>,
    pub user_metadata: Option<UserMetadata>,
    pub email: Option<String>,
}

/// An account after a change.
#[derive(Deserialize)]
struct Changed {
    pub user: User,
}

const ACCOUNT: &str = "
    select user_id, email, encrypted_password, is_known_address
    from devart_private.authenticate_password_hash($1, $2)
        as account (user_id, email, encrypted_password, is_known_address)";

const CHANGE: &str = "select devart_private.change_account($1, $2, $3, $4, $5, $6, $7)";

/// Finds the account with this email address. `address` is the client's IP address.
pub async fn find(pool: &Pool, email: &str, address: &str) -> sqlx::Result<Option<Account>> {
    db::retrying(pool, || {
        sqlx::query_as(ACCOUNT)
            .bind(email)
            .bind(address)
            .fetch_optional(OneTrip::Alone(pool))
    })
    .await
}

/// Whether sign-up is open to everyone.
pub async fn sign_up_is_open(pool: &Pool) -> sqlx::Result<bool> {
    sqlx::query_scalar("select devart_private.sign_up_is_open()")
        .fetch_one(OneTrip::Alone(pool))
        .await
}

/// Returns the account of a session.
///
/// # Errors
/// 403 when the session or the account no longer exists.
pub async fn signed_in(pool: &Pool, user: Uuid, session: Option<Uuid>) -> ApiResult<User> {
    let answer: Value = sqlx::query_scalar("select devart_private.signed_in_user($1, $2)")
        .bind(user)
        .bind(session)
        .fetch_one(OneTrip::Alone(pool))
        .await?;
    granted(answer)
}

/// Changes an account and returns its new state. `place` is the redirect URL for any resulting
/// email. Without it, no email is sent.
///
/// # Errors
/// 400 when the current password is required, 403 when the session or the account no longer exists.
pub async fn change(
    pool: &Pool,
    (user, session): (Uuid, Option<Uuid>),
    changes: &Changes,
    place: Option<&Url>,
) -> ApiResult<User> {
    let answer: Value = sqlx::query_scalar(CHANGE)
        .bind(user)
        .bind(session)
        .bind(changes.is_proved)
        .bind(&changes.encrypted_password)
        .bind(changes.user_metadata.as_ref().map(UserMetadata::argument))
        .bind(&changes.email)
        .bind(place.map(Url::as_str))
        .fetch_one(OneTrip::Alone(pool))
        .await?;
    granted(answer).map(|changed: Changed| changed.user)
}

/// Whether users may sign in with passwords and email links.
pub async fn passwords_are_on(pool: &Pool) -> sqlx::Result<bool> {
    sqlx::query_scalar("select devart_private.passwords_are_on()")
        .fetch_one(OneTrip::Alone(pool))
        .await
}
