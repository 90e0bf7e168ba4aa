//! A call's place in its conversation, by which the database recognizes a changed request
//! (`sql/idempotent/replay`). These digests are stored, so their inputs must not change.

mod gemini;
mod items;

use serde::Serialize;
use serde_json::Value;

use self::items::Item;
use crate::digest::Sha256;
use crate::endpoint::Endpoint;

/// The maximum length of a tool's name in characters, as for a function tool.
const LONGEST_NAME: usize = 128;

/// A request's part of `model_calls.turn`.
#[derive(Debug, Default, Serialize)]
pub struct Turn {
    /// The digest of the tool calls that the request answers, or else of its last user message.
    #[serde(skip_serializing_if = "Option::is_none")]
    position: Option<String>,
    /// The digest of the id of a tool call that the request answers.
    #[serde(skip_serializing_if = "Option::is_none")]
    answers: Option<String>,
    /// The digest of the id of the latest tool call or stored response, unless the request restarts
    /// that turn.
    #[serde(skip_serializing_if = "Option::is_none")]
    continues: Option<String>,
    /// For a new turn without `continues`, the digest of the id of the latest tool call in it.
    #[serde(skip_serializing_if = "Option::is_none")]
    carries: Option<String>,
    /// The digest of the id of a conversation that the provider stores.
    #[serde(skip_serializing_if = "Option::is_none")]
    stored: Option<String>,
    /// For a new turn, the digest of the item before each copy of its user message. The same
    /// message, such as "Send it", is a different request when it follows a different draft.
    after: Vec<String>,
    /// The digest of the required response format.
    format: String,
    /// `system`, `tools` and `results` are used only to explain how a request has changed.
    system: String,
    tools: String,
    results: String,
    /// The names of its tools, which are not stored. `None` if it uses those of its thread.
    #[serde(skip)]
    pub offered: Option<Vec<String>>,
}

/// A response's part of `model_calls.turn`.
#[derive(Debug, Default, Serialize)]
pub struct Reply {
    /// The ids by which a later request can refer to it.
    ids: Vec<String>,
    /// The tool of each call.
    calls: Vec<String>,
}

impl Turn {
    /// Computes a request's turn. `tools` is the request's `tools` member as JSON text, which is
    /// often most of the request.
    pub fn of(route: Endpoint, request: &Value, tools: &str) -> Self {
        let mut all = Vec::new();
        match route {
            Endpoint::GenerateContent => gemini::read_request(request, &mut all),
            _ => items::read(&request[route.conversation_member()], &mut all),
        }
        let (system, items): (Vec<_>, Vec<_>) = all
            .into_iter()
            .partition(|it| matches!(it, Item::System(_)));
        let format = [
            "/response_format",
            "/text/format",
            "/output_config/format",
            "/n",
        ];
        let mut turn = Self {
            system: key(&(&request["system"], &request["instructions"], keys(&system))),
            tools: digest(tools.as_bytes()),
            format: key(&format.map(|it| request.pointer(it).unwrap_or(&Value::Null))),
            ..Self::default()
        };
        let choice = &request["tool_choice"];
        let names = if route.is_gemini() {
            turn.format = gemini::format(request);
            Some(gemini::tool_names(request))
        } else if choice == "none" || choice["type"] == "none" {
            Some(Vec::new())
        } else if previous_message(request).is_some() && request["tools"].is_null() {
            None
        } else {
            Some(items::tool_names(&request["tools"]))
        };
        turn.offered = names.map(|it| it.into_iter().map(storable).collect());
        let is_reply = |it: &Item| matches!(it, Item::Text(_) | Item::Call(_));
        let (earlier, tail) =
            items.split_at(items.iter().rposition(is_reply).map_or(0, |it| it + 1));
        if tail.iter().any(|it| matches!(it, Item::Result { .. })) {
            turn.answer(earlier, tail);
        } else if let Some(last @ Item::Text(parts)) = earlier.last()
            && turn.offered.as_ref().is_some_and(|it| !it.is_empty())
            && let Some(id) = parts.iter().find_map(|it| quoted_call_id(it.as_str()?))
        {
            turn.position = Some(key(&keys([last])));
            turn.answers = Some(key(&id));
            turn.continues = turn.answers.clone();
            turn.results = key(&keys(tail));
        } else {
            turn.begin(&items, request);
        }
        let conversation = request.get("conversation").filter(|it| !it.is_null());
        turn.stored = conversation.map(|it| key(it.get("id").unwrap_or(it)));
        let hidden = hidden_context(request);
        if !hidden.is_empty() {
            turn.position = turn.position.map(|it| key(&(it, hidden)));
        }
        turn
    }

    /// Handles a request that ends with tool results, and perhaps with user messages after them.
    fn answer(&mut self, earlier: &[Item], tail: &[Item]) {
        let (mut ids, mut outputs, mut added) = (Vec::<&str>::new(), Vec::new(), Vec::new());
        for item in tail {
            match item {
                Item::Result { id, output } => {
                    ids.push(id.as_ref());
                    outputs.push(*output);
                }
                // Session memory adds the task's prompt again in each attempt.
                _ if earlier.contains(item) => (),
                _ => added.push(item),
            }
        }
        ids.sort_unstable();
        let is_answered = |it: &&Item| matches!(it, Item::Call(call) if ids.binary_search(&call.id.as_ref()).is_ok());
        let calls = keys(earlier.iter().filter(is_answered));
        self.position = Some(key(&(&ids, calls, keys(added))));
        self.answers = Some(key(&ids[0]));
        self.continues = self.answers.clone().filter(|_| ids.len() == tail.len());
        self.results = key(&outputs);
    }

    /// Handles a request that begins a turn.
    fn begin(&mut self, items: &[Item], request: &Value) {
        let Some(at) = items.iter().rposition(|it| matches!(it, Item::User(_))) else {
            return;
        };
        let stored = previous_message(request).unwrap_or(&request["previous_response_id"]);
        let variables = &request["prompt"]["variables"];
        self.position = Some(key(&(keys(&items[at..]), stored, variables)));
        let copies = items.windows(2).filter(|pair| pair[1] == items[at]);
        self.after = keys(copies.map(|pair| &pair[0]));
        let earlier = &items[..at];
        self.continues = stored.as_str().map(|it| key(&it));
        let latest_call = earlier.iter().rev().find_map(|it| match it {
            Item::Call(call) => Some(key(&call.id)),
            _ => None,
        });
        if matches!(earlier.last(), Some(Item::Text(_))) && !earlier.contains(&items[at]) {
            self.continues = latest_call;
        } else {
            self.carries = latest_call;
        }
    }
}

impl Reply {
    pub fn calls_tools(&self) -> bool {
        !self.calls.is_empty()
    }

    /// Reads a response, which is in the route's non-streamed format. With `is_stored`, a later
    /// request can continue it by its id.
    pub fn of(route: Endpoint, response: &Value, is_stored: bool) -> Self {
        let (mut reply, mut all) = (Self::default(), Vec::new());
        reply.ids.extend(is_stored.then(|| key(&response["id"])));
        match route {
            Endpoint::Chat => {
                for choice in items::list(&response["choices"]) {
                    items::read(&choice["message"], &mut all);
                }
            }
            Endpoint::Responses => items::read(&response["output"], &mut all),
            Endpoint::GenerateContent => {
                for (name, ids) in gemini::calls(response) {
                    reply.ids.extend(ids.iter().map(key));
                    reply.calls.push(storable(name));
                }
            }
            _ => items::read(response, &mut all),
        }
        for item in all {
            if let Item::Call(call) = item {
                reply.ids.push(key(&call.id));
                reply.calls.push(storable(call.name));
            }
        }
        reply
    }
}

/// The id of the reply whose thread a request to Anthropic continues.
fn previous_message(request: &Value) -> Option<&Value> {
    request.pointer("/thread/previous_message_id")
}

/// The members and items that stand for messages which the request does not show, or that ask for a
/// summary instead of a reply. Requests that differ in them have different positions.
fn hidden_context(request: &Value) -> Vec<&Value> {
    let conversation = &request["conversation"];
    let members = [
        conversation.get("id").unwrap_or(conversation),
        &request["compaction"],
        crate::gemini::field(request, "cachedContent"),
    ];
    let messages = items::list(&request["messages"]).iter();
    let blocks = messages.flat_map(|it| items::list(&it["content"]));
    let summaries = blocks
        .chain(items::list(&request["input"]))
        .filter(|it| {
            it["type"]
                .as_str()
                .is_some_and(|it| it.starts_with("compaction"))
        })
        .map(|it| {
            it.get("content")
                .or(it.get("encrypted_content"))
                .unwrap_or(it)
        });
    members
        .into_iter()
        .filter(|it| !it.is_null())
        .chain(summaries)
        .collect()
}

/// The id of a tool call that a framework has written as text, as smolagents does:
/// `[{'id': 'call_1', 'type': 'function', ...`.
fn quoted_call_id(text: &str) -> Option<&str> {
    let quoted: Vec<&str> = text.split(['\'', '"']).collect();
    let is_id = |it: &&[&str]| it[0] == "id" && it[1].trim() == ":";
    let id = quoted.windows(3).find(is_id)?[2];
    (quoted.contains(&"function") || quoted.contains(&"arguments")).then_some(id)
}

fn keys<'a>(items: impl IntoIterator<Item = &'a Item<'a>>) -> Vec<String> {
    let of = |item: &Item| match item {
        Item::System(parts) | Item::User(parts) | Item::Text(parts) => key(parts),
        Item::Result { id, .. } => key(id),
        Item::Call(call) => {
            let parsed = call.arguments.as_str().map(serde_json::from_str::<Value>);
            let parsed = parsed.and_then(Result::ok);
            key(&(call.name, parsed.as_ref().unwrap_or(call.arguments)))
        }
    };
    items.into_iter().map(of).collect()
}

fn key(value: &impl Serialize) -> String {
    digest(&serde_json::to_vec(value).unwrap_or_default())
}

/// A 64-bit digest. That is enough, since digests are compared only within one task.
fn digest(bytes: &[u8]) -> String {
    hex::encode(&Sha256::new_with_prefix(bytes).finalize().as_ref()[..8])
}

fn storable(name: &str) -> String {
    let printable = name.chars().filter(|it| *it != '\0');
    printable.take(LONGEST_NAME).collect()
}
