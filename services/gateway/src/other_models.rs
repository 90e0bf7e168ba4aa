//! Models that a provider calls within a request to another: advisors and server-side fallbacks.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::error::GatewayError;
use crate::request::{self, ModelRequest};
use crate::usage::items;
use crate::walk::Place;

const MOST_MODELS: usize = 16;

/// The provider's names of the other models that a request asks for.
pub fn named_in(request: &ModelRequest) -> Result<BTreeSet<String>, GatewayError> {
    let mut names: Vec<Value> = request
        .find(Place::ToolModel)
        .map(|it| it.value())
        .collect();
    // `models` is OpenRouter's list. Anthropic's `fallbacks` can also be "default".
    for list in ["fallbacks", "models"].map(|it| request.value(it)) {
        names.extend(items(&list).map(|it| it.get("model").unwrap_or(it).clone()));
        names.push(list);
    }
    let names: BTreeSet<&str> = names.iter().filter_map(Value::as_str).collect();
    if names.len() > MOST_MODELS || !names.iter().all(|it| request::is_model_name(it)) {
        return Err(GatewayError::invalid_request(format!(
            "Tools and fallbacks can name up to {MOST_MODELS} models, each with a valid name."
        )));
    }
    Ok(names.into_iter().map(str::to_owned).collect())
}
