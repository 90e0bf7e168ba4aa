//! Makes PostgREST's responses agree with the API: its addresses, and its errors.

use axum::body::Body;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde_json::{Map, Value, json};

use super::only;
use crate::data::error::from_texts;

/// PostgREST allows every origin by default; `API_CORS_ORIGINS` decides instead.
const RESPONSE_HEADERS: &[&str] = &[
    "allow",
    "content-profile",
    "content-range",
    "content-type",
    "location",
    "preference-applied",
    "retry-after",
    "www-authenticate",
];

const SIGN_IN: &str = "sign in first: /rest/v1 needs an access token. Agent keys and service keys \
    work only with /api";

/// What the response depends on.
pub struct Asked {
    /// The path at which clients reach PostgREST.
    pub prefix: String,
    /// The root has the OpenAPI document.
    pub is_root: bool,
    pub has_token: bool,
}

/// Whether a request has a JWT. Until they sign in, Supabase clients send their publishable key.
pub fn has_token(headers: &HeaderMap) -> bool {
    let value = headers.get(header::AUTHORIZATION);
    value.is_some_and(|it| it.as_bytes().split(|byte| *byte == b'.').count() == 3)
}

/// Returns the response for the client. Rows are streamed.
pub async fn pass_on(response: reqwest::Response, asked: &Asked) -> reqwest::Result<Response> {
    let mut status = response.status();
    let mut headers = only(RESPONSE_HEADERS, response.headers());
    if let Some(location) = headers.get_mut(header::LOCATION)
        && let Some(path) = location.to_str().ok().filter(|it| it.starts_with('/'))
        && let Ok(prefixed) = format!("{}{path}", asked.prefix).parse()
    {
        *location = prefixed;
    }
    let is_error = status.is_client_error() || status.is_server_error();
    if !is_error && !asked.is_root {
        return Ok((status, headers, Body::new(reqwest::Body::from(response))).into_response());
    }
    let bytes = response.bytes().await?;
    let Ok(mut document) = serde_json::from_slice::<Map<String, Value>>(&bytes) else {
        return Ok((status, headers, Body::from(bytes)).into_response());
    };
    if is_error {
        status = explain(status, &mut document, asked);
    } else {
        // Without these, clients use the host and the scheme that have served the document.
        document.retain(|name, _| !matches!(name.as_str(), "host" | "schemes"));
        document.insert("basePath".to_owned(), asked.prefix.as_str().into());
    }
    Ok((
        status,
        headers,
        Body::from(Value::from(document).to_string()),
    )
        .into_response())
}

/// Replaces a message that does not help a client, and returns the status. `code` stays.
fn explain(status: StatusCode, error: &mut Map<String, Value>, asked: &Asked) -> StatusCode {
    if status == StatusCode::UNAUTHORIZED && !asked.has_token {
        error.insert("message".to_owned(), SIGN_IN.into());
        return status;
    }
    let text = |name: &str| error.get(name).and_then(Value::as_str);
    let (Some(code), Some(message)) = (text("code"), text("message")) else {
        return status;
    };
    let ours = from_texts(code, message, text("details"));
    // Postgres' own sentence about a new row that a constraint or a policy has refused.
    let is_about_schema = message.contains(" violates ")
        && !message.starts_with("update or delete")
        && !text("details").is_some_and(|it| it.starts_with('{'));
    if is_about_schema && ours.status().is_client_error() {
        let details = ours.field().map(|it| json!({"field": it}).to_string());
        error.insert("message".to_owned(), ours.detail().into());
        error.insert("details".to_owned(), details.into());
    }
    // PostgREST takes the classes of these refusals for failures of the server.
    if status.is_server_error() && ours.status().is_client_error() {
        return ours.status();
    }
    status
}

#[cfg(test)]
mod tests {
    use super::*;

    fn explained(status: u16, has_token: bool, error: Value) -> (u16, Value) {
        let asked = Asked {
            prefix: "/rest/v1".to_owned(),
            is_root: false,
            has_token,
        };
        let mut error = error.as_object().expect("an object").clone();
        let status = StatusCode::from_u16(status).expect("a status");
        (explain(status, &mut error, &asked).as_u16(), error.into())
    }

    #[test]
    fn a_refusal_has_the_apis_status_and_a_failure_keeps_its_own() {
        let field = Some(r#"{"field": "task_id"}"#);
        for (code, details, given, expected) in [
            ("P0002", field, 500, 404),
            ("55P03", field, 500, 409),
            ("55000", field, 500, 409),
            ("53400", None, 500, 402),
            ("55P03", None, 500, 500),
            ("57014", None, 500, 500),
            ("XX000", None, 500, 500),
            ("PGRST000", None, 503, 503),
            ("42703", None, 400, 400),
            ("22P02", None, 400, 400),
        ] {
            let error = json!({"code": code, "message": "text", "details": details, "hint": null});
            assert_eq!(explained(given, true, error.clone()), (expected, error));
        }
    }

    #[test]
    fn a_duplicate_gets_a_sentence_and_a_refused_deletion_keeps_its_own() {
        let message =
            r#"duplicate key value violates unique constraint "service_registry_name_key""#;
        let error = json!({"code": "23505", "message": message, "details": "Key exists."});
        let (_, error) = explained(409, true, error);
        assert!(error["message"].to_string().contains("already used"));
        assert_eq!(error["details"], Value::Null);
        let message = r#"update or delete on table "a" violates foreign key constraint "b_a_fkey""#;
        let error = json!({"code": "23503", "message": message});
        assert_eq!(explained(409, true, error.clone()), (409, error));
    }

    #[test]
    fn only_a_client_without_a_token_is_told_to_sign_in() {
        let error = json!({"code": "PGRST301", "message": "Expected 3 parts in JWT; got 1"});
        assert_eq!(explained(401, false, error).1["message"], SIGN_IN);
        let error = json!({"code": "PGRST303", "message": "JWT expired"});
        assert_eq!(explained(401, true, error.clone()), (401, error));
    }
}
