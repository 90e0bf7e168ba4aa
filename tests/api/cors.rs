//! Which pages of other origins may call the API from a browser.

use anyhow::Result;
use reqwest::Method;

use crate::support::Database;
use crate::support::api::Api;
use crate::support::http::{Answer, send};

/// What supabase-js sends.
const HEADERS: &str = "apikey,authorization,content-type,x-client-info,x-supabase-api-version";

/// What a browser asks before a page of this origin may log somebody in.
async fn preflight(api: &Api, origin: &str) -> Result<Answer> {
    let request = api.anonymous.request(Method::OPTIONS, "/auth/v1/token");
    let request = request
        .header("origin", origin)
        .header("access-control-request-method", "POST")
        .header("access-control-request-headers", HEADERS);
    send(request).await
}

#[tokio::test]
async fn pages_on_the_list_may_send_what_supabase_js_sends_and_others_nothing() -> Result<()> {
    const CONSOLE: &str = "https://console.example.org";
    let db = Database::create().await?;
    for (origins, of_console, of_others) in [(CONSOLE, CONSOLE, ""), ("*", "*", "*"), ("", "", "")]
    {
        let settings = [("API_CORS_ORIGINS", origins)];
        let api = Api::start_with(&db.authenticator_url(), &settings).await?;
        for (origin, allowed) in [
            (CONSOLE, of_console),
            ("https://evil.example.org", of_others),
        ] {
            let answer = preflight(&api, origin).await?;
            assert_eq!(answer.header("access-control-allow-origin"), allowed);
            // Nothing that a browser keeps is sent along, whoever asks.
            assert_eq!(answer.header("access-control-allow-credentials"), "");
            if !allowed.is_empty() {
                let headers = answer.header("access-control-allow-headers");
                let is_allowed = |it: &str| headers.split(',').any(|name| name.trim() == it);
                assert!(HEADERS.split(',').all(is_allowed), "{headers}");
            }
        }
        // A refusal can be read, too.
        let request = api.anonymous.request(Method::GET, "/api/me");
        let refused = send(request.header("origin", CONSOLE)).await?;
        assert_eq!(refused.status, 401);
        assert_eq!(refused.header("access-control-allow-origin"), of_console);
        let exposed = refused.header("access-control-expose-headers");
        assert_eq!(
            exposed.contains("x-supabase-api-version"),
            !of_console.is_empty()
        );
    }
    Ok(())
}
