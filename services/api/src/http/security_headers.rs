//! The headers of every response: security, caching and the version.

use axum::extract::{Request, State};
use axum::http::{HeaderName, HeaderValue, header};
use axum::middleware::Next;
use axum::response::Response;
use devart_api_base::state::AppState;
use devart_kit::version;

/// These forbid framing, caching, MIME sniffing, referrers and access to devices.
const HEADERS: [(HeaderName, &str); 6] = [
    (header::X_FRAME_OPTIONS, "DENY"),
    (header::CONTENT_SECURITY_POLICY, "frame-ancestors 'none'"),
    (header::CACHE_CONTROL, "no-store"),
    (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (header::REFERRER_POLICY, "no-referrer"),
    (
        HeaderName::from_static("permissions-policy"),
        version::PERMISSIONS_POLICY,
    ),
];

/// HSTS for one year. It is sent only when this process terminates TLS: browsers ignore it over
/// plain HTTP, and a TLS proxy should set its own policy.
const TLS_ONLY: (HeaderName, &str) = (header::STRICT_TRANSPORT_SECURITY, "max-age=31536000");

/// Middleware: adds the headers.
pub async fn add(State(state): State<AppState>, request: Request, next: Next) -> Response {
    let mut response = next.run(request).await;
    add_to(&mut response);
    if state.speaks_tls {
        let (name, value) = TLS_ONLY;
        let headers = response.headers_mut();
        headers.insert(name, HeaderValue::from_static(value));
    }
    response
}

/// Adds the version, and the other headers that the response does not already have.
pub fn add_to(response: &mut Response) {
    let headers = response.headers_mut();
    headers.insert(version::HEADER, HeaderValue::from_static(version::OWN));
    for (name, value) in HEADERS {
        let value = HeaderValue::from_static(value);
        headers.entry(name).or_insert(value);
    }
}
