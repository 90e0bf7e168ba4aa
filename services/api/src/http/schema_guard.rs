//! Refuses requests while the database's schema does not fit this program.

use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::Response;
use devart_api_base::error::ApiResult;
use devart_api_base::state::AppState;
use devart_kit::endpoint::is_probe;

/// Middleware: always admits probes, and admits other requests while the schema gate is open.
///
/// # Errors
/// 503 with the reason.
pub async fn guard(
    State(state): State<AppState>,
    request: Request,
    next: Next,
) -> ApiResult<Response> {
    if !is_probe(request.uri().path()) {
        state.schema.pass().await?;
    }
    Ok(next.run(request).await)
}
