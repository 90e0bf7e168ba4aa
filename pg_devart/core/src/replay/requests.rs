//! Compares a request with a recorded one. Any difference is a change, except the current time in
//! the system prompt and the ids that clients invent.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::misses::{NOT_IDENTIFYING, SYSTEM};
use super::present::Period;
use super::words::{self, without};
use super::{edits, lenient, passages, prompts};

/// The members that hold the conversation, or refer to a stored part of it.
const CONVERSATION: [&str; 8] = [
    "messages",
    "input",
    "contents",
    "prompt",
    "previous_response_id",
    "thread",
    "cachedContent",
    "cached_content",
];

/// The members of a message that say nothing to the model.
const BOOKKEEPING: [&str; 5] = [
    "id",
    "call_id",
    "tool_call_id",
    "tool_use_id",
    "cache_control",
];

/// The members of a message whose content is the application's, whatever its names.
const DATA: [&str; 3] = ["args", "input", "response"];

/// A recorded model call, as JSON text.
#[derive(Debug, Clone, Copy)]
pub struct Record<'a> {
    pub request: &'a str,
    pub response: &'a str,
}

/// When the recorded request and the new one were built.
#[derive(Debug, Clone, Copy, Deserialize)]
pub struct Periods {
    pub old: Period,
    pub new: Period,
}

/// How a request differs from the recorded one.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub struct Difference {
    /// The passages that a user is shown.
    pub removed: Vec<String>,
    pub added: Vec<String>,
    /// Empty if it is the same request. It has neither the unchanged text nor the current time, so
    /// one deploy makes the same edits in all tasks.
    pub edits: Vec<Edit>,
}

/// One changed place of a request.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub struct Edit {
    pub part: Part,
    pub lost: String,
    pub added: String,
}

/// Where a request has changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Part {
    System,
    Tools,
    Parameters,
    Conversation,
}

/// Compares a request, as JSON text, with a recorded call.
pub fn compare(record: Record<'_>, request: &str, periods: Periods) -> Difference {
    let (old, new) = (lenient::parse(record.request), lenient::parse(request));
    let edits = edits_between([&old, &new], record.response, periods);
    let (old, new) = (words::lines_of_request(&old), words::lines_of_request(&new));
    let [mut removed, mut added] = passages::changed(&without(&old, &new), &without(&new, &old));
    // Parameters, files and passages that have only moved are in no changed line.
    let has_passages = !(removed.is_empty() && added.is_empty());
    let unshown = || {
        let all = edits.iter();
        all.filter(|it| it.part == Part::Parameters || !has_passages)
    };
    removed.extend(passages::shortened(unshown().map(|it| &it.lost)));
    added.extend(passages::shortened(unshown().map(|it| &it.added)));
    Difference {
        removed,
        added,
        edits,
    }
}

/// Whether two requests, as JSON text, are the same apart from the time in their system prompts.
pub fn differs_only_in_time(recorded: &str, request: &str, periods: Periods) -> bool {
    let [old, new] = [recorded, request].map(lenient::parse);
    old.is_object() && new.is_object() && edits_between([&old, &new], "", periods).is_empty()
}

/// The names of the tools that a request offers, in the format of any API.
pub fn tool_names(request: &str) -> Vec<String> {
    let mut names = Vec::new();
    lenient::walk(&lenient::parse(request)["tools"], &mut |it| {
        names.extend(it["name"].as_str().map(str::to_owned));
    });
    names
}

fn edits_between(requests: [&Value; 2], response: &str, periods: Periods) -> Vec<Edit> {
    let [old, new] = requests.map(Parts::of);
    let in_prompt = prompts::changes([&old.system, &new.system], response, periods).into_iter();
    let mut found = Vec::from_iter(in_prompt.map(|[lost, added]| Edit {
        part: Part::System,
        lost,
        added,
    }));
    for (part, old, new) in [
        (Part::Tools, old.tools, new.tools),
        (Part::Parameters, old.parameters, new.parameters),
        (Part::Conversation, old.conversation, new.conversation),
    ] {
        let places = edits::between([old.len(), new.len()], |one, other| old[one] == new[other]);
        found.extend(places.into_iter().map(|[lost, added]| Edit {
            part,
            lost: old[lost].join("\n"),
            added: new[added].join("\n"),
        }));
    }
    found
}

/// A request in the format of any API. Each part but the first is a list of named values.
#[derive(Default)]
struct Parts {
    system: String,
    tools: Vec<String>,
    parameters: Vec<String>,
    conversation: Vec<String>,
}

impl Parts {
    fn of(request: &Value) -> Self {
        let mut parts = Self::default();
        for (name, value) in request.as_object().map(sorted).unwrap_or_default() {
            match name {
                // Only a call of the same stored conversation is compared.
                "conversation" => (),
                _ if NOT_IDENTIFYING.contains(&name) => (),
                _ if SYSTEM.contains(&name) => add_text(value, &mut parts.system),
                "prompt" => add_values(name, value, true, &mut parts.conversation),
                _ if CONVERSATION.contains(&name) => parts.add_messages(name, value),
                "tools" => parts.add_tools(value),
                _ => add_values(name, value, true, &mut parts.parameters),
            }
        }
        parts
    }

    fn add_messages(&mut self, name: &str, messages: &Value) {
        for message in lenient::items(messages) {
            match message["role"].as_str() {
                Some("system" | "developer") => add_text(message, &mut self.system),
                _ => add_values(name, message, false, &mut self.conversation),
            }
        }
    }

    /// Their order says nothing about the work.
    fn add_tools(&mut self, tools: &Value) {
        let values = |tool: &Value| {
            let mut values = Vec::new();
            let members = tool.as_object().map(sorted).unwrap_or_default();
            for (name, value) in members.into_iter().filter(|it| it.0 != "cache_control") {
                add_values(name, value, true, &mut values);
            }
            let name = tool["name"].as_str().or(tool["function"]["name"].as_str());
            (name.map(str::to_owned), values)
        };
        let mut all = Vec::from_iter(lenient::items(tools).iter().map(values));
        all.sort();
        self.tools.extend(all.into_iter().flat_map(|it| it.1));
    }
}

fn sorted(members: &Map<String, Value>) -> Vec<(&str, &Value)> {
    let mut all = Vec::from_iter(members.iter().map(|(name, it)| (name.as_str(), it)));
    all.sort_by_key(|it| it.0);
    all
}

fn add_text(value: &Value, text: &mut String) {
    match value {
        Value::String(it) => text.extend([it, "\n"]),
        Value::Array(parts) => parts.iter().for_each(|it| add_text(it, text)),
        Value::Object(members) => {
            for (name, it) in sorted(members) {
                if !matches!(name, "role" | "type") && !BOOKKEEPING.contains(&name) {
                    add_text(it, text);
                }
            }
        }
        _ => (),
    }
}

/// Adds each value with its path. In data, every member counts.
fn add_values(path: &str, value: &Value, is_data: bool, values: &mut Vec<String>) {
    match value {
        Value::Array(items) if !items.is_empty() => {
            for item in items {
                add_values(path, item, is_data, values);
            }
        }
        Value::Object(members) if !members.is_empty() => {
            let is_data = is_data || value["type"] == "item_reference";
            for (name, it) in sorted(members) {
                if is_data || !BOOKKEEPING.contains(&name) {
                    let is_data = is_data || DATA.contains(&name);
                    add_values(&format!("{path}.{name}"), it, is_data, values);
                }
            }
        }
        _ => values.push(format!("{path}: {value}")),
    }
}
