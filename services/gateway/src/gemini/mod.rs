//! Gemini's own API, where it differs from the others: the model and the streaming are in the
//! path, the output cap is nested, and each member has two spellings.

pub mod usage;

use std::time::Duration;

use serde_json::Value;
use serde_json::value::RawValue;

use crate::endpoint::Endpoint;
use crate::error::GatewayError;
use crate::request::{self, ModelRequest};
use crate::usage::items;

/// The spellings of the member that holds the output cap, and of the cap.
pub const CONFIG: [&str; 2] = ["generationConfig", "generation_config"];
const CAP: [&str; 2] = ["maxOutputTokens", "max_output_tokens"];

/// The most tokens that one request to Gemini 4 yields. A longer reply takes several requests.
const LONGEST_PART: u32 = 65_536;

/// For each method after the colon in a path: its name, its endpoint, and whether it is streamed.
const METHODS: [(&str, Endpoint, bool); 5] = [
    ("generateContent", Endpoint::GenerateContent, false),
    ("streamGenerateContent", Endpoint::GenerateContent, true),
    ("countTokens", Endpoint::CountContent, false),
    ("embedContent", Endpoint::EmbedContent, false),
    ("batchEmbedContents", Endpoint::BatchEmbedContents, false),
];

/// The model and method in a path such as `models/NAME:generateContent`.
pub struct Target {
    pub model: String,
    pub route: Endpoint,
    pub streamed: bool,
}

impl Target {
    /// Parses the part of a path after `models/`.
    pub fn parse(text: &str) -> Option<Self> {
        let (model, method) = text.rsplit_once(':')?;
        let (_, route, streamed) = METHODS.into_iter().find(|it| it.0 == method)?;
        Some(Self {
            model: model.to_owned(),
            route,
            streamed,
        })
    }

    /// Requires `alt=sse` for a stream. Without it, Gemini streams one JSON array, which none of
    /// Google's clients asks for.
    pub fn check_query(&self, query: Option<&str>) -> Result<(), GatewayError> {
        let is_sse = query.is_some_and(|it| it.split('&').any(|pair| pair == "alt=sse"));
        match self.streamed && !is_sse {
            true => Err(GatewayError::invalid_request(
                "streamGenerateContent is served only as server-sent events. Add ?alt=sse.",
            )),
            false => Ok(()),
        }
    }
}

/// The provider's path for a request, after its base URL.
pub fn path(request: &ModelRequest, upstream: &str) -> String {
    let wanted = (request.route, request.streamed);
    let method = METHODS.iter().find(|it| (it.1, it.2) == wanted);
    let method = method.map_or("", |it| it.0);
    format!("/{}:{method}", resource(upstream))
}

fn resource(upstream: &str) -> String {
    match upstream.split_once('/') {
        Some(("models" | "tunedModels", _)) => upstream.to_owned(),
        _ => format!("models/{upstream}"),
    }
}

/// The member with this name in camel case, or else in snake case.
pub fn field<'a>(object: &'a Value, name: &str) -> &'a Value {
    object.get(name).unwrap_or_else(|| {
        let mut snake = String::with_capacity(name.len() + 4);
        for letter in name.chars() {
            if letter.is_ascii_uppercase() {
                snake.push('_');
            }
            snake.push(letter.to_ascii_lowercase());
        }
        &object[snake]
    })
}

/// A number, which Gemini also reads from a string.
pub fn number(value: &Value) -> Option<f64> {
    value.as_f64().or_else(|| value.as_str()?.parse().ok())
}

/// The cap to send for one that the database has admitted. Gemini 4 counts its cap over all requests
/// of a reply, so the client's stays if the hold covers a whole request.
pub fn sent_cap(request: &ModelRequest, upstream: &str, admitted: Option<u32>) -> Option<u32> {
    let is_covered = admitted == Some(LONGEST_PART) && upstream.contains("gemini-4");
    match is_covered && request.route.is_gemini() {
        true => admitted.max(request.cap),
        false => admitted,
    }
}

/// The methods that the gateway serves for a model, as Google's list of models names them.
pub fn methods(upstream: &str) -> [&'static str; 2] {
    match upstream.contains("embedding") {
        true => ["embedContent", "countTokens"],
        false => ["generateContent", "countTokens"],
    }
}

/// The body for the provider. `cap` replaces the client's. Schemas stay byte for byte, since Gemini
/// generates properties in their order.
pub fn body(request: &ModelRequest, upstream: &str, cap: Option<u32>) -> Vec<u8> {
    let model = Value::from(resource(upstream)).to_string();
    let renamed = |json: &str| request::edited(json, &[("model", &model)], &[]);
    let (mut changed, mut dropped) = (Vec::new(), vec!["model"]);
    if let Some(cap) = cap {
        let own = CONFIG.into_iter().find(|it| request.has(it));
        let config = own.and_then(|it| request.raw(it)).unwrap_or("{}");
        changed.push((CONFIG[0], request::edited(config, &[(CAP[0], cap)], &CAP)));
        dropped.push(CONFIG[1]);
    }
    for name in ["generateContentRequest", "generate_content_request"] {
        changed.extend(request.raw(name).map(|it| (name, renamed(it))));
    }
    if let Some(Ok(list)) = request.raw("requests").map(serde_json::from_str) {
        let list: Vec<&RawValue> = list;
        let list: Vec<String> = list.iter().map(|it| renamed(it.get())).collect();
        changed.push(("requests", format!("[{}]", list.join(","))));
    }
    request.edited(&changed, &dropped)
}

/// Removes the ids of function calls and their results. Most models give none, and clients then
/// invent new ones in each attempt.
pub fn remove_call_ids(contents: &mut Value) {
    let contents = contents.as_array_mut().into_iter().flatten();
    let parts = contents.filter_map(|it| it.get_mut("parts")?.as_array_mut());
    for part in parts.flatten().filter_map(Value::as_object_mut) {
        for (name, member) in part {
            if let Some(call) = member.as_object_mut()
                && name.starts_with("function")
            {
                call.remove("id");
            }
        }
    }
}

/// The wait that an error asks for. Gemini sends no Retry-After.
pub fn retry_delay(error: &Value) -> Option<Duration> {
    let delay = details(error).find_map(|it| it["retryDelay"].as_str())?;
    Duration::try_from_secs_f64(delay.strip_suffix('s')?.parse().ok()?).ok()
}

/// Whether an error is about the key. Gemini reports that with status 400.
pub fn rejects_key(error: &Value) -> bool {
    details(error).any(|it| it["reason"] == "API_KEY_INVALID")
}

fn details(error: &Value) -> impl Iterator<Item = &Value> {
    items(&error["error"]["details"])
}
