//! The errors of GitHub's GraphQL API, which come with the status 200.

use hyper::StatusCode;
use serde_json::Value;

use crate::refusal::{Kind, Refusal};

/// Fails unless the response has the result of this mutation.
pub fn outcome(response: &Value, mutation: &str) -> Result<(), Refusal> {
    let error = &response["errors"][0];
    match error.is_null() && response["data"][mutation].is_object() {
        true => Ok(()),
        false => Err(refusal(error)),
    }
}

pub fn refusal(error: &Value) -> Refusal {
    let kind = match error["type"].as_str() {
        Some("FORBIDDEN" | "INSUFFICIENT_SCOPES") => Kind::Permanent(StatusCode::FORBIDDEN),
        Some("NOT_FOUND") => Kind::Permanent(StatusCode::NOT_FOUND),
        Some("UNPROCESSABLE") => Kind::Permanent(StatusCode::UNPROCESSABLE_ENTITY),
        Some("RATE_LIMIT" | "RATE_LIMITED") => Kind::Limited(None),
        _ => Kind::Failed,
    };
    let message = error["message"]
        .as_str()
        .unwrap_or("the response has no result");
    let words = format!("GitHub: {message}");
    Refusal { words, kind }
}
