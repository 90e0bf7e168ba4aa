//! Asks a provider's free route for the size of a call's input.

use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;

use crate::endpoint::Endpoint;
use crate::incoming::Call;
use crate::named_input;
use crate::request::ModelRequest;
use crate::state::Gateway;
use crate::store::Counter;
use crate::unmetered;

const TIMEOUT: Duration = Duration::from_secs(10);

/// The members that OpenAI and Anthropic count. Their routes refuse most others.
const COUNTED: [&str; 12] = [
    "input",
    "instructions",
    "conversation",
    "previous_response_id",
    "reasoning",
    "text",
    "truncation",
    "messages",
    "system",
    "thinking",
    "tools",
    "tool_choice",
];

/// The input tokens, or `None` if the provider does not count them.
pub async fn of(gateway: &Gateway, call: &Call, counter: &Counter) -> Option<u32> {
    let counting = Call {
        request: Arc::new(counting_request(&call.request)?),
        // The admission has checked who owns them.
        objects: Vec::new(),
        ..call.clone()
    };
    let provider = gateway.providers.get(&counter.provider)?;
    let sent = unmetered::count_at(gateway, &counting, provider, &counter.upstream);
    let response = tokio::time::timeout(TIMEOUT, sent).await.ok()?.ok()?.json();
    let tokens = response.get("input_tokens").or(response.get("totalTokens"));
    tokens?.as_u64().filter(|it| *it > 0)?.try_into().ok()
}

fn counting_request(request: &ModelRequest) -> Option<ModelRequest> {
    let route = named_input::counting_route(request)?;
    let mut members = vec![format!("\"model\":{}", Value::from(request.model.as_str()))];
    if route == Endpoint::CountContent {
        members.push(format!("\"generateContentRequest\":{}", request.text()));
    } else {
        let member = |name: &&str| Some(format!("\"{name}\":{}", request.raw(name)?));
        members.extend(COUNTED.iter().filter_map(member));
    }
    ModelRequest::parse(route, format!("{{{}}}", members.join(",")).into_bytes()).ok()
}
