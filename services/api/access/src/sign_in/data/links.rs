//! Mailed links, and codes that are exchanged for a session.

use devart_api_base::error::ApiResult;
use devart_kit::db::{OneTrip, Pool};
use devart_kit::secret::Secret;
use serde::Deserialize;
use serde_json::Value;
use sqlx::PgExecutor;
use sqlx::types::Json;
use url::Url;
use uuid::Uuid;

use super::granted;
use super::sessions::Session;
use crate::sign_in::model::UserMetadata;

/// An account that somebody wants to make.
pub struct NewUser {
    pub id: Uuid,
    pub email: String,
    pub encrypted_password: String,
    pub user_metadata: UserMetadata,
    pub code_challenge: Option<String>,
}

/// A link that is still good.
#[derive(Deserialize)]
pub struct OpenedLink {
    /// What it is for, as clients of Supabase Auth call it.
    pub purpose: String,
    /// Whether the page gets a code, else the link's own token.
    pub has_code: bool,
}

/// A letter that is to be mailed now.
#[derive(Deserialize)]
pub struct DueLetter {
    /// Its name.
    pub letter: String,
    pub email: String,
    /// Where its link leads in the end.
    pub place: String,
}

/// Has a letter mailed that is about no more than an address: `recovery` or `invite`. Its link
/// leads to `place` in the end. Called as the login role.
pub async fn post_letter(
    db: impl PgExecutor<'_>,
    letter: &str,
    email: &str,
    place: &Url,
    code_challenge: Option<&str>,
) -> sqlx::Result<()> {
    sqlx::query("select devart_private.post_letter($1, $2, $3, $4)")
        .bind(letter)
        .bind(email)
        .bind(place.as_str())
        .bind(code_challenge)
        .execute(db)
        .await?;
    Ok(())
}

/// Notes that somebody wants an account, and has the letter mailed that follows.
pub async fn ask_for_sign_up(pool: &Pool, user: &NewUser, place: &Url) -> sqlx::Result<()> {
    sqlx::query("select devart_private.ask_for_sign_up($1, $2, $3, $4, $5, $6)")
        .bind(user.id)
        .bind(&user.email)
        .bind(&user.encrypted_password)
        .bind(user.user_metadata.argument())
        .bind(&user.code_challenge)
        .bind(place.as_str())
        .execute(OneTrip::Alone(pool))
        .await?;
    Ok(())
}

/// What a letter of the outbox says, with a link that has this token; none when there is nothing to
/// say any more.
pub async fn write_letter(pool: &Pool, id: i64, token: &Secret) -> sqlx::Result<Option<DueLetter>> {
    let letter: Option<Json<DueLetter>> =
        sqlx::query_scalar("select devart_private.write_letter($1, $2)")
            .bind(id)
            .bind(&token.sha256()[..])
            .fetch_one(OneTrip::Alone(pool))
            .await?;
    Ok(letter.map(|Json(letter)| letter))
}

/// What a link is for; notes `code` for the page that it leads to.
///
/// # Errors
/// 403 when it was used or is too old.
pub async fn open(pool: &Pool, token: &Secret, code: &Secret) -> ApiResult<OpenedLink> {
    let answer: Value = sqlx::query_scalar("select devart_private.open_link($1, $2)")
        .bind(&token.sha256()[..])
        .bind(&code.sha256()[..])
        .fetch_one(OneTrip::Alone(pool))
        .await?;
    granted(answer)
}

/// Signs in with the token of a link; `refresh` is for the session. The link of a further letter
/// leads to `place`; without one none is mailed.
///
/// # Errors
/// 403 when it is no such link, was used or is too old.
pub async fn use_token(
    pool: &Pool,
    token: &Secret,
    purpose: &str,
    email: Option<&str>,
    refresh: &Secret,
    address: &str,
    place: Option<&Url>,
) -> ApiResult<Session> {
    let answer: Value =
        sqlx::query_scalar("select devart_private.sign_in_by_link($1, $2, $3, $4, $5, $6)")
            .bind(&token.sha256()[..])
            .bind(purpose)
            .bind(email)
            .bind(&refresh.sha256()[..])
            .bind(address)
            .bind(place.map(Url::as_str))
            .fetch_one(OneTrip::Alone(pool))
            .await?;
    granted(answer)
}

/// Signs in with a code; `refresh` is for the session.
///
/// # Errors
/// 404, 422 or 400 when it is unknown, too old, or another browser's.
pub async fn use_code(
    pool: &Pool,
    code: &Secret,
    code_verifier: &str,
    refresh: &Secret,
    address: &str,
) -> ApiResult<Session> {
    let answer: Value = sqlx::query_scalar("select devart_private.sign_in_by_code($1, $2, $3, $4)")
        .bind(&code.sha256()[..])
        .bind(code_verifier)
        .bind(&refresh.sha256()[..])
        .bind(address)
        .fetch_one(OneTrip::Alone(pool))
        .await?;
    granted(answer)
}
