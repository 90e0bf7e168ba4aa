//! The rules of recent GPT models. GPT-5.6 and later reason by default, and so refuse function tools
//! on Chat Completions.

use axum::Json;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};

/// Whether the request names such a model and leaves its reasoning on.
pub fn reasons(request: &Value) -> bool {
    let model = request["model"].as_str().unwrap_or_default();
    version(model) >= Some((5, 6))
        && request["reasoning_effort"] != "none"
        && request["reasoning"]["effort"] != "none"
}

pub fn refusal(path: &str, request: &Value) -> Option<Response> {
    let (param, message) = tools_with_reasoning(path, request)
        .or_else(|| invalid_ttl(path, request))
        .or_else(|| invalid_tool_update(request))?;
    let error = json!({
        "message": message, "type": "invalid_request_error", "param": param, "code": null,
    });
    Some((StatusCode::BAD_REQUEST, Json(json!({"error": error}))).into_response())
}

/// A parameter, and what is wrong with it.
type Problem = (&'static str, String);

/// Only Responses has the 12-hour cache.
fn invalid_ttl(path: &str, request: &Value) -> Option<Problem> {
    let ttl = request["prompt_cache_options"]["ttl"].as_str()?;
    let is_valid = ttl == "30m" || ttl == "12h" && path.starts_with("/v1/responses");
    (!is_valid).then(|| {
        (
            "prompt_cache_options.ttl",
            format!("Invalid value: '{ttl}'."),
        )
    })
}

fn invalid_tool_update(request: &Value) -> Option<Problem> {
    let items = request["input"].as_array()?.iter();
    let updates = items.filter(|it| it["type"] == "configuration_update");
    let mut changes = updates.filter_map(|it| it["tools"].as_object());
    changes
        .any(|it| it.contains_key("replace") && it.len() > 1)
        .then(|| ("input", "Use `replace` on its own.".to_owned()))
}

fn tools_with_reasoning(path: &str, request: &Value) -> Option<Problem> {
    let tools = request["tools"].as_array()?;
    let has_functions = tools.iter().any(|it| it["type"] == "function");
    if path != "/v1/chat/completions" || !has_functions || !reasons(request) {
        return None;
    }
    let message = format!(
        "Function tools with reasoning_effort are not supported for {} in /v1/chat/completions. \
         To use function tools, use /v1/responses or set reasoning_effort to 'none'.",
        request["model"].as_str()?
    );
    Some(("reasoning_effort", message))
}

/// `(6, 1)` for `gpt-6.1-terra`.
fn version(model: &str) -> Option<(u8, u8)> {
    let number = model.strip_prefix("gpt-")?.split('-').next()?;
    let (major, minor) = number.split_once('.').unwrap_or((number, "0"));
    // Azure calls GPT-3.5 gpt-35.
    let major = major.parse().ok().filter(|it| *it != 35)?;
    Some((major, minor.parse().ok()?))
}
