//! The WebSocket handshake, which checks the origin, the key and the connection limits.

use std::net::SocketAddr;
use std::sync::Arc;

use axum::Json;
use axum::Router;
use axum::extract::{ConnectInfo, Query, State, WebSocketUpgrade};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use devart_kit::auth::AuthError;
use devart_kit::connections::{Places, forwarded_for};
use serde::Deserialize;
use serde_json::json;

use crate::client::{Client, Shared};
use crate::protocol::Serializer;
use crate::viewer::PUBLISHABLE;

/// By default each connection would hold 128 KiB for reading, and as much for writing.
const READ_BUFFER: usize = 4 * 1024;
const WRITE_BUFFER: usize = 16 * 1024;

/// Client messages are small: a token and some filters.
const MOST_MESSAGE_BYTES: usize = 256 * 1024;

/// The state of the handshake handler.
pub struct Context {
    pub shared: Arc<Shared>,
    /// Other origins that pages may connect from.
    pub origins: Vec<String>,
    /// Behind a proxy, the connection slots by forwarded address. Otherwise `None`, because
    /// connections are counted when they are accepted.
    pub places: Option<Arc<Places>>,
}

#[derive(Deserialize)]
struct Parameters {
    apikey: Option<String>,
    vsn: Option<String>,
    project: Option<String>,
}

/// The WebSocket route.
pub fn routes(context: Context) -> Router {
    Router::new()
        .route("/realtime/v1/websocket", get(come_in))
        .with_state(Arc::new(context))
}

async fn come_in(
    State(context): State<Arc<Context>>,
    ConnectInfo(peer): ConnectInfo<SocketAddr>,
    Query(parameters): Query<Parameters>,
    headers: HeaderMap,
    upgrade: WebSocketUpgrade,
) -> Response {
    if !may_connect(&headers, &context.origins) {
        let reason = "pages of this origin may not connect (API_CORS_ORIGINS)";
        return refusal(StatusCode::FORBIDDEN, reason);
    }
    let key = parameters.apikey.unwrap_or_default();
    if let Err(refusal) = check_key(&key, &context.shared).await {
        return refusal;
    }
    let place = match &context.places {
        Some(places) => match places.take(forwarded_for(&headers).unwrap_or(peer.ip())) {
            None => return too_many(),
            place => place,
        },
        None => None,
    };
    let serializer = Serializer::of_version(parameters.vsn.as_deref());
    let project = parameters.project.filter(|name| !name.is_empty());
    if project.as_ref().is_some_and(|name| name.contains('\0')) {
        return refusal(
            StatusCode::BAD_REQUEST,
            "the parameter project is not a valid name",
        );
    }
    let client = Client::new(Arc::clone(&context.shared), serializer, key, project);
    upgrade
        .read_buffer_size(READ_BUFFER)
        .write_buffer_size(WRITE_BUFFER)
        .max_message_size(MOST_MESSAGE_BYTES)
        .max_frame_size(MOST_MESSAGE_BYTES)
        .on_upgrade(async move |socket| {
            client.serve(socket).await;
            drop(place);
        })
}

/// Checks the `Origin` header, which non-browser clients omit. Access requires a token, which a
/// browser never sends automatically, so this only keeps unrelated pages out.
fn may_connect(headers: &HeaderMap, others: &[String]) -> bool {
    let text = |name| headers.get(name).and_then(|value| value.to_str().ok());
    let Some(origin) = text(header::ORIGIN) else {
        return true;
    };
    let host = origin.split_once("://").map(|(_, host)| host);
    let is_own = host.is_some_and(|host| text(header::HOST) == Some(host));
    is_own || others.iter().any(|other| other == "*" || other == origin)
}

async fn check_key(key: &str, shared: &Shared) -> Result<(), Response> {
    if key.starts_with(PUBLISHABLE) {
        return Ok(());
    }
    let refused = match shared.verifier.verify(key).await {
        Ok(_) => return Ok(()),
        Err(AuthError::KeysUnavailable) => StatusCode::SERVICE_UNAVAILABLE,
        Err(_) => StatusCode::UNAUTHORIZED,
    };
    let reason = "the parameter apikey is neither a valid token nor sb_publishable_...";
    Err(refusal(refused, reason))
}

/// The response when a connection limit is reached.
pub fn too_many() -> Response {
    let reason = "there are too many connections, in total or from your address; close some";
    refusal(StatusCode::SERVICE_UNAVAILABLE, reason)
}

fn refusal(status: StatusCode, reason: &str) -> Response {
    (status, Json(json!({ "error": reason }))).into_response()
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    fn may(origin: Option<&'static str>, others: &[&str]) -> bool {
        let mut headers = HeaderMap::new();
        headers.insert(header::HOST, HeaderValue::from_static("devart.example.org"));
        if let Some(origin) = origin {
            headers.insert(header::ORIGIN, HeaderValue::from_static(origin));
        }
        let others: Vec<_> = others.iter().map(ToString::to_string).collect();
        may_connect(&headers, &others)
    }

    #[test]
    fn same_origin_and_listed_origins_may_connect() {
        assert!(may(None, &[]));
        assert!(may(Some("https://devart.example.org"), &[]));
        let other = Some("https://console.example.org");
        assert!(!may(other, &[]));
        assert!(!may(other, &["https://example.org"]));
        assert!(may(other, &["https://console.example.org"]));
        assert!(may(other, &["*"]));
        assert!(!may(Some("null"), &[]));
    }
}
