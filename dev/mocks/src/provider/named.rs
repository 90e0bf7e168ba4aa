//! Input that a request only names. An id or URL that ends in `mock-tokens-N` stands for N tokens.

use axum::Json;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};

/// Members of a call that the routes for counting do not take.
const NOT_COUNTED: [&str; 6] = [
    "stream",
    "store",
    "metadata",
    "temperature",
    "max_tokens",
    "max_output_tokens",
];

/// The tokens of all that a request names.
pub fn tokens(part: &Value) -> u64 {
    match part {
        Value::String(text) => text
            .split_once("mock-tokens-")
            .and_then(|(_, count)| count.parse::<u32>().ok())
            .map_or(0, u64::from),
        Value::Array(parts) => parts.iter().map(tokens).sum(),
        Value::Object(members) => members.values().map(tokens).sum(),
        _ => 0,
    }
}

/// The response of OpenAI's or Anthropic's route for counting. Anthropic's reads no stored files
/// and no URLs.
pub fn count(request: &Value, input_tokens: u64) -> Response {
    let extra = NOT_COUNTED.iter().find(|it| request.get(it).is_some());
    let message = match extra.filter(|_| tokens(request) > 0) {
        Some(name) => format!("{name}: Extra inputs are not permitted"),
        None if request["messages"].to_string().contains("\"file_id\"") => {
            "File sources are not supported in the token counting endpoint.".to_owned()
        }
        None if has_url_source(&request["messages"]) => {
            "URL sources are not supported in the token counting endpoint.".to_owned()
        }
        None => return Json(json!({"input_tokens": input_tokens})).into_response(),
    };
    let error = json!({"error": {"type": "invalid_request_error", "message": message}});
    (StatusCode::BAD_REQUEST, Json(error)).into_response()
}

fn has_url_source(parts: &Value) -> bool {
    let mut parts = parts.as_array().into_iter().flatten();
    parts.any(|it| it["source"]["type"] == "url" || has_url_source(&it["content"]))
}
