//! Email links, and codes that are exchanged for a session.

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

/// A sign-up request.
pub struct NewUser {
    pub id: Uuid,
    pub email: String,
    pub encrypted_password: String,
    pub user_metadata: UserMetadata,
    pub code_challenge: Option<String>,
}

/// A valid link that was opened.
#[derive(Deserialize)]
pub struct OpenedLink {
    /// The link's type, by its name in Supabase Auth.
    pub purpose: String,
    /// Whether the page receives a code. Otherwise it receives the link's own token.
    pub has_code: bool,
}

/// An email that is due to be sent.
#[derive(Deserialize)]
pub struct DueEmail {
    /// The name of its template.
    #[serde(rename = "letter")]
    pub template: String,
    pub email: String,
    /// The URL to which its link redirects.
    pub place: String,
}

/// Queues an email that needs only an address: `recovery` or `invite`. Its link redirects to
/// `place`. Runs as the login role.
pub async fn queue_email(
    db: impl PgExecutor<'_>,
    template: &str,
    email: &str,
    place: &Url,
    code_challenge: Option<&str>,
) -> sqlx::Result<()> {
    sqlx::query("select devart_private.post_letter($1, $2, $3, $4)")
        .bind(template)
        .bind(email)
        .bind(place.as_str())
        .bind(code_challenge)
        .execute(db)
        .await?;
    Ok(())
}

/// Stores a sign-up request and queues its email.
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

/// Prepares an email of the outbox, and stores the hash of its link's token. Returns `None` if the
/// email is obsolete.
pub async fn prepare_email(pool: &Pool, id: i64, token: &Secret) -> sqlx::Result<Option<DueEmail>> {
    let due: Option<Json<DueEmail>> =
        sqlx::query_scalar("select devart_private.write_letter($1, $2)")
            .bind(id)
            .bind(&token.sha256()[..])
            .fetch_one(OneTrip::Alone(pool))
            .await?;
    Ok(due.map(|Json(due)| due))
}

/// Returns a link's type, and stores `code` for the page to which it redirects.
///
/// # Errors
/// 403 when the link was used or has expired.
pub async fn open(pool: &Pool, token: &Secret, code: &Secret) -> ApiResult<OpenedLink> {
    let answer: Value = sqlx::query_scalar("select devart_private.open_link($1, $2)")
        .bind(&token.sha256()[..])
        .bind(&code.sha256()[..])
        .fetch_one(OneTrip::Alone(pool))
        .await?;
    granted(answer)
}

/// Signs in with a link's token. `refresh` becomes the session's refresh token. `place` is the
/// redirect URL for any follow-up email. Without it, no email is sent.
///
/// # Errors
/// 403 when the link is unknown, was used or has expired.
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

/// Signs in with a code. `refresh` becomes the session's refresh token.
///
/// # Errors
/// 404 when the code is unknown, 422 when it has expired, 400 when it belongs to another browser.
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
