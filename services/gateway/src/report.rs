//! Tells the database that this gateway runs, and makes the test calls that admins request. Tests
//! come through the database because the API may have no network path to the gateway.

use std::sync::Arc;
use std::time::Duration;

use axum::http::HeaderMap;
use axum::response::Response;
use serde_json::json;
use tokio::sync::oneshot;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::credential::{Credential, Secret};
use crate::endpoint::Endpoint;
use crate::error::GatewayError;
use crate::incoming::Call;
use crate::relay::error_message;
use crate::request::ModelRequest;
use crate::state::Gateway;
use crate::store::ModelTest;
use crate::tags::Tags;

const INTERVAL: Duration = Duration::from_secs(1);

/// The timeout of a test call. It is shorter than the API's wait for the result.
const TEST_TIMEOUT: Duration = Duration::from_secs(22);

/// The output cap of a test call, which leaves a reasoning model room to think.
const TEST_CAP: u32 = 256;

/// Reports until `shutdown`, then signs off.
pub async fn run(
    gateway: Arc<Gateway>,
    port: u16,
    tool_servers: Vec<String>,
    shutdown: CancellationToken,
) {
    let host = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    let details = json!({
        "name": format!("{}:{port}", host.trim()),
        "version": env!("CARGO_PKG_VERSION"),
        "tool_servers": tool_servers,
    });
    let (id, providers) = (
        Uuid::from_bytes(rand::random()),
        gateway.providers.summary(),
    );
    let reporting = async {
        loop {
            match gateway.store.report(id, Some(&providers), &details).await {
                Ok(tests) => {
                    for test in tests {
                        gateway.tasks.spawn(run_test(Arc::clone(&gateway), test));
                    }
                }
                Err(error) => tracing::debug!(%error, "could not report to the database: {error}"),
            }
            tokio::time::sleep(INTERVAL).await;
        }
    };
    shutdown.run_until_cancelled(reporting).await;
    // If this fails, the report expires by itself.
    let _ = timeout(INTERVAL, gateway.store.report(id, None, &details)).await;
}

async fn run_test(gateway: Arc<Gateway>, test: ModelTest) {
    let (call_id, error) = match call(&gateway, &test).await {
        Ok(response) => {
            let (head, body) = response.into_parts();
            let body = axum::body::to_bytes(body, usize::MAX)
                .await
                .unwrap_or_default();
            let body = String::from_utf8_lossy(&body);
            let has_failed =
                !head.status.is_success() || !crate::wire::parse(&body)["error"].is_null();
            let call_id = head.headers.get("x-devart-call-id");
            (
                call_id.and_then(|it| it.to_str().ok()?.parse().ok()),
                has_failed.then(|| error_message(&body).replace('\0', "")),
            )
        }
        Err(error) => (None, Some(error.message)),
    };
    if let Err(error) = gateway.store.finish_test(test.id, call_id, error).await {
        tracing::warn!(%error, "could not record the test of a model: {error}");
    }
}

async fn call(gateway: &Arc<Gateway>, test: &ModelTest) -> Result<Response, GatewayError> {
    let provider = gateway.providers.get(&test.provider);
    let provider =
        provider.ok_or_else(|| GatewayError::unknown_provider(&test.name, &test.provider))?;
    let (upstream, messages) = (
        &test.upstream,
        json!([{"role": "user", "content": "Say OK."}]),
    );
    let cap = provider.chat_cap_name(upstream);
    let (endpoint, mut body) = if provider.is_anthropic() {
        (
            Endpoint::Messages,
            json!({"messages": messages, "max_tokens": TEST_CAP}),
        )
    } else if provider.is_gemini() {
        let content = json!({"role": "user", "parts": [{"text": "Say OK."}]});
        let config = json!({"maxOutputTokens": TEST_CAP});
        match upstream.contains("embed") {
            true => (Endpoint::EmbedContent, json!({"content": content})),
            false => (
                Endpoint::GenerateContent,
                json!({"contents": [content], "generationConfig": config}),
            ),
        }
    } else if upstream.contains("embed") {
        (Endpoint::Embeddings, json!({"input": "OK"}))
    } else if cap != "max_tokens" && (upstream.contains("codex") || upstream.contains("-pro")) {
        // OpenAI serves these models only through the Responses API.
        (
            Endpoint::Responses,
            json!({"input": messages, "max_output_tokens": TEST_CAP}),
        )
    } else {
        (Endpoint::Chat, json!({"messages": messages, cap: TEST_CAP}))
    };
    body["model"] = json!(test.name);
    let call = Call {
        other_models: [].into(),
        objects: Vec::new(),
        uploads: Vec::new(),
        billed_tools: [].into(),
        named_input: None,
        is_codex: false,
        caller: Credential {
            task_id: None,
            key_id: None,
            secret: Secret::Plain([0; 32]),
            masked: None,
        },
        request: Arc::new(ModelRequest::parse(endpoint, body.to_string().into())?),
        query: None,
        headers: HeaderMap::new(),
        tags: Tags::new(),
        is_retry: false,
        test_of: Some(test.id),
    };
    let (client, response) = oneshot::channel();
    gateway.tasks.spawn(call.run(Arc::clone(gateway), client));
    let response = timeout(TEST_TIMEOUT, response)
        .await
        .ok()
        .and_then(Result::ok);
    response.ok_or_else(|| GatewayError::unreachable(&test.provider, "the test timed out"))
}
