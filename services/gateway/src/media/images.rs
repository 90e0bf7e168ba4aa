//! OpenAI's image tool, which is billed as the tokens of an image model.

use serde_json::Value;

use crate::endpoint::Endpoint;
use crate::estimate;
use crate::request::ModelRequest;
use crate::usage::{INPUT, OUTPUT, OtherModel, Usage, count, items};
use crate::walk::Place;

/// The model of a tool that names none.
const DEFAULT_MODEL: &str = "gpt-image-2.6-sunburst";

/// The image model reads a rewritten prompt and the images to edit, not the whole conversation.
const LEAST_HELD_INPUT: u64 = 500;
const MOST_HELD_INPUT: u64 = 8000;

const TOKENS_PER_PARTIAL_IMAGE: u64 = 100;

/// The usage of one image, if the request offers the tool.
pub fn expected(request: &ModelRequest) -> Option<OtherModel> {
    let tool = offered(request).filter(|_| request.value("tool_choice") != "none")?;
    let model = tool["model"].as_str().unwrap_or(DEFAULT_MODEL);
    let input = request
        .input
        .tokens
        .clamp(LEAST_HELD_INPUT, MOST_HELD_INPUT);
    let mut usage = Usage::default();
    usage.add(INPUT, input);
    usage.add("image_input_token", input);
    add_image(&mut usage, model, &tool, &Value::Null);
    Some(of_tool(model, usage))
}

/// Adds the tool's usage in a response. Returns whether it had to be estimated.
pub fn add_used(usage: &mut Usage, request: &ModelRequest, response: &Value) -> bool {
    let calls = || items(&response["output"]).filter(|it| it["type"] == "image_generation_call");
    let mut used = reported(&response["tool_usage"]["image_gen"]);
    if used.units.is_empty() && calls().next().is_none() {
        return false;
    }
    usage.add("image_generation", calls().count() as u64);
    // The response repeats the tool with its defaults.
    let repeated = tool_in(&response["tools"]).unwrap_or_default();
    let tool = offered(request).unwrap_or_default();
    let model = repeated["model"].as_str().or(tool["model"].as_str());
    let model = model.unwrap_or(DEFAULT_MODEL);
    let mut is_estimated = false;
    if !used.units.contains_key(OUTPUT) {
        for call in calls().filter(|it| it["status"] != "failed") {
            let prompt = call["revised_prompt"].as_str().unwrap_or_default();
            used.add(INPUT, estimate::tokens(prompt.len()));
            add_image(&mut used, model, &tool, call);
            is_estimated = true;
        }
    }
    usage.other_models.push(of_tool(model, used));
    // A text model turns the image into an SVG file.
    for svg in calls().map(|it| &it["svg_usage"]) {
        if let Some(author) = svg["model"].as_str() {
            usage
                .other_models
                .push(OtherModel::new(author, text_tokens(svg)));
        }
    }
    is_estimated
}

fn of_tool(model: &str, mut usage: Usage) -> OtherModel {
    // A failed image costs nothing, which differs from having no price.
    usage.units.entry(OUTPUT).or_default();
    OtherModel {
        is_image_tool: true,
        ..OtherModel::new(model, usage)
    }
}

fn tool_in(tools: &Value) -> Option<Value> {
    items(tools)
        .find(|it| it["type"] == "image_generation")
        .cloned()
}

/// The tool in a request. The conversation's last definition replaces the others.
fn offered(request: &ModelRequest) -> Option<Value> {
    if request.route != Endpoint::Responses || !request.contains("\"image_generation\"") {
        return None;
    }
    let types = request.find(Place::ToolType);
    let tools = types.filter(|it| it.text() == "image_generation");
    Some(tools.max_by_key(|it| it.depth > 2)?.object())
}

fn text_tokens(reported: &Value) -> Usage {
    let (mut usage, input) = (Usage::default(), count(&reported["input_tokens"]));
    let cached = count(&reported["cached_tokens"]).min(input);
    usage.add(INPUT, input - cached);
    usage.add("cached_input_token", cached);
    usage.add(OUTPUT, count(&reported["output_tokens"]));
    usage
}

/// Image tokens count as text, and again for their surcharge.
fn reported(reported: &Value) -> Usage {
    let mut usage = text_tokens(reported);
    let read = count(&reported["input_tokens_details"]["image_tokens"]);
    let cached = count(&reported["cached_tokens_details"]["cached_image_tokens"]).min(read);
    usage.add("image_input_token", read - cached);
    usage.add("image_cached_token", cached);
    let text = count(&reported["output_tokens_details"]["text_tokens"]);
    usage.add(
        "image_output_token",
        count(&reported["output_tokens"]).saturating_sub(text),
    );
    usage
}

/// Adds the estimated output of one call of the tool.
fn add_image(usage: &mut Usage, model: &str, tool: &Value, call: &Value) {
    let [quality, size] =
        ["quality", "size"].map(|it| call[it].as_str().or(tool[it].as_str()).unwrap_or("auto"));
    let partial = count(&tool["partial_images"]).min(3) * TOKENS_PER_PARTIAL_IMAGE;
    let tokens = output_tokens(model, quality, size) + partial;
    usage.add(OUTPUT, tokens);
    usage.add("image_output_token", tokens);
}

/// The tokens of an image, as in OpenAI's calculator. An unknown quality counts as the highest, and
/// an unknown size as 1024x1024.
fn output_tokens(model: &str, quality: &str, size: &str) -> u64 {
    let edge = |text: &str| Some(f64::from(text.parse::<u16>().ok()?.clamp(1, 3840)));
    let edges = size
        .split_once('x')
        .and_then(|it| edge(it.0).zip(edge(it.1)));
    let (width, height) = edges.unwrap_or((1024.0, 1024.0));
    let version = model.strip_prefix("gpt-image-").unwrap_or_default();
    let version = version.split('-').next().unwrap_or_default();
    if matches!(version, "1" | "1.5") {
        let square = match quality {
            "low" => 272.0,
            "medium" => 1056.0,
            _ => 4160.0,
        };
        return (square * width * height / (1024.0 * 1024.0)) as u64;
    }
    let (long, factor): (f64, f64) = match (version, quality) {
        ("2" | "2.5", "low") => (16.0, 1.0),
        ("2", "medium") => (48.0, 1.0),
        ("2", _) => (96.0, 1.0),
        ("2.5", "medium") => (24.0, 1.0),
        (_, "low") => (16.0, 4.2),
        (_, "medium") => (24.0, 3.3),
        (_, "high") => (48.0, 1.0),
        (_, "xhigh") => (64.0, 1.0),
        _ => (96.0, 1.0),
    };
    let short = (long * width.min(height) / width.max(height)).round_ties_even();
    ((long * short * (2e6 + width * height) / 4e6).ceil() * factor).round() as u64
}
