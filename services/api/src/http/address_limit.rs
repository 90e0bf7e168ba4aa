//! The rate limit per client address.

use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::Response;
use devart_api_base::error::ApiResult;
use devart_api_base::intake::client_address::ClientAddress;
use devart_api_base::state::AppState;
use devart_kit::endpoint::is_probe;

/// Middleware: counts each request, except probes, against its address, and stores the address in
/// the request's extensions.
///
/// # Errors
/// 429 when there were too many.
pub async fn limit_addresses(
    State(state): State<AppState>,
    mut request: Request,
    next: Next,
) -> ApiResult<Response> {
    let address = ClientAddress::of(&request, state.trust_forwarded_for);
    if !is_probe(request.uri().path()) {
        state.limits.count_address(address.0)?;
    }
    request.extensions_mut().insert(address);
    Ok(next.run(request).await)
}
