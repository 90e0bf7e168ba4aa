//! Finds where a request that was paid for again first differs from the recorded one.

use std::collections::BTreeSet;

use serde::Serialize;
use serde_json::Value;

use super::lenient;

/// The members that do not make a request another one.
pub const NOT_IDENTIFYING: [&str; 8] = [
    "stream",
    "stream_options",
    "metadata",
    "user",
    "prompt_cache_key",
    "prompt_cache_retention",
    "cache_control",
    "safety_identifier",
];

/// The members with a system prompt. It is the cause only if nothing else has changed.
pub(super) const SYSTEM: [&str; 4] = [
    "system",
    "instructions",
    "systemInstruction",
    "system_instruction",
];

/// The first difference of two requests.
#[derive(Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case", tag = "kind", content = "name")]
pub enum Cause {
    Unknown,
    /// The new request continues the conversation.
    Continues,
    Member(String),
    /// The message with this number, from 1.
    Message(usize),
    /// The result of this tool.
    Result(String),
}

/// Compares two requests as JSON text. `list` is the member that has the conversation.
pub fn first_difference(old: &str, new: &str, list: &str) -> Cause {
    let (old, new) = (lenient::parse(old), lenient::parse(new));
    let (Some(old_members), Some(new_members)) = (old.as_object(), new.as_object()) else {
        return Cause::Unknown;
    };
    if let (Some(earlier), Some(later)) = (old[list].as_array(), new[list].as_array()) {
        let role = |at: &usize| new[list][*at]["role"].as_str();
        let first = (0..earlier.len().max(later.len()))
            .filter(|at| earlier.get(*at) != later.get(*at))
            .min_by_key(|at| matches!(role(at), Some("system" | "developer")));
        match first {
            Some(at) if at >= earlier.len() => return Cause::Continues,
            Some(at) => {
                let tool = changed_tool(&earlier[at], &new[list][at], &new[list]);
                return tool.map_or(Cause::Message(at + 1), |it| Cause::Result(it.to_owned()));
            }
            None => (),
        }
    }
    let names: BTreeSet<_> = old_members.keys().chain(new_members.keys()).collect();
    let changed = names
        .into_iter()
        .filter(|it| old.get(it) != new.get(it) && !NOT_IDENTIFYING.contains(&it.as_str()))
        .min_by_key(|it| SYSTEM.contains(&it.as_str()));
    changed.map_or(Cause::Unknown, |it| Cause::Member(it.clone()))
}

/// The tool whose result differs between two versions of a message, in the format of any API.
fn changed_tool<'a>(old: &Value, new: &'a Value, messages: &'a Value) -> Option<&'a str> {
    let changed = |member: &'static str| {
        let before = lenient::items(&old[member]);
        let blocks = lenient::items(&new[member]).iter();
        blocks.filter(move |it| !before.contains(it))
    };
    let id = new.get("tool_call_id").or(new.get("call_id"));
    let Some(id) = id.or_else(|| changed("content").next()?.get("tool_use_id")) else {
        return changed("parts").find_map(|it| it["functionResponse"]["name"].as_str());
    };
    let mut name = None;
    lenient::walk(messages, &mut |it| {
        if it["id"] == *id || it["call_id"] == *id {
            name = name.or(it["name"].as_str().or(it["function"]["name"].as_str()));
        }
    });
    name
}
