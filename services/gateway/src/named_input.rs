//! Input whose size does not show in the body: what a request only names, images and recordings.

use serde::Serialize;
use serde_json::Value;
use uuid::Uuid;

use crate::endpoint::Endpoint;
use crate::media::audio;
use crate::request::ModelRequest;
use crate::{conversation, gemini, provider_objects, wire};

/// The members of a request that name stored input.
const STORED: [&str; 4] = ["conversation", "prompt", "cachedContent", "cached_content"];

/// Text in the media type, the member or the URL of a recording.
const RECORDINGS: [&str; 3] = ["audio", "video", "youtu"];

/// The members that hold content. Tool arguments and schemas are not among them.
const NESTED: [&str; 6] = [
    "content",
    "parts",
    "output",
    "source",
    "functionResponse",
    "function_response",
];

/// What `sql/idempotent/gateway/named_input.sql` needs to hold money for it.
#[derive(Debug, Clone, Serialize)]
pub struct NamedInput {
    /// The stored response that the request continues.
    response: Option<Uuid>,
    /// The stored output items that it refers to.
    items: Vec<Uuid>,
    /// Whether it names input that no recorded call has measured, such as a file.
    has_other: bool,
    /// Whether that input can be audio, which has a surcharge.
    may_be_audio: bool,
    images: u64,
    /// For each of them whose size is known, the most tokens for that size.
    sized_images: Vec<u64>,
    /// How many more tokens than their estimate the recordings of Chat Completions can have.
    audio_tokens: u64,
    /// Whether the provider can still be asked to count the input.
    pub can_count: bool,
    /// The provider's count of the whole input.
    pub counted: Option<u32>,
}

impl NamedInput {
    /// `None` if the estimate covers all of the input. `has_objects`: it has ids of stored objects.
    pub fn of(request: &ModelRequest, has_objects: bool) -> Option<Self> {
        let response = conversation::digest(&request.previous_response());
        let items = match has_objects {
            true => provider_objects::items_without_content(request),
            false => Vec::new(),
        };
        let has_other = STORED.iter().any(|it| request.has(it))
            || request.value("extra_body")["google"]["cached_content"].is_string()
            || has_file(request)
            || request.input.has_video
            || (request.input.has_audio && request.route.is_gemini());
        let (images, audio_tokens) = (request.input.images, audio::most_further_tokens(request));
        let is_unsized = has_other || images > 0 || audio_tokens > 0;
        (response.is_some() || !items.is_empty() || is_unsized).then(|| Self {
            response,
            items,
            has_other,
            may_be_audio: has_other && RECORDINGS.iter().any(|it| request.contains(it)),
            images,
            sized_images: request.input.sized_images.clone(),
            audio_tokens,
            can_count: counting_route(request).is_some(),
            counted: None,
        })
    }
}

/// The free route that can count all of a request's input. None takes a stored prompt or a thread.
pub fn counting_route(request: &ModelRequest) -> Option<Endpoint> {
    match request.route {
        Endpoint::Responses | Endpoint::Compact if !request.has("prompt") => {
            Some(Endpoint::InputTokens)
        }
        Endpoint::Messages if request.previous_response().is_null() => Some(Endpoint::CountTokens),
        Endpoint::GenerateContent => Some(Endpoint::CountContent),
        _ => None,
    }
}

/// Whether a request has a file by id or URL. Only content with a sign of one is parsed.
fn has_file(request: &ModelRequest) -> bool {
    let signs: &[&str] = match request.route {
        Endpoint::Chat => &["\"file\"", "o_url\"", "\"document_url\""],
        Endpoint::Messages => &["\"file_id\"", "\"document\""],
        route if route.is_gemini() => &["\"fileUri\"", "\"file_uri\""],
        _ => &["\"file_id\"", "\"file_url\""],
    };
    [request.route.conversation_member(), "content", "requests"]
        .into_iter()
        .filter_map(|name| request.raw(name))
        .any(|raw| signs.iter().any(|it| raw.contains(it)) && names_file(&wire::parse(raw)))
}

/// An image's URL does not count: providers scale images down, so its cost has a bound.
fn names_file(part: &Value) -> bool {
    let is_link = |url: &Value| {
        let url = url.get("url").unwrap_or(url).as_str();
        url.is_some_and(|it| it.contains("://"))
    };
    match part {
        Value::Array(parts) => parts.iter().any(names_file),
        Value::Object(_) => {
            let file = part.get("file").unwrap_or(part);
            let links = [
                "file_url",
                "file_data",
                "document_url",
                "video_url",
                "audio_url",
            ];
            file["file_id"].is_string()
                || links.iter().any(|it| is_link(&file[it]))
                || (part["type"] == "document" && part["source"]["type"] == "url")
                || gemini::field(part, "fileData").is_object()
                || NESTED.iter().any(|it| names_file(&part[it]))
        }
        _ => false,
    }
}
