//! The stored state of a sign-in with GitHub.

use devart_api_base::error::{ApiError, ApiResult};
use devart_kit::db::{OneTrip, Pool};
use devart_kit::secret::Secret;
use sqlx::FromRow;

use crate::sign_in::account::Visitor;

/// The parameters with which a browser started a sign-in.
#[derive(FromRow)]
pub struct Trip {
    pub redirect_to: String,
    pub code_challenge: String,
}

/// Records the start of a sign-in. `browser` is the secret in the browser's cookie.
pub async fn leave(pool: &Pool, state: &Secret, browser: &Secret, trip: &Trip) -> sqlx::Result<()> {
    sqlx::query("select devart_private.leave_for_github($1, $2, $3, $4)")
        .bind(&state.sha256()[..])
        .bind(&browser.sha256()[..])
        .bind(&trip.redirect_to)
        .bind(&trip.code_challenge)
        .execute(OneTrip::Alone(pool))
        .await?;
    Ok(())
}

/// Consumes a started sign-in and returns its parameters. Returns `None` if it belongs to another
/// browser, was already used, or has expired.
pub async fn come_back(
    pool: &Pool,
    state: &Secret,
    browser: &Secret,
) -> sqlx::Result<Option<Trip>> {
    sqlx::query_as(
        "select redirect_to, code_challenge from devart_private.return_from_github($1, $2)",
    )
    .bind(&state.sha256()[..])
    .bind(&browser.sha256()[..])
    .fetch_optional(OneTrip::Alone(pool))
    .await
}

/// Stores `code`, which the user's page exchanges for a session.
///
/// # Errors
/// 422 when the user may not create an account, or GitHub has no verified email address.
pub async fn sign_in(
    pool: &Pool,
    visitor: &Visitor,
    code: &Secret,
    code_challenge: &str,
) -> ApiResult<()> {
    let refused: Option<String> =
        sqlx::query_scalar("select devart_private.sign_in_by_github($1, $2, $3, $4, $5)")
            .bind(&visitor.id)
            .bind(&visitor.email)
            .bind(&visitor.profile)
            .bind(&code.sha256()[..])
            .bind(code_challenge)
            .fetch_one(OneTrip::Alone(pool))
            .await?;
    refused.map_or(Ok(()), |code| Err(ApiError::sign_in(&code)))
}
