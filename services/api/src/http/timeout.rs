//! The request timeout.

use std::time::Duration;

use axum::extract::{MatchedPath, Request, State};
use axum::middleware::Next;
use axum::response::Response;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::state::AppState;

/// Its body can have 1 GiB.
const ARCHIVE_UPLOAD: &str = "/api/tasks/{id}/workspaces/{name}/archives";
const ARCHIVE_TIMEOUT: Duration = Duration::from_mins(15);

/// Middleware: aborts a request after the configured time, which includes reading its body.
///
/// # Errors
/// 408 on a timeout.
pub async fn limit_time(
    State(state): State<AppState>,
    request: Request,
    next: Next,
) -> ApiResult<Response> {
    let limit = match request.extensions().get::<MatchedPath>() {
        Some(path) if path.as_str() == ARCHIVE_UPLOAD => state.request_timeout.max(ARCHIVE_TIMEOUT),
        _ => state.request_timeout,
    };
    tokio::time::timeout(limit, next.run(request))
        .await
        .map_err(|_| ApiError::took_too_long())
}
