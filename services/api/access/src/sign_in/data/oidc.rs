//! The account of a user of the identity provider.

use devart_api_base::error::{ApiError, ApiResult};
use devart_kit::db::{OneTrip, Pool};
use devart_kit::secret::Secret;

use crate::sign_in::account::OidcUser;

/// Finds or creates the account, applies its groups, and returns a code for the grant `pkce`.
///
/// # Errors
/// When the account is suspended or cannot be linked.
pub async fn sign_in(pool: &Pool, user: &OidcUser, code_challenge: &str) -> ApiResult<Secret> {
    let code = Secret::random();
    let refused: Option<String> =
        sqlx::query_scalar("select devart_private.sign_in_by_oidc($1, $2, $3, $4, $5, $6)")
            .bind(&user.issuer)
            .bind(&user.subject)
            .bind(&user.email)
            .bind(&user.groups)
            .bind(&code.sha256()[..])
            .bind(code_challenge)
            .fetch_one(OneTrip::Alone(pool))
            .await?;
    refused.map_or(Ok(code), |reason| Err(ApiError::sign_in(&reason)))
}
