//! Gemini's usage in the ledger's units.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::request::ModelRequest;
use crate::usage::{INPUT, OUTPUT, Usage, count, items};

/// The usage that a response reports, or `None` if it reports no tokens.
pub fn reported(request: &ModelRequest, response: &Value) -> Option<Usage> {
    let (reported, mut usage) = (&response["usageMetadata"], Usage::default());
    let tokens = |name: &str| count(&reported[name]);
    // The prompt includes the cache, but not what built-in tools have added to it.
    let cached = tokens("cachedContentTokenCount").min(tokens("promptTokenCount"));
    usage.add(INPUT, tokens("promptTokenCount") - cached);
    let added = tokens("toolUsePromptTokenCount");
    if added > 0 && !only_searches(request) {
        usage.add(INPUT, added);
    }
    usage.add("cached_input_token", cached);
    usage.add(OUTPUT, tokens("candidatesTokenCount"));
    usage.add(OUTPUT, tokens("thoughtsTokenCount"));
    usage.reasoning_tokens = reported["thoughtsTokenCount"].as_u64();
    if usage.units.is_empty() {
        return None;
    }
    add_media(&mut usage, reported, !request.route.has_output());
    add_grounding(&mut usage, response);
    Some(usage)
}

/// Whether Google Search is the only built-in tool. Its results are free. With other tools, the
/// usage does not say which one added the tokens.
fn only_searches(request: &ModelRequest) -> bool {
    let tools = request.value("tools");
    let kinds = items(&tools).filter_map(Value::as_object).flatten();
    let kinds = kinds.filter(|(_, tool)| !tool.is_null());
    let kinds = kinds.map(|(name, _)| name.replace('_', "").to_lowercase());
    let built_in = Vec::from_iter(kinds.filter(|it| it != "functiondeclarations"));
    !built_in.is_empty() && built_in.iter().all(|it| it.starts_with("googlesearch"))
}

/// Adds the media tokens. They are also counted as input or output, so their price is a surcharge.
fn add_media(usage: &mut Usage, reported: &Value, is_embedding: bool) {
    let tokens = |list: &str, modality: &str| {
        let detail = items(&reported[list]).find(|it| it["modality"] == modality);
        detail.map_or(0, |it| count(&it["tokenCount"]))
    };
    let cached = tokens("cacheTokensDetails", "AUDIO");
    // Embeddings have the second spelling.
    let input = |it| tokens("promptTokensDetails", it).max(tokens("promptTokenDetails", it));
    usage.add("audio_input_token", input("AUDIO").saturating_sub(cached));
    // Other models read images and video at the price of text.
    if is_embedding {
        usage.add("image_input_token", input("IMAGE"));
        usage.add("video_input_token", input("VIDEO"));
    }
    usage.add("audio_cached_token", cached);
    for (unit, modality) in [
        ("audio_output_token", "AUDIO"),
        ("image_output_token", "IMAGE"),
        ("video_output_token", "VIDEO"),
    ] {
        usage.add(unit, tokens("candidatesTokensDetails", modality));
    }
}

/// Adds the searches. Gemini 3 and later bill each query, and earlier models each grounded prompt.
fn add_grounding(usage: &mut Usage, response: &Value) {
    let of_all = |list: &'static str| {
        items(&response["candidates"]).flat_map(move |it| items(&it["groundingMetadata"][list]))
    };
    let queries = of_all("webSearchQueries").chain(of_all("imageSearchQueries"));
    let mut queries: BTreeSet<&str> = queries.filter_map(Value::as_str).collect();
    queries.remove("");
    let model = response["modelVersion"].as_str().unwrap_or_default();
    let most = match model.contains("gemini-1.") || model.contains("gemini-2.") {
        true => 1,
        false => usize::MAX,
    };
    usage.add("web_search", queries.len().min(most) as u64);
    let uses_maps = of_all("groundingChunks").any(|it| it["maps"].is_object());
    usage.add("maps_search", uses_maps.into());
}

/// The service tier of a response. Vertex AI reports it as a type of traffic.
pub fn tier(response: &Value) -> Value {
    let reported = &response["usageMetadata"];
    match reported["trafficType"].as_str() {
        Some(kind) => kind.trim_start_matches("ON_DEMAND_").into(),
        None => reported["serviceTier"].clone(),
    }
}
