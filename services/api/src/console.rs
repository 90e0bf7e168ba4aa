//! Serves the console at `/`. It is built from `dashboards/console` and embedded in this program.
//!
//! Its files are exempt from rate limits. They are also served while the API rejects other
//! requests, so that the console can show the reason.

mod files;

use std::sync::Arc;

use axum::Json;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use devart_api_base::console::Console;
use devart_api_base::error::ApiError;

/// The settings file that the console loads at startup.
pub const SETTINGS_PATH: &str = "/config.json";

/// Unknown paths below these prefixes come from API clients, so they get a problem document.
const OF_PROGRAMS: [&str; 3] = ["api", "auth", "realtime"];

const NOT_BUILT: &str = "The console is not built into this program. `make up` does that; by hand: \
                         `npm ci && npm run build` in dashboards/console, then compile devart-api.\n";

/// Whether this program has the console in it.
pub fn is_built() -> bool {
    files::has("index.html")
}

/// Serves `/config.json`. Its Content-Security-Policy header shows the policy to use when the
/// console is hosted elsewhere.
pub async fn settings(State(console): State<Arc<Console>>) -> impl IntoResponse {
    let policy = [(header::CONTENT_SECURITY_POLICY, console.policy.clone())];
    (policy, Json(console.settings.clone()))
}

/// The fallback for paths without an endpoint. Serves a file of the console, or `index.html` for
/// client-side routing.
pub async fn answer(State(console): State<Arc<Console>>, request: Request) -> Response {
    let path = request.uri().path().trim_start_matches('/');
    let is_read = matches!(*request.method(), Method::GET | Method::HEAD);
    let is_of_programs = OF_PROGRAMS.contains(&path.split('/').next().unwrap_or_default());
    let found = match is_read && !is_of_programs {
        true => file_or_page(path, &console.base_path, request.headers()),
        false => None,
    };
    let Some(mut found) = found else {
        return ApiError::no_such_path().into_response();
    };
    let headers = found.headers_mut();
    headers.insert(header::CONTENT_SECURITY_POLICY, console.policy.clone());
    found
}

fn file_or_page(path: &str, base_path: &str, asked: &HeaderMap) -> Option<Response> {
    let is_page = path.is_empty() || is_visited(path, asked);
    files::answer(path, asked).or_else(|| is_page.then(|| page(base_path, asked)))
}

/// Whether the request is a browser navigation, rather than a request for an asset.
fn is_visited(path: &str, asked: &HeaderMap) -> bool {
    let mut taken = files::listed(asked, header::ACCEPT);
    !path.starts_with(files::HASHED) && taken.any(|it| it.starts_with("text/html"))
}

fn page(base_path: &str, asked: &HeaderMap) -> Response {
    let page = match base_path {
        "" => files::answer("index.html", asked),
        _ => files::page_below(base_path),
    };
    page.unwrap_or_else(|| (StatusCode::NOT_FOUND, NOT_BUILT).into_response())
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    #[test]
    fn page_navigation_is_distinguished_from_asset_requests() {
        let is_visited = |path: &str, accept: &'static str| {
            let accept = (header::ACCEPT, HeaderValue::from_static(accept));
            is_visited(path, &HeaderMap::from_iter([accept]))
        };
        const BROWSER: &str = "text/html,application/xhtml+xml,*/*;q=0.8";
        assert!(is_visited("tasks/1", BROWSER));
        assert!(is_visited("marketplace/a/b/1.2.0", BROWSER));
        assert!(is_visited("services/example.com", BROWSER));
        assert!(!is_visited("assets/gone-1a2b3c.js", BROWSER));
        assert!(!is_visited("tasks/1", "*/*"));
    }
}
