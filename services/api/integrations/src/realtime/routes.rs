//! Row changes for Supabase clients, over a WebSocket, which OpenAPI cannot describe.

use axum::extract::{Extension, Request, State};
use axum::response::Response;
use axum::routing::get;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::intake::client_address::ClientAddress;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new().route("/realtime/v1/websocket", get(websocket))
}

async fn websocket(
    State(state): State<AppState>,
    Extension(ClientAddress(client)): Extension<ClientAddress>,
    request: Request,
) -> ApiResult<Response> {
    let door = state.realtime.as_ref();
    let door = door.ok_or_else(|| match state.issuer() {
        Ok(_) => ApiError::not_found("realtime is not configured: REALTIME_URL is not set"),
        Err(_) => ApiError::not_found("realtime is served at SUPABASE_URL"),
    })?;
    door.pass(request, client, &state.shutdown).await
}
