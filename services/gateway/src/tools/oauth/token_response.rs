//! Brings a response with tokens into the form of RFC 6749, which is all that `rmcp` reads.

use axum::http::{HeaderValue, Response, StatusCode, header};
use serde_json::{Map, Value};

/// Leaves a response without an access token as it is.
pub fn normalize(response: &mut Response<Vec<u8>>) {
    let tokens = members(response.body()).filter(|_| response.status().is_success());
    let Some(mut tokens) = tokens else {
        return;
    };
    tokens.retain(|_, value| !value.is_null() && *value != "");
    // Slack nests a user's token.
    if !tokens.contains_key("access_token")
        && let Some(Value::Object(user)) = tokens.remove("authed_user")
    {
        tokens.extend(user);
    }
    if !tokens.get("access_token").is_some_and(Value::is_string) {
        return;
    }
    tokens.entry("token_type").or_insert("Bearer".into());
    if let Some(seconds) = tokens.remove("expires_in").as_ref().and_then(seconds) {
        tokens.insert("expires_in".to_owned(), seconds.into());
    }
    if let Some(Value::Array(scopes)) = tokens.get("scope") {
        let scopes = Vec::from_iter(scopes.iter().filter_map(Value::as_str)).join(" ");
        tokens.insert("scope".to_owned(), scopes.into());
    }
    *response.status_mut() = StatusCode::OK;
    *response.body_mut() = Value::Object(tokens).to_string().into();
    let json = HeaderValue::from_static("application/json");
    response.headers_mut().insert(header::CONTENT_TYPE, json);
}

/// Reads JSON, or else a form.
fn members(body: &[u8]) -> Option<Map<String, Value>> {
    let body = body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body);
    serde_json::from_slice(body).ok().or_else(|| {
        let pairs: Vec<(String, String)> = serde_urlencoded::from_bytes(body).ok()?;
        Some(pairs.into_iter().map(|it| (it.0, it.1.into())).collect())
    })
}

/// A negative lifetime stands for none.
fn seconds(value: &Value) -> Option<u64> {
    let number = value
        .as_f64()
        .or_else(|| value.as_str()?.trim().parse().ok());
    number.filter(|it| *it >= 0.0).map(|it| it as u64)
}

#[cfg(test)]
mod tests {
    use rmcp::transport::auth::OAuthTokenResponse;
    use serde_json::json;

    use super::*;

    #[test]
    fn nonstandard_responses_of_real_servers_are_accepted() -> anyhow::Result<()> {
        let lasting = json!({"access_token": "a", "token_type": "bearer"});
        let full = json!({
            "access_token": "a", "token_type": "bearer", "expires_in": 3599, "scope": "b c",
        });
        for (body, expected) in [
            (
                r#"{"access_token": "a", "expires_in": "3599", "scope": "b c"}"#,
                &full,
            ),
            (
                r#"{"access_token": "a", "expires_in": 3599.9, "scope": ["b", "c"]}"#,
                &full,
            ),
            (
                "access_token=a&expires_in=3599&scope=b+c&token_type=bearer",
                &full,
            ),
            (
                r#"{"access_token": "a", "expires_in": -1, "refresh_token": ""}"#,
                &lasting,
            ),
            (
                "\u{feff}{\"access_token\": \"a\", \"token_type\": null}",
                &lasting,
            ),
            (r#"{"authed_user": {"access_token": "a"}}"#, &lasting),
        ] {
            let mut response = Response::builder().status(201).body(body.into())?;
            normalize(&mut response);
            assert_eq!(response.status(), 200, "{body}");
            let read: OAuthTokenResponse = serde_json::from_slice(response.body())?;
            assert_eq!(json!(read), *expected, "{body}");
        }
        for (status, body) in [
            (200, r#"{"error": "x"}"#),
            (400, r#"{"access_token": "a"}"#),
        ] {
            let mut response = Response::builder().status(status).body(body.into())?;
            normalize(&mut response);
            assert_eq!(response.status(), status);
            assert_eq!(response.body(), body.as_bytes());
        }
        Ok(())
    }
}
