//! Stored responses for idempotent requests. The queries run as the login role, in the change's own
//! transaction.

use axum::http::StatusCode;
use devart_kit::db::{self, Caller};
use serde::Deserialize;
use serde_json::Value;
use sqlx::PgConnection;
use sqlx::types::Json;

use crate::error::{ApiError, ApiResult};

const FINISH: &str = "
    select devart_private.finish_idempotent($1, $2, $3, $4)
    from set_config('request.jwt.claims', $5, true)";
const BEGIN: &str = "
    select devart_private.begin_idempotent($1, $2, $3, $4)
    from set_config('request.jwt.claims', $5, true)";
const MAY_ASK: &str = "
    select coalesce(devart.my_user_id(), devart.my_account_id(), devart.my_agent_id(),
                    devart.my_task_id()) is not null";

const UNIQUE_VIOLATION: &str = "23505";

/// The request that was sent with an idempotency key.
pub struct Request {
    /// Distinguishes a retry from a different request with the same key.
    pub hash: [u8; 32],
    pub names_lease: bool,
}

#[derive(Deserialize)]
struct Kept {
    status: u16,
    body: Value,
}

/// Reserves the key, or returns the response stored under it. Waits for a concurrent request with
/// the same key.
///
/// # Errors
/// 409 when the key was used for another request or the response's lease is lost, 402 when the
/// response allowed work to start that has since been stopped.
pub async fn begin(
    db: &mut PgConnection,
    caller: &Caller,
    principal: &str,
    key: &str,
    request: &Request,
) -> ApiResult<Option<(StatusCode, Value)>> {
    let kept: Option<Json<Kept>> = sqlx::query_scalar(BEGIN)
        .bind(principal)
        .bind(key)
        .bind(&request.hash[..])
        .bind(request.names_lease)
        .bind(caller.claims())
        .fetch_one(db)
        .await
        .map_err(explain)?;
    kept.map(|Json(kept)| {
        let status = StatusCode::from_u16(kept.status).map_err(|_| ApiError::internal())?;
        Ok((status, kept.body))
    })
    .transpose()
}

/// Rejects a caller that has lost all access, such as an agent whose key was revoked, so that it
/// cannot read a stored response.
///
/// # Errors
/// 403.
pub async fn require_may_ask(db: &mut PgConnection, caller: &Caller) -> ApiResult<()> {
    db::assume(db, caller).await?;
    let may_ask: bool = sqlx::query_scalar(MAY_ASK).fetch_one(db).await?;
    let refused = || ApiError::forbidden("the key is revoked, or the agent is deactivated");
    may_ask.then_some(()).ok_or_else(refused)
}

/// Stores the response.
///
/// # Errors
/// 503 when the database is unavailable.
pub async fn finish(
    db: &mut PgConnection,
    user: Option<&Caller>,
    principal: &str,
    key: &str,
    status: StatusCode,
    body: &Value,
) -> ApiResult<()> {
    sqlx::query(FINISH)
        .bind(principal)
        .bind(key)
        .bind(i32::from(status.as_u16()))
        .bind(body)
        .bind(user.map_or("", Caller::claims))
        .execute(db)
        .await?;
    Ok(())
}

fn explain(error: sqlx::Error) -> ApiError {
    let reused = error
        .as_database_error()
        .is_some_and(|error| error.code().as_deref() == Some(UNIQUE_VIOLATION));
    if reused {
        let detail = "Idempotency-Key was used with another request";
        ApiError::new(StatusCode::CONFLICT, "duplicate", detail).with_field("Idempotency-Key")
    } else {
        error.into()
    }
}
