//! Finds the tools, files and options of a request, wherever it has them. Every guard uses this
//! walk, so that none overlooks a way to add a tool that another knows.
//!
//! The body is read in one pass that skips over text. A parsed tree would be slower, and would hide
//! repeated members, of which a provider may read either.

use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;

use crate::wire;

/// The meaning of a value to the provider. The items of a list have the place of the list.
#[derive(Clone, Copy, PartialEq)]
pub enum Place {
    Request,
    Model,
    Content,
    /// A file, inline or by URL.
    File,
    /// An object in place of a list of tools, such as `{"add": [...]}`.
    Tools,
    Tool,
    ToolType,
    /// A tool that was defined earlier, and is enabled again.
    Reference,
    ReferencedType,
    /// A model that a tool calls.
    ToolModel,
    /// The id of a container in which a tool runs.
    Container,
    /// The id of a file, a store or a skill that was created outside the gateway.
    Uploaded,
    /// Settings that can have such ids.
    Uploads,
    /// A tool whose kind is the name of its member.
    GeminiTool,
    /// Schemas, tool arguments and settings, on which the provider does not act.
    Data,
    /// An option that makes the provider reach other hosts.
    Fetch,
}

impl Place {
    /// The place of the member with this [`normalized`] name.
    fn of_member(self, name: &str, is_gemini: bool) -> Self {
        match (self, name) {
            (Self::Request, "tools") if is_gemini => Self::GeminiTool,
            (Self::Request, _) => Self::in_request(name),
            (Self::File, "data") => Self::File,
            (Self::Content | Self::File, _) => Self::in_content(name),
            (Self::Tools, "remove") => Self::Data,
            // Any other member may add tools, including one that a provider introduces later.
            (Self::Tools, _) => match Self::Tool.of_member(name, is_gemini) {
                Self::Data => Self::Tool,
                place => place,
            },
            (Self::Tool, "type") => Self::ToolType,
            (Self::Tool, "model") => Self::ToolModel,
            (Self::Tool, "container" | "containerid") | (Self::Container, "id") => Self::Container,
            (
                Self::Tool | Self::Container | Self::Uploads,
                "fileids" | "vectorstoreids" | "filesearchstorenames" | "skillid",
            ) => Self::Uploaded,
            (Self::Tool | Self::Container, "skills")
            | (Self::GeminiTool, "filesearch")
            | (Self::Uploads, _) => Self::Uploads,
            (Self::Tool, "tools") => Self::Tools,
            (Self::Tool, "definition" | "environment" | "svg") => Self::Tool,
            (Self::Tool, "reference") => Self::Reference,
            (Self::Reference, "type") => Self::ReferencedType,
            (Self::Tool, "inputimagemask") => Self::Content,
            // Proxies accept Gemini's tools in other formats.
            (Self::Tool, "urlcontext" | "enterprisewebsearch") => Self::Fetch,
            (Self::Tool, _) if name.starts_with("google") => Self::Fetch,
            (Self::GeminiTool, "functiondeclarations" | "codeexecution" | "computeruse") => {
                Self::Data
            }
            (Self::GeminiTool, _) => Self::Fetch,
            _ => Self::Data,
        }
    }

    fn in_request(name: &str) -> Self {
        match name {
            "generatecontentrequest" | "requests" | "extrabody" | "google" => Self::Request,
            "model" | "models" => Self::Model,
            "messages" | "input" | "items" | "contents" | "content" => Self::Content,
            "system" | "systeminstruction" | "instructions" => Self::Content,
            "tools" => Self::Tools,
            "container" => Self::Uploads,
            "mcpservers" | "websearchoptions" => Self::Fetch,
            // The search options of OpenRouter, xAI, Azure and Qwen.
            "plugins" | "searchparameters" | "datasources" | "enablesearch" => Self::Fetch,
            // These are stored at the provider, with tools that the gateway cannot see.
            "prompt" | "preset" | "cachedcontent" => Self::Fetch,
            _ => Self::Data,
        }
    }

    fn in_content(name: &str) -> Self {
        match name {
            "input" | "args" | "arguments" | "action" | "response" => Self::Data,
            "citations" | "annotations" | "schema" => Self::Data,
            // The state of a browser that the client runs.
            "tabs" | "statechanges" | "currenturl" => Self::Data,
            // A conversation can add tools as it goes.
            "tools" => Self::Tools,
            "tool" => Self::Tool,
            "fileid" => Self::Uploaded,
            "filedata" | "inputaudio" | "image" | "video" => Self::File,
            _ if name.ends_with("url") || name.ends_with("uri") => Self::File,
            _ => Self::Content,
        }
    }
}

/// A string on which the provider acts, or an option that makes it fetch.
pub struct Found<'a> {
    pub place: Place,
    /// The name of its member, as written.
    pub name: &'a str,
    /// A string with its quotes. For an option, the JSON from its value on.
    pub json: &'a str,
    /// The number of objects around it.
    pub depth: usize,
    /// The JSON from the start of the innermost one.
    object: &'a str,
}

impl<'a> Found<'a> {
    /// The string without its quotes, and with its escapes.
    pub fn text(&self) -> &'a str {
        &self.json[1..self.json.len() - 1]
    }

    pub fn value(&self) -> Value {
        wire::parse(self.json)
    }

    /// The object that has it as a member.
    pub fn object(&self) -> Value {
        let object = <&RawValue>::deserialize(&mut serde_json::Deserializer::from_str(self.object));
        object.map(|it| wire::parse(it.get())).unwrap_or_default()
    }
}

/// `json` must be valid.
pub fn walk(json: &str, is_gemini: bool) -> impl Iterator<Item = Found<'_>> {
    // The places and starts of the open objects, and the place and name of the next value.
    let (mut open, mut place, mut name) = (Vec::new(), Place::Request, "");
    let mut rest = json;
    std::iter::from_fn(move || {
        loop {
            rest = &rest[memchr::memchr3(b'{', b'}', b'"', rest.as_bytes())?..];
            if !rest.starts_with('"') {
                match rest.starts_with('{') {
                    true => open.push((place, rest)),
                    false => place = open.pop()?.0,
                }
                rest = &rest[1..];
                continue;
            }
            let (quoted, after) = rest.split_at(string_length(rest.as_bytes())?);
            let (parent, object) = *open.last()?;
            rest = after.trim_ascii_start();
            let json = match rest.strip_prefix(':').map(str::trim_ascii_start) {
                Some(value) => {
                    name = &quoted[1..quoted.len() - 1];
                    place = match parent {
                        Place::Data => Place::Data,
                        _ => parent.of_member(&normalized(quoted), is_gemini),
                    };
                    if place == Place::Tools && value.starts_with('[') {
                        place = Place::Tool;
                    }
                    (place == Place::Fetch).then_some(value)
                }
                None => (!matches!(
                    place,
                    Place::Data | Place::Content | Place::Fetch | Place::Uploads
                ))
                .then_some(quoted),
            };
            if let Some(json) = json {
                let depth = open.len();
                return Some(Found {
                    place,
                    name,
                    json,
                    depth,
                    object,
                });
            }
        }
    })
}

/// The length of the string at the start of `json`, with its quotes.
pub fn string_length(json: &[u8]) -> Option<usize> {
    let backslashes = |at: usize| {
        json[..at]
            .iter()
            .rev()
            .take_while(|it| **it == b'\\')
            .count()
    };
    let mut quotes = memchr::memchr_iter(b'"', json).skip(1);
    Some(quotes.find(|at| backslashes(*at) & 1 == 0)? + 1)
}

/// Decodes a name. Gemini reads both `fileUri` and `file_uri`, and some servers ignore case.
pub fn normalized(quoted: &str) -> String {
    let mut name: String = serde_json::from_str(quoted).unwrap_or_default();
    name.retain(|it| it != '_');
    name.make_ascii_lowercase();
    name
}
