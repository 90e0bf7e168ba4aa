//! Tool calls that a prompt dictates, in lines of the form `call TOOL {json}`. The mock makes them
//! in order, one per turn, and then quotes the last result.

use serde_json::Value;

/// The mock's next turn.
pub enum Turn {
    Call { tool: String, arguments: String },
    Quote(String),
}

/// `None` if the request has no tools, or no user message has such lines.
pub fn next_turn(request: &Value) -> Option<Turn> {
    tools(request).next()?;
    let messages = conversation(request);
    let (at, calls) = messages
        .iter()
        .enumerate()
        .rev()
        .find_map(|(at, message)| {
            let is_prompt =
                (message["role"] == "user" || message.is_string()) && !is_result(message);
            let calls: Vec<Turn> = text(message).lines().filter_map(call).collect();
            (is_prompt && !calls.is_empty()).then_some((at, calls))
        })?;
    let results: Vec<&Value> = messages[at..].iter().filter(|it| is_result(it)).collect();
    let quote = || {
        Some(Turn::Quote(format!(
            "The tool returned: {}",
            text(results.last()?)
        )))
    };
    calls.into_iter().nth(results.len()).or_else(quote)
}

/// The request's tools with their namespaces. For newer models, Codex lists them in an input item.
pub fn tools(request: &Value) -> impl Iterator<Item = (&Value, Option<&Value>)> {
    let items = conversation(request).iter();
    let lists = items.filter(|it| it["type"] == "additional_tools");
    let lists = [request].into_iter().chain(lists);
    let offered = lists.filter_map(|it| it["tools"].as_array()).flatten();
    offered.flat_map(|it| match it["tools"].as_array() {
        Some(group) => group.iter().map(|tool| (tool, it.get("name"))).collect(),
        None => vec![(it.get("function").unwrap_or(it), None)],
    })
}

/// How many results of tools the conversation has.
pub fn results(request: &Value) -> usize {
    conversation(request)
        .iter()
        .filter(|it| is_result(it))
        .count()
}

pub fn is_result(message: &Value) -> bool {
    message["role"] == "tool"
        || message["type"] == "function_call_output"
        || message["type"] == "custom_tool_call_output"
        || message["content"][0]["type"] == "tool_result"
}

fn conversation(request: &Value) -> &[Value] {
    match request.get("messages").unwrap_or(&request["input"]) {
        Value::Array(messages) => messages,
        text => std::slice::from_ref(text),
    }
}

fn call(line: &str) -> Option<Turn> {
    let (tool, arguments) = line.trim().strip_prefix("call ")?.split_once(' ')?;
    let (tool, arguments) = (tool.to_owned(), arguments.trim().to_owned());
    arguments
        .starts_with('{')
        .then_some(Turn::Call { tool, arguments })
}

fn text(part: &Value) -> String {
    match part {
        Value::String(text) => text.clone(),
        Value::Array(parts) => parts.iter().map(text).collect::<Vec<_>>().join("\n"),
        Value::Object(_) => ["content", "text", "output"]
            .map(|it| text(&part[it]))
            .concat(),
        _ => String::new(),
    }
}
