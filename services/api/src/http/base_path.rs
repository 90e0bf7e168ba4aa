//! Serves the API below the path of `API_PUBLIC_URL` as well as at the root, so it works directly
//! and behind a proxy, whether or not the proxy strips that path.

use axum::Router;
use axum::extract::Request;
use axum::http::Uri;
use axum::middleware::map_request;

/// The first segments of the API's own paths. If the base path starts with one, requests with and
/// without the prefix are ambiguous, so the proxy must strip it.
const OWN_SEGMENTS: [&str; 4] = ["api", "assets", "auth", "realtime"];

/// Wraps `router` so that `base_path` is removed from requests before they are routed.
pub fn accept(base_path: String, router: Router) -> Router {
    let first = base_path.split('/').nth(1);
    if first.is_none_or(|segment| OWN_SEGMENTS.contains(&segment)) {
        return router;
    }
    let strip = move |mut request: Request| {
        if let Some(uri) = without(&base_path, request.uri()) {
            *request.uri_mut() = uri;
        }
        std::future::ready(request)
    };
    Router::new()
        .fallback_service(router)
        .layer(map_request(strip))
}

fn without(base_path: &str, uri: &Uri) -> Option<Uri> {
    let rest = uri.path_and_query()?.as_str().strip_prefix(base_path)?;
    let rest = match rest.chars().next() {
        Some('/') => rest.to_owned(),
        Some('?') | None => format!("/{rest}"),
        Some(_) => return None,
    };
    let mut parts = uri.clone().into_parts();
    parts.path_and_query = Some(rest.parse().ok()?);
    Uri::from_parts(parts).ok()
}
