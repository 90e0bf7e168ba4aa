//! Refuses requests that make a provider reach other hosts, if the task's token forbids that.
//!
//! The body is read in one pass that skips over text. A parsed tree would be slower, and would hide
//! repeated members, of which a provider may read either.

use axum::http::StatusCode;

use crate::credential::{Credential, Secret};
use crate::error::GatewayError;
use crate::request::ModelRequest;

/// The types of tools, without a date, that run in the client or have no network. Providers keep
/// adding tools, so all others are refused. `local` is the environment of a `shell`.
const OFFLINE_TOOLS: [&str; 22] = [
    "advisor",
    "apply_patch",
    "bash",
    "code_execution",
    "computer",
    "computer_use_preview",
    "custom",
    "file_search",
    "function",
    "image_generation",
    "local",
    "local_shell",
    "memory",
    "namespace",
    "programmatic_tool_calling",
    "shell",
    "text_editor",
    "tool_definition",
    "tool_reference",
    "tool_search",
    "tool_search_tool_bm25",
    "tool_search_tool_regex",
];

pub fn check(caller: &Credential, request: &ModelRequest) -> Result<(), GatewayError> {
    if !matches!(caller.secret, Secret::NoProviderFetch(_)) {
        return Ok(());
    }
    let Some(cause) = find(request.text(), request.route.is_gemini()) else {
        return Ok(());
    };
    let message = format!(
        "This task may not have the provider fetch URLs, search the web or call MCP servers \
         (--no-provider-fetch). Remove `{cause:.60}` from the request, and send files inline."
    );
    Err(GatewayError::new(
        StatusCode::FORBIDDEN,
        "provider_fetch_not_allowed",
        message,
    ))
}

/// The meaning of a value to the provider. The items of a list have the place of the list.
#[derive(Clone, Copy, PartialEq)]
enum Place {
    Request,
    Model,
    Content,
    /// A file, inline or by URL.
    File,
    Tool,
    ToolType,
    /// A tool whose kind is the name of its member.
    GeminiTool,
    /// Schemas, tool arguments and settings, on which the provider does not act.
    Data,
    Forbidden,
}

impl Place {
    /// The place of the member with this [`normalized`] name.
    fn of_member(self, name: &str, is_gemini: bool) -> Self {
        match (self, name) {
            (Self::Request, "tools") if is_gemini => Self::GeminiTool,
            (Self::Request, _) => Self::in_request(name),
            (Self::File, "data") => Self::File,
            (Self::Content | Self::File, _) => Self::in_content(name),
            (Self::Tool, "type") => Self::ToolType,
            (Self::Tool, "tools" | "definition" | "environment") => Self::Tool,
            (Self::Tool, "inputimagemask") => Self::Content,
            // Proxies accept Gemini's tools in other formats.
            (Self::Tool, "urlcontext" | "enterprisewebsearch") => Self::Forbidden,
            (Self::Tool, _) if name.starts_with("google") => Self::Forbidden,
            (
                Self::GeminiTool,
                "functiondeclarations" | "codeexecution" | "computeruse" | "filesearch",
            ) => Self::Data,
            (Self::GeminiTool, _) => Self::Forbidden,
            _ => Self::Data,
        }
    }

    fn in_request(name: &str) -> Self {
        match name {
            "generatecontentrequest" | "requests" | "extrabody" | "google" => Self::Request,
            "model" | "models" => Self::Model,
            "messages" | "input" | "items" | "contents" | "content" => Self::Content,
            "system" | "systeminstruction" | "instructions" => Self::Content,
            "tools" => Self::Tool,
            "mcpservers" | "websearchoptions" => Self::Forbidden,
            // The search options of OpenRouter, xAI, Azure and Qwen.
            "plugins" | "searchparameters" | "datasources" | "enablesearch" => Self::Forbidden,
            // These are stored at the provider, with tools that the gateway cannot see.
            "prompt" | "preset" | "cachedcontent" => Self::Forbidden,
            _ => Self::Data,
        }
    }

    fn in_content(name: &str) -> Self {
        match name {
            "input" | "args" | "arguments" | "action" | "response" => Self::Data,
            "citations" | "annotations" => Self::Data,
            // A conversation can add tools as it goes.
            "tools" | "tool" => Self::Tool,
            "filedata" | "inputaudio" | "image" | "video" => Self::File,
            _ if name.ends_with("url") || name.ends_with("uri") => Self::File,
            _ => Self::Content,
        }
    }
}

/// The first member or tool type that asks for a fetch. `json` must be valid.
fn find(json: &str, is_gemini: bool) -> Option<&str> {
    // The places of the open objects, and the place and name of the next value.
    let (mut open, mut place, mut name) = (Vec::new(), Place::Request, "");
    let mut rest = json;
    loop {
        rest = &rest[memchr::memchr3(b'{', b'}', b'"', rest.as_bytes())?..];
        if !rest.starts_with('"') {
            match rest.starts_with('{') {
                true => open.push(place),
                false => place = open.pop()?,
            }
            rest = &rest[1..];
            continue;
        }
        let (quoted, after) = rest.split_at(string_length(rest.as_bytes())?);
        let text = &quoted[1..quoted.len() - 1];
        rest = after.trim_ascii_start();
        if let Some(value) = rest.strip_prefix(':') {
            name = text;
            place = match *open.last()? {
                Place::Data => Place::Data,
                object => object.of_member(&normalized(quoted), is_gemini),
            };
            if place == Place::Forbidden && !is_off(value) {
                return Some(name);
            }
            continue;
        }
        match place {
            Place::File if !is_inline(text) => return Some(name),
            Place::ToolType if !is_offline_tool(text) => return Some(text),
            // OpenRouter searches the web for a model with this suffix.
            Place::Model if normalized(quoted).contains(":online") => return Some(":online"),
            _ => (),
        }
    }
}

/// The length of the string at the start of `json`, with its quotes.
fn string_length(json: &[u8]) -> Option<usize> {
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
fn normalized(quoted: &str) -> String {
    let mut name: String = serde_json::from_str(quoted).unwrap_or_default();
    name.retain(|it| it != '_');
    name.make_ascii_lowercase();
    name
}

/// Whether the JSON starts with a value that turns an option off.
fn is_off(json: &str) -> bool {
    let json = json.trim_ascii_start();
    ["null", "false", "[]"]
        .iter()
        .any(|it| json.starts_with(it))
}

/// Whether a string, with its escapes, is a `data:` URL or can only be base64.
fn is_inline(text: &str) -> bool {
    text.starts_with("data:")
        || (memchr::memchr2(b':', b'.', text.as_bytes()).is_none() && !text.contains("\\u"))
}

fn is_offline_tool(kind: &str) -> bool {
    let dated = kind
        .rsplit_once('_')
        .filter(|it| it.1.parse::<u32>().is_ok());
    OFFLINE_TOOLS.contains(&dated.map_or(kind, |it| it.0))
}

#[cfg(test)]
mod tests {
    use super::find;

    /// Each line has the cause, or `-` for a request that passes, and the request.
    fn assert_causes(cases: &str, is_gemini: bool) {
        for line in cases.trim().lines() {
            let (cause, json) = line.trim().split_once(' ').expect("two columns");
            serde_json::from_str::<serde::de::IgnoredAny>(json).expect(json);
            assert_eq!(find(json, is_gemini).unwrap_or("-"), cause, "{json}");
        }
    }

    #[test]
    fn tools_with_a_network_and_unknown_tools_are_refused() {
        let cases = r#"
            mcp {"tools":[{"type":"function","parameters":{}},{"type":"mcp"}]}
            web_fetch_20260318 {"tools":[{"type":"web_fetch_20260318"}]}
            new {"tools":[{"type":"namespace","tools":[{"type":"new"}]}]}
            container_auto {"tools":[{"type":"shell","environment":{"type":"container_auto"}}]}
            web_search {"input":[{"type":"additional_tools","tools":[{"type":"web_search"}]}]}
            mcp_toolset {"messages":[{"content":[{"tool":{"definition":{"type":"mcp_toolset"}}}]}]}
            mcp_servers {"mcp_servers":[{"url":"https://a.invalid"}]}
            web_search_options {"web_search_options":{}}
            prompt {"prompt":{"id":"p"}}
            :online {"model":"m:online"}
            - {"mcp_servers": [], "web_search_options": null, "model": "m"}
            - {"tools":[{"type":"bash_20250124"},{"type":"tool_search_tool_bm25"}]}
            - {"tools":[{"name":"web_search","input_schema":{"type":"object","url":"a.invalid"}}]}
            - {"tools":[{"type":"shell","environment":{"type":"local"}}]}
        "#;
        assert_causes(cases, false);
    }

    #[test]
    fn a_url_is_refused_only_where_the_provider_would_fetch_it() {
        let cases = r#"
            url {"messages":[{"content":[{"image_url":{"url":"https://a.invalid"}}]}]}
            url {"messages":[{"content":[{"content":[{"source":{"url":"https://a.invalid"}}]}]}]}
            file_url {"input":[{"output":[{"file_url":"https://a.invalid"}]}]}
            file_data {"messages":[{"content":[{"file":{"file_data":"https://a.invalid"}}]}]}
            - {"messages":[{"content":"{\"image_url\": \"https://a.invalid\"} \ud83c"}]}
            - {"messages":[{"content":[{"type":"tool_use","input":{"url":"https://a.invalid"}}]}]}
            - {"messages":[{"content":[{"source":{"type":"text","data":"https://a.invalid"}}]}]}
            - {"input":[{"content":[{"image_url":"data:image/png;base64,AA"},{"file_data":"A/A="}]}]}
            - {"input":["https://a.invalid"],"metadata":{"url":"https://a.invalid"}}
        "#;
        assert_causes(cases, false);
    }

    #[test]
    fn the_spelling_of_the_json_does_not_matter() {
        let cases = r#"
            mcp {"t\u006fols" : [ { "Type" : "mcp" } ]}
            mcp {"tools":[{"type":"mcp","type":"function"}],"tools":[]}
            mcp {"user":"}\\","":"\ud83c\"{","tools":[{"type":"mcp"}]}
            image_url {"input":[{"image_url":"https\u003a//a\u002einvalid"}]}
        "#;
        assert_causes(cases, false);
    }

    #[test]
    fn geminis_format_has_the_same_rules() {
        let cases = r#"
            urlContext {"tools":[{"functionDeclarations":[],"urlContext":{}}]}
            google_search {"generate_content_request":{"tools":{"google_search":{}}}}
            fileUri {"requests":[{"content":{"parts":[{"fileData":{"fileUri":"gs://a/b"}}]}}]}
            - {"tools":[{"function_declarations":[{"name":"web_fetch"}],"googleSearch":null}]}
            - {"contents":[{"parts":[{"functionCall":{"args":{"url":"https://a.invalid"}}}]}]}
            - {"contents":[{"parts":[{"functionResponse":{"response":{"url":"a.invalid"}}}]}]}
        "#;
        assert_causes(cases, true);
    }
}
