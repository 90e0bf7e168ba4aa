//! Refuses requests that make a provider reach other hosts, if the task's token forbids that.

use axum::http::StatusCode;

use crate::credential::{Credential, Secret};
use crate::error::GatewayError;
use crate::request::ModelRequest;
use crate::walk::{Place, normalized, walk};

/// The types of tools, without a date, that run in the client or have no network. Providers keep
/// adding tools, so all others are refused. `local` is the environment of a `shell`.
const OFFLINE_TOOLS: [&str; 27] = [
    "advisor",
    "apply_patch",
    "bash",
    "browser_toolset",
    "clock",
    "code_execution",
    "computer",
    "computer_toolset",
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
    "video_read",
    "wait",
];

pub fn check(caller: &Credential, request: &ModelRequest) -> Result<(), GatewayError> {
    if !matches!(caller.secret, Secret::NoProviderFetch(_)) {
        return Ok(());
    }
    let Some(cause) = find(request.text(), request.route.is_gemini()) else {
        return Ok(());
    };
    let message = format!(
        "This task may not have the provider fetch URLs, search the web or call MCP servers. \
         Remove `{cause:.60}` from the request and send files inline, or start the runner with \
         --allow-provider-fetch."
    );
    Err(GatewayError::new(
        StatusCode::FORBIDDEN,
        "provider_fetch_not_allowed",
        message,
    ))
}

/// The first member or tool type that asks for a fetch. `json` must be valid.
fn find(json: &str, is_gemini: bool) -> Option<&str> {
    walk(json, is_gemini).find_map(|it| match it.place {
        Place::Fetch if !is_off(it.json) => Some(it.name),
        Place::File if !is_inline(it.text()) => Some(it.name),
        Place::ToolType | Place::ReferencedType if !is_offline_tool(it.text()) => Some(it.text()),
        // OpenRouter searches the web for a model with this suffix.
        Place::Model if normalized(it.json).contains(":online") => Some(":online"),
        _ => None,
    })
}

/// Whether the JSON starts with a value that turns an option off.
fn is_off(json: &str) -> bool {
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
    fn a_configuration_update_is_judged_by_the_tools_that_it_adds() {
        let cases = r#"
            mcp {"input":[{"tools":{"add":[{"definition":{"type":"mcp"}}]}}]}
            mcp {"input":[{"tools":{"replace":[{"reference":{"type":"mcp"}}]}}]}
            mcp {"items":[{"tools":{"remove":[],"new":[{"type":"mcp"}]}}]}
            mcp {"input":[{"tools":{"type":"mcp"}}]}
            - {"input":[{"tools":{"remove":[{"type":"mcp"}]}}]}
            - {"input":[{"text":{"format":{"schema":{"properties":{"tool":{"type":"string"}}}}}}]}
            - {"input":[{"tools":{"add":[{"definition":{"type":"function","parameters":{"type":"object"}}}]}}]}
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
