//! DeepSeek's thinking mode, for models named `deepseek*`: reasoning is plain text, and a request
//! with tools must return it with every step of the assistant.

use axum::Json;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};

pub const THOUGHT: &str = "The mock is thinking.";

pub fn thinks(model: &Value) -> bool {
    model.as_str().is_some_and(|it| it.starts_with("deepseek"))
}

/// The reasoning item of the Responses API.
pub fn item(id: &str) -> Value {
    let content = json!([{"type": "reasoning_text", "text": THOUGHT}]);
    json!({"type": "reasoning", "id": id, "summary": [], "content": content})
}

pub fn refusal(path: &str, request: &Value) -> Option<Response> {
    request["tools"]
        .get(0)
        .filter(|_| thinks(&request["model"]))?;
    let field = match path {
        "/v1/chat/completions" => {
            let lacks = |it: &Value| it["role"] == "assistant" && it["reasoning_content"].is_null();
            let mut messages = request["messages"].as_array()?.iter();
            messages.any(lacks).then_some("reasoning_content")?
        }
        "/v1/responses" => lacks_item(request["input"].as_array()?).then_some("reasoning_text")?,
        _ => return None,
    };
    let message = format!("The `{field}` in the thinking mode must be passed back to the API.");
    let error = json!({"error": {"type": "invalid_request_error", "message": message}});
    Some((StatusCode::BAD_REQUEST, Json(error)).into_response())
}

/// Whether a step, which follows a user's message or a tool's result, begins without reasoning.
fn lacks_item(items: &[Value]) -> bool {
    let is_assistant = |it: &Value| it["role"] == "assistant" || it["type"] == "function_call";
    items.windows(2).any(|pair| {
        let has_reasoning = pair[0]["content"][0]["type"] == "reasoning_text";
        is_assistant(&pair[1]) && !is_assistant(&pair[0]) && !has_reasoning
    })
}
