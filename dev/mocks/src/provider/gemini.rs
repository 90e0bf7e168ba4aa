//! The mock's Gemini routes. It reads a request as one to Messages, so that the same scripts work.
//! Like Gemini 3 it signs each function call, and refuses a turn whose calls are unsigned.

use axum::Json;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use devart_common::random;
use serde_json::{Value, json};

use super::reply::{Format, Reply};
use super::script::Script;
use super::{Received, Shared, count, named};
use crate::server::lock;

/// The start of a signature. Its bytes differ between the two alphabets of base64.
const SIGNED: &str = "+/+/bW9jayBzaWduYXR1cmUg";

pub fn respond(log: &Shared, received: Received) -> Response {
    let request: Value = serde_json::from_slice(&received.body).unwrap_or_default();
    let input_tokens = received.body.len().div_ceil(4) as u64 + named::tokens(&request);
    let path = received.uri.path().to_owned();
    let target = path
        .split_once("/models/")
        .and_then(|it| it.1.rsplit_once(':'));
    let (model, method) = target.unwrap_or_default();
    let is_sse = received.uri.query() == Some("alt=sse");
    lock(log).latest = Some(received);
    let messages = as_messages(&request, model);
    let script = Script::of(&messages);
    if let Some(problem) = problem(&request, model) {
        lock(log).refusals += 1;
        return error(StatusCode::BAD_REQUEST, &problem);
    } else if let Some(status) = script.status {
        return error(status, "The mock provider was asked to fail.");
    }
    let kind = if is_sse {
        "text/event-stream"
    } else {
        "application/json"
    };
    let scripted = lock(log).next_body.take();
    let (usage, vector) = (
        json!({"promptTokenCount": input_tokens}),
        json!({"values": [0.5, 0.5]}),
    );
    let body = match method {
        _ if scripted.is_some() => scripted.unwrap_or_default(),
        "countTokens" => json!({"totalTokens": input_tokens}).to_string(),
        "embedContent" => {
            count(log, 1, input_tokens, 0);
            json!({"embedding": vector, "usageMetadata": usage}).to_string()
        }
        "batchEmbedContents" => {
            count(log, 1, input_tokens, 0);
            let vectors = vec![vector; list(&request["requests"]).len()];
            json!({"embeddings": vectors, "usageMetadata": usage}).to_string()
        }
        "generateContent" | "streamGenerateContent" => {
            let reply = Reply::to(&messages, Format::Messages, input_tokens, script);
            count(log, 1, input_tokens, reply.output_tokens());
            write(&reply, model, input_tokens, is_sse)
        }
        _ => return error(StatusCode::NOT_FOUND, "The method is not found."),
    };
    ([(header::CONTENT_TYPE, kind)], body).into_response()
}

fn write(reply: &Reply, model: &str, input_tokens: u64, is_streamed: bool) -> String {
    let message = reply.whole();
    let block = &message["content"][message["content"].as_array().map_or(1, Vec::len) - 1];
    let parts: Vec<Value> = match block["text"].as_str() {
        Some(text) if is_streamed => text
            .split_inclusive(' ')
            .map(|it| json!({"text": it}))
            .collect(),
        Some(text) => vec![json!({"text": text})],
        None => vec![json!({
            "functionCall": {"name": block["name"], "args": block["input"]},
            "thoughtSignature": format!("{SIGNED}{}", STANDARD.encode(random::word(36))),
        })],
    };
    let response = |parts: &[Value]| {
        json!({
            "candidates": [{"content": {"role": "model", "parts": parts}, "index": 0}],
            "usageMetadata": {"promptTokenCount": input_tokens, "totalTokenCount": input_tokens},
            "modelVersion": model, "responseId": "mock",
        })
    };
    let mut last = match is_streamed {
        true => response(&[json!({"text": ""})]),
        false => response(&parts),
    };
    let is_capped = message["stop_reason"] == "max_tokens";
    last["candidates"][0]["finishReason"] = json!(if is_capped { "MAX_TOKENS" } else { "STOP" });
    last["usageMetadata"]["candidatesTokenCount"] = reply.output_tokens().into();
    last["usageMetadata"]["totalTokenCount"] = (input_tokens + reply.output_tokens()).into();
    if !is_streamed {
        return format!("{last:#}\n");
    }
    let events = parts.chunks(1).map(response).chain([last]);
    events.map(|it| format!("data: {it}\r\n\r\n")).collect()
}

fn as_messages(request: &Value, model: &str) -> Value {
    let block = |part: &Value| match either(part, "functionResponse", "function_response") {
        Value::Null => json!({"type": "text", "text": part["text"]}),
        result => json!({"type": "tool_result", "content": result["response"].to_string()}),
    };
    let message = |content: &Value| {
        let blocks: Value = list(&content["parts"]).iter().map(block).collect();
        json!({"role": content["role"].as_str().unwrap_or("user"), "content": blocks})
    };
    let tool = |function: &Value| {
        let schema = either(function, "parametersJsonSchema", "parameters_json_schema");
        let schema = function.get("parameters").unwrap_or(schema);
        json!({"name": function["name"], "input_schema": schema})
    };
    let tools = list(&request["tools"]).iter();
    let tools =
        tools.flat_map(|it| list(either(it, "functionDeclarations", "function_declarations")));
    json!({
        "model": model, "max_tokens": request["generationConfig"]["maxOutputTokens"],
        "messages": list(&request["contents"]).iter().map(message).collect::<Value>(),
        "tools": tools.map(tool).collect::<Value>(),
    })
}

/// Why Gemini would refuse the request.
fn problem(request: &Value, model: &str) -> Option<String> {
    let resource = format!("models/{model}");
    let mut named = list(&request["requests"])
        .iter()
        .chain([request])
        .filter_map(|it| it.get("model"));
    if named.any(|it| *it != resource) {
        return Some("The model in the request does not match the one in the URL.".to_owned());
    }
    let unknown = ["stream", "max_tokens", "messages"]
        .into_iter()
        .find(|it| request.get(it).is_some());
    if let Some(name) = unknown {
        return Some(format!(
            "Invalid JSON payload received. Unknown name \"{name}\": Cannot find field."
        ));
    }
    // Only the current turn is checked, which begins with the user's last text.
    let contents = list(&request["contents"]);
    let has_text = |it: &Value| list(&it["parts"]).iter().any(|it| it["text"].is_string());
    let is_prompt = |it: &Value| it["role"] != "model" && has_text(it);
    let turn = &contents[contents.iter().rposition(is_prompt).unwrap_or_default()..];
    let mut parts = turn.iter().flat_map(|it| list(&it["parts"]));
    let is_unsigned = |part: &Value| {
        let signature = either(part, "thoughtSignature", "thought_signature").as_str();
        let signature = signature
            .unwrap_or_default()
            .replace('-', "+")
            .replace('_', "/");
        either(part, "functionCall", "function_call").is_object() && !signature.starts_with(SIGNED)
    };
    let message = "Function call is missing a thought_signature in functionCall parts.";
    parts.any(is_unsigned).then(|| message.to_owned())
}

fn error(status: StatusCode, message: &str) -> Response {
    let error = json!({"error": {"code": status.as_u16(), "message": message}});
    (status, Json(error)).into_response()
}

fn either<'a>(object: &'a Value, name: &str, other: &str) -> &'a Value {
    object.get(name).unwrap_or(&object[other])
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}
