//! The errors of GitHub's GraphQL API, which come with the status 200.

use hyper::{HeaderMap, StatusCode};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::limit;
use crate::refusal::{Kind, Refusal};

/// Fails unless the response has the result of this mutation.
pub fn outcome(response: &Value, mutation: &str) -> Result<(), Refusal> {
    let error = &response["errors"][0];
    match error.is_null() && response["data"][mutation].is_object() {
        true => Ok(()),
        false => Err(refusal(error)),
    }
}

/// The rate limit that a successful response reports. A secondary one has no type, and can lack
/// `errors`.
pub fn limit(headers: &HeaderMap, body: &[u8]) -> Option<Refusal> {
    #[derive(Deserialize)]
    struct Problems {
        #[serde(default)]
        errors: Vec<Value>,
        message: Option<String>,
    }
    let Problems { errors, message } = serde_json::from_slice(body).ok()?;
    let mut all = errors
        .into_iter()
        .chain(message.map(|it| json!({"message": it})));
    let error = all.find(|it| {
        matches!(it["type"].as_str(), Some("RATE_LIMIT" | "RATE_LIMITED"))
            || limit::is_throttled(it["message"].as_str().unwrap_or_default())
    })?;
    Some(Refusal {
        kind: Kind::Limited(limit::delay(headers)),
        ..refusal(&error)
    })
}

pub fn refusal(error: &Value) -> Refusal {
    let kind = match error["type"].as_str() {
        Some("FORBIDDEN" | "INSUFFICIENT_SCOPES") => Kind::Permanent(StatusCode::FORBIDDEN),
        Some("NOT_FOUND") => Kind::Permanent(StatusCode::NOT_FOUND),
        Some("UNPROCESSABLE") => Kind::Permanent(StatusCode::UNPROCESSABLE_ENTITY),
        _ => Kind::Failed,
    };
    let message = error["message"]
        .as_str()
        .unwrap_or("the response has no result");
    let words = format!("GitHub: {message}");
    Refusal { words, kind }
}
