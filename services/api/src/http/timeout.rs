//! The request timeout.

use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::Response;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::state::AppState;

/// Middleware: aborts a request after the configured time, which includes reading its body.
///
/// # Errors
/// 408 on a timeout.
pub async fn limit_time(
    State(state): State<AppState>,
    request: Request,
    next: Next,
) -> ApiResult<Response> {
    tokio::time::timeout(state.request_timeout, next.run(request))
        .await
        .map_err(|_| ApiError::took_too_long())
}
