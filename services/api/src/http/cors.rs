//! CORS for the origins in `API_CORS_ORIGINS`.

use std::time::Duration;

use anyhow::{bail, ensure};
use axum::http::{HeaderName, HeaderValue, Method, header};
use tower_http::cors::{AllowOrigin, CorsLayer};
use url::Url;

/// How long a browser may cache a preflight response.
const REMEMBERED_FOR: Duration = Duration::from_secs(600);

/// Builds the CORS layer, or returns `None` if no origin is allowed. Cookies are never allowed.
/// Callers must send a token, so `*` does not let a page act for another user.
///
/// # Errors
/// When an entry is not an origin in the form that browsers send, and so would never match.
pub fn layer(origins: &[String]) -> anyhow::Result<Option<CorsLayer>> {
    let origins = match origins {
        [] => return Ok(None),
        [any] if any == "*" => AllowOrigin::any(),
        origins => {
            let origins = origins.iter().map(|origin| parse(origin));
            AllowOrigin::list(origins.collect::<Result<Vec<_>, _>>()?)
        }
    };
    let layer = CorsLayer::new()
        .allow_origin(origins)
        .allow_methods([
            Method::GET,
            Method::POST,
            Method::PUT,
            Method::PATCH,
            Method::DELETE,
        ])
        .allow_headers([
            header::AUTHORIZATION,
            header::CONTENT_TYPE,
            HeaderName::from_static("x-agent-key"),
            HeaderName::from_static("x-service-key"),
            HeaderName::from_static("x-devart-project"),
            HeaderName::from_static("x-request-id"),
            HeaderName::from_static("idempotency-key"),
            HeaderName::from_static("last-event-id"),
            // Sent by supabase-js.
            HeaderName::from_static("apikey"),
            HeaderName::from_static("x-client-info"),
            HeaderName::from_static("x-retry-count"),
            HeaderName::from_static("accept-profile"),
            HeaderName::from_static("content-profile"),
            HeaderName::from_static("prefer"),
            HeaderName::from_static("x-supabase-api-version"),
        ])
        .expose_headers([
            header::RETRY_AFTER,
            header::CONTENT_RANGE,
            HeaderName::from_static(devart_api_base::http::csv::ONLY_PROJECT),
            HeaderName::from_static(devart_kit::version::HEADER),
            HeaderName::from_static("x-request-id"),
            // supabase-js reads this header to choose how to parse errors.
            HeaderName::from_static("x-supabase-api-version"),
        ])
        .max_age(REMEMBERED_FOR);
    Ok(Some(layer))
}

/// An origin as browsers send it: scheme, host, and the port unless it is the usual one.
fn parse(origin: &str) -> anyhow::Result<HeaderValue> {
    const SETTING: &str = "API_CORS_ORIGINS";
    ensure!(
        origin != "*",
        "{SETTING}: `*` allows all origins and cannot be combined with others"
    );
    let url = Url::parse(origin).ok();
    let url = url.filter(|url| matches!(url.scheme(), "http" | "https") && !origin.contains('*'));
    let Some(url) = url else {
        bail!("{SETTING}: `{origin}` is not an origin, such as https://console.example.org");
    };
    let sent = url.origin().ascii_serialization();
    ensure!(
        sent == origin,
        "{SETTING}: browsers do not send `{origin}`; did you mean `{sent}`?"
    );
    Ok(origin.parse()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(origins: &[&str]) -> anyhow::Result<Option<CorsLayer>> {
        layer(&origins.iter().map(ToString::to_string).collect::<Vec<_>>())
    }

    #[test]
    fn cors_is_off_unless_configured() {
        assert!(list(&[]).expect("valid").is_none());
        for origins in [
            &["*"][..],
            &["https://console.example.org", "http://localhost:5173"],
            &["https://xn--bcher-kva.example", "http://[::1]:3000"],
        ] {
            assert!(list(origins).expect("valid").is_some(), "{origins:?}");
        }
    }

    #[test]
    fn invalid_origin_is_refused_by_name() {
        for origin in [
            "https://console.example.org/",
            "https://console.example.org/app",
            "https://Console.example.org",
            "https://console.example.org:443",
            "https://bücher.example",
            "https://me@console.example.org",
            "https://*.example.org",
            "console.example.org",
            "localhost:5173",
            "file:///srv/console",
            "null",
            "*",
        ] {
            let error = list(&["https://good.example.org", origin]).err();
            let error = error.expect(origin).to_string();
            assert!(error.contains("API_CORS_ORIGINS"), "{error}");
            assert!(error.contains(origin), "{error}");
        }
    }
}
