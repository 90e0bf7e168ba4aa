//! No request may take for ever.

use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::Response;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::state::AppState;

/// Middleware: gives up on a request, reading its body included, after the configured time.
///
/// # Errors
/// 408 when the time is up.
pub async fn limit_time(
    State(state): State<AppState>,
    request: Request,
    next: Next,
) -> ApiResult<Response> {
    tokio::time::timeout(state.request_timeout, next.run(request))
        .await
        .map_err(|_| ApiError::took_too_long())
}
