//! Anthropic's option to drop thinking blocks that were signed over another system prompt, other
//! tools or other messages. A response that is replayed for a changed request has such blocks.

use axum::http::{HeaderMap, HeaderValue};
use serde_json::{Value, json};

use crate::endpoint::Endpoint;
use crate::request::ModelRequest;

/// How Anthropic refuses such a block.
pub const REFUSAL: &str = "bound to a different conversation";

const BETA_HEADER: &str = "anthropic-beta";
const BETA: &str = "thinking-binding-controls-2026-08-01";

/// The request's `thinking` with the option. `None` if that would override the client's choice.
pub fn with_option(request: &ModelRequest) -> Option<Value> {
    if request.route != Endpoint::Messages {
        return None;
    }
    let mut thinking = match request.value("thinking") {
        Value::Null => json!({"type": "adaptive"}),
        own @ Value::Object(_) => own,
        _ => return None,
    };
    if !thinking["block_binding"].is_null() || thinking["type"] == "disabled" {
        return None;
    }
    thinking["block_binding"] = json!({"prefix_mismatch_behavior": "drop_block"});
    Some(thinking)
}

/// Appends the option's beta to those of the client.
pub fn add_beta(headers: &mut HeaderMap) {
    let lists = headers.get_all(BETA_HEADER).into_iter();
    let names = lists.flat_map(|it| it.to_str().unwrap_or_default().split(','));
    let others = names
        .map(str::trim)
        .filter(|it| !it.is_empty() && *it != BETA);
    let names: Vec<&str> = others.chain([BETA]).collect();
    if let Ok(value) = HeaderValue::try_from(names.join(",")) {
        headers.insert(BETA_HEADER, value);
    }
}
