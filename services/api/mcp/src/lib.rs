//! The Model Context Protocol at `/mcp`. Each tool calls the API's own routes in process with the
//! caller's credential, so it has no rule of its own. No request depends on an earlier one.

mod caller;
mod calls;
mod catalog;
mod coercion;
mod loopback;
mod server;
mod size;

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::response::Response;
use axum::routing::any;
use devart_api_base::error::ApiResult;
use devart_api_base::intake::body::Bounds;
use devart_api_base::state::AppState;
use rmcp::transport::streamable_http_server::session::never::NeverSessionManager;
use rmcp::transport::streamable_http_server::{StreamableHttpServerConfig, StreamableHttpService};

use caller::McpCaller;
use loopback::Loopback;
use server::Server;

/// `api`: the routes that tools call.
pub fn router(api: Router) -> Router<AppState> {
    let handler = move |state, request| serve(state, api.clone(), request);
    Router::new().route("/mcp", any(handler))
}

async fn serve(
    State(state): State<AppState>,
    api: Router,
    request: Request,
) -> ApiResult<Response> {
    let (mut parts, body) = request.into_parts();
    let caller = McpCaller::authenticate(&mut parts, &state).await?;
    let api = Loopback::new(api, &parts.headers);
    let server = Server { caller, api };
    // Any Host is accepted: DNS rebinding gains nothing, since every request needs a credential
    // that browsers do not add by themselves.
    let config = StreamableHttpServerConfig::default()
        .disable_allowed_hosts()
        .with_legacy_session_mode(false)
        .with_json_response(true)
        .with_max_request_body_bytes(Bounds::USUAL.kept);
    let sessions = Arc::new(NeverSessionManager::default());
    let service = StreamableHttpService::new(move || Ok(server.clone()), sessions, config);
    let response = service.handle(Request::from_parts(parts, body)).await;
    Ok(response.map(Body::new))
}
