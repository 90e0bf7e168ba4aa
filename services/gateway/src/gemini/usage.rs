//! Gemini's usage in the ledger's units.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::request::ModelRequest;
use crate::usage::{INPUT, OUTPUT, Usage, count, items};

const SEARCH: &str = "googlesearch";
const MAPS: &str = "googlemaps";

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
    add_grounding(&mut usage, request, response);
    Some(usage)
}

/// The names of a request's built-in tools, in lower case and without underscores.
fn built_in_tools(request: &ModelRequest) -> Vec<String> {
    let tools = request.value("tools");
    let kinds = items(&tools).filter_map(Value::as_object).flatten();
    let kinds = kinds.filter(|(_, tool)| !tool.is_null());
    let kinds = kinds.map(|(name, _)| name.replace('_', "").to_lowercase());
    kinds.filter(|it| it != "functiondeclarations").collect()
}

/// Whether Google Search and Maps are the only built-in tools. Their results are free. With other
/// tools, the usage does not say which one added the tokens.
fn only_searches(request: &ModelRequest) -> bool {
    let tools = built_in_tools(request);
    !tools.is_empty() && tools.iter().all(|it| it.starts_with(SEARCH) || it == MAPS)
}

pub fn offers_maps(request: &ModelRequest) -> bool {
    request.route.is_gemini()
        && (request.contains("googleMaps") || request.contains("google_maps"))
        && built_in_tools(request).iter().any(|it| it == MAPS)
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
fn add_grounding(usage: &mut Usage, request: &ModelRequest, response: &Value) {
    let candidates = || items(&response["candidates"]);
    let of_all =
        |list: &'static str| candidates().flat_map(move |it| items(&it["groundingMetadata"][list]));
    let cites = |kind: &str| of_all("groundingChunks").any(|it| it[kind].is_object());
    let parts = candidates().flat_map(|it| items(&it["content"]["parts"]));
    let calls = parts.filter(|it| it["toolCall"]["toolType"] == "GOOGLE_MAPS");
    let mut maps = distinct(calls.flat_map(|it| items(&it["toolCall"]["args"]["queries"])));
    // Vertex AI lists the queries of Maps as retrievals, and the Gemini API as web searches.
    if maps.is_empty() && cites("maps") && !cites("retrievedContext") {
        maps = distinct(of_all("retrievalQueries"));
    }
    let mut web = &distinct(of_all("webSearchQueries")) - &maps;
    let offers_search = || {
        built_in_tools(request)
            .iter()
            .any(|it| it.starts_with(SEARCH))
    };
    let is_only_maps =
        (cites("maps") && !cites("web")) || (offers_maps(request) && !offers_search());
    if maps.is_empty() && is_only_maps {
        maps = std::mem::take(&mut web);
    }
    web.extend(distinct(of_all("imageSearchQueries")));
    let model = response["modelVersion"].as_str().unwrap_or_default();
    let most = match model.contains("gemini-1.") || model.contains("gemini-2.") {
        true => 1,
        false => usize::MAX,
    };
    usage.add("web_search", web.len().min(most) as u64);
    usage.add(
        "maps_search",
        maps.len().clamp(cites("maps").into(), most) as u64,
    );
}

fn distinct<'a>(queries: impl Iterator<Item = &'a Value>) -> BTreeSet<&'a str> {
    queries
        .filter_map(Value::as_str)
        .filter(|it| !it.is_empty())
        .collect()
}

/// The service tier of a response. Vertex AI reports it as a type of traffic.
pub fn tier(response: &Value) -> Value {
    let reported = &response["usageMetadata"];
    match reported["trafficType"].as_str() {
        Some(kind) => kind.trim_start_matches("ON_DEMAND_").into(),
        None => reported["serviceTier"].clone(),
    }
}
