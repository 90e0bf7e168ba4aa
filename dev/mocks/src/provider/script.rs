//! How a request scripts its reply: words such as `mock:tokens=50` in its last message or in the
//! model's name.

use std::time::Duration;

use axum::http::StatusCode;
use serde_json::Value;

use super::gpt;

/// Keeps a scripted reply within memory.
const MOST_TOKENS: u64 = 200_000;

/// What a request asks of the mock.
#[derive(Debug, Default)]
pub struct Script {
    /// `mock:say=TEXT`: the reply is the rest of the message, up to any `mock:end`.
    pub say: Option<String>,
    /// `mock:tokens=N`: the reply has so many words.
    pub tokens: Option<u64>,
    /// `mock:tool=NAME`: call the tool whose name ends so, instead of the first one.
    pub tool: String,
    /// `mock:delay=MILLISECONDS` for each word.
    pub delay: Duration,
    /// `mock:status=CODE`: an error instead of a reply.
    pub status: Option<StatusCode>,
    /// `mock:cut`: a stream breaks halfway.
    pub is_cut: bool,
    /// `mock:strict`: refuse what real providers refuse.
    pub is_strict: bool,
    /// `mock:reword`, in any message: ids and the free text of tool calls differ in each reply.
    pub rewords: bool,
    /// `mock:think` in any message, or the name of a GPT that reasons: replies begin with reasoning,
    /// except on Chat Completions.
    pub thinks: bool,
    /// `mock:no-usage`
    pub omits_usage: bool,
    /// `mock:cached=N`, `mock:cache-write=N`: so many of the input tokens.
    pub cached: u64,
    pub cache_write: u64,
    /// Whether the request asks OpenAI to cache for 12 hours.
    pub caches_for_12_hours: bool,
    /// `mock:searches=N`: uses of a server-side tool.
    pub searches: u64,
}

impl Script {
    pub fn of(request: &Value) -> Self {
        let mut text = request["model"].as_str().unwrap_or_default().to_owned();
        let mut whole = text.clone();
        push_text(
            &mut whole,
            request.get("messages").unwrap_or(&request["input"]),
        );
        push_text(&mut text, last_message(request));
        let (text, say) = match text.split_once("mock:say=") {
            Some((before, say)) => (before, say.split("mock:end").next().map(str::to_owned)),
            None => (text.as_str(), None),
        };
        let number = |name: &str| {
            let (_, rest) = text.split_once(&format!("mock:{name}="))?;
            rest.split(|it: char| !it.is_ascii_digit())
                .next()?
                .parse::<u64>()
                .ok()
        };
        let tool = text.split_once("mock:tool=").map(|(_, rest)| rest);
        let tool = tool.and_then(|it| it.split_whitespace().next());
        Self {
            say,
            tool: tool.unwrap_or_default().to_owned(),
            tokens: number("tokens").map(|it| it.min(MOST_TOKENS)),
            delay: Duration::from_millis(number("delay").unwrap_or(0).min(60_000)),
            status: number("status").and_then(|it| u16::try_from(it).ok()?.try_into().ok()),
            is_cut: text.contains("mock:cut"),
            is_strict: text.contains("mock:strict"),
            rewords: whole.contains("mock:reword"),
            thinks: whole.contains("mock:think") || gpt::reasons(request),
            omits_usage: text.contains("mock:no-usage"),
            cached: number("cached").unwrap_or(0),
            cache_write: number("cache-write").unwrap_or(0),
            caches_for_12_hours: request["prompt_cache_options"]["ttl"] == "12h",
            searches: number("searches").unwrap_or(0).min(100),
        }
    }
}

/// The last item of the conversation, or the input if that is a text.
pub fn last_message(request: &Value) -> &Value {
    let conversation = request.get("messages").unwrap_or(&request["input"]);
    let last = conversation.as_array().and_then(|it| it.last());
    last.unwrap_or(conversation)
}

fn push_text(text: &mut String, part: &Value) {
    match part {
        Value::String(part) => text.extend([" ", part]),
        Value::Array(parts) => parts.iter().for_each(|it| push_text(text, it)),
        Value::Object(_) => ["content", "text"]
            .iter()
            .for_each(|it| push_text(text, &part[it])),
        _ => (),
    }
}
