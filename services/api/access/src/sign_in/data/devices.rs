//! Logins from a terminal, which a signed-in browser confirms.

use devart_api_base::error::{ApiError, ApiResult};
use devart_kit::db::{OneTrip, Pool};
use devart_kit::secret::Secret;
use serde_json::Value;
use uuid::Uuid;

use super::granted;
use super::sessions::Session;
use crate::sign_in::model::DeviceConfirmation;

/// Stores a login and returns the code that the user confirms.
pub async fn begin(pool: &Pool, device: &Secret, address: &str) -> sqlx::Result<String> {
    sqlx::query_scalar("select devart_private.begin_device_login($1, $2)")
        .bind(&device.sha256()[..])
        .bind(address)
        .fetch_one(OneTrip::Alone(pool))
        .await
}

/// Confirms a login for the user of this session.
pub async fn confirm(
    pool: &Pool,
    session_id: Option<Uuid>,
    request: &DeviceConfirmation,
    address: &str,
) -> ApiResult<()> {
    let refused: Option<String> =
        sqlx::query_scalar("select devart_private.confirm_device_login($1, $2, $3)")
            .bind(session_id)
            .bind(&request.user_code)
            .bind(request.is_from_link.then_some(address))
            .fetch_one(OneTrip::Alone(pool))
            .await?;
    refused.map_or(Ok(()), |reason| Err(ApiError::sign_in(&reason)))
}

/// Exchanges a confirmed login for a session and its refresh token, once.
pub async fn sign_in(pool: &Pool, device: &Secret) -> ApiResult<(Session, Secret)> {
    let refresh = Secret::random();
    let response: Value = sqlx::query_scalar("select devart_private.sign_in_by_device($1, $2)")
        .bind(&device.sha256()[..])
        .bind(&refresh.sha256()[..])
        .fetch_one(OneTrip::Alone(pool))
        .await?;
    Ok((granted(response)?, refresh))
}
