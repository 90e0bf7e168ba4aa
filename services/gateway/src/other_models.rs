//! Models that a provider calls within a request to another: advisors and server-side fallbacks.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::error::GatewayError;
use crate::request::{self, ModelRequest};
use crate::usage::items;
use crate::wire;

const MOST_MODELS: usize = 16;

/// The provider's names of the other models that a request asks for.
pub fn named_in(request: &ModelRequest) -> Result<BTreeSet<String>, GatewayError> {
    let mut names: Vec<Value> = request.tools().into_iter().map(|it| it.model).collect();
    // `models` is OpenRouter's list. Anthropic's `fallbacks` can also be "default".
    for list in ["fallbacks", "models"].map(|it| request.value(it)) {
        names.extend(items(&list).map(|it| it.get("model").unwrap_or(it).clone()));
        names.push(list);
    }
    // A conversation can add tools as it goes.
    if request.contains("\"advisor_2") || request.contains("\"additional_tools\"") {
        for message in request.messages() {
            add_tools(&wire::parse(message.get()), &mut names);
        }
    }
    let names: BTreeSet<&str> = names.iter().filter_map(Value::as_str).collect();
    if names.len() > MOST_MODELS || !names.iter().all(|it| request::is_model_name(it)) {
        return Err(GatewayError::invalid_request(format!(
            "Tools and fallbacks can name up to {MOST_MODELS} models, each with a valid name."
        )));
    }
    Ok(names.into_iter().map(str::to_owned).collect())
}

fn add_tools(part: &Value, names: &mut Vec<Value>) {
    match (part, part["type"].as_str().unwrap_or_default()) {
        (Value::Array(parts), _) => parts.iter().for_each(|it| add_tools(it, names)),
        (_, kind) if kind.starts_with("advisor_2") || kind == "image_generation" => {
            names.push(part["model"].clone());
        }
        // The input of a tool call is the model's own JSON.
        (Value::Object(members), kind) if kind != "tool_use" => {
            members.values().for_each(|it| add_tools(it, names));
        }
        _ => (),
    }
}
