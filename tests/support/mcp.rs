//! A client of the API's MCP endpoint.

use anyhow::{Context, Result};
use reqwest::Method;
use serde_json::{Value, json};

use crate::support::Agent;
use crate::support::api::Api;
use crate::support::http::{Answer, Http, send};
use crate::support::queue::Claim;

pub async fn request(client: &Http, method: &str, params: Value) -> Result<Answer> {
    let body = json!({"jsonrpc": "2.0", "id": 1, "method": method, "params": params});
    let request = client
        .request(Method::POST, "/mcp")
        .header("host", "devart.example.org")
        .header("accept", "application/json, text/event-stream")
        .header("mcp-protocol-version", "2025-06-18");
    send(request.json(&body)).await
}

pub async fn call(client: &Http, tool: &str, arguments: Value) -> Result<Value> {
    let params = json!({"name": tool, "arguments": arguments});
    Ok(request(client, "tools/call", params).await?.expect(200))
}

/// The result of a call that must succeed.
pub async fn result(client: &Http, tool: &str, arguments: Value) -> Result<Value> {
    let response = call(client, tool, arguments).await?;
    assert_eq!(response["result"]["isError"], false, "{tool}: {response}");
    Ok(response["result"]["structuredContent"].clone())
}

/// What the model is told about a call that must fail.
pub async fn failure(client: &Http, tool: &str, arguments: Value) -> Result<String> {
    let response = call(client, tool, arguments).await?;
    assert_eq!(response["result"]["isError"], true, "{tool}: {response}");
    let text = response["result"]["content"][0]["text"].as_str();
    Ok(text.context("a message")?.to_owned())
}

/// A token for the whole attempt.
pub async fn task_token(api: &Api, agent: &Agent, held: &Claim) -> Result<String> {
    let path = format!("/api/tasks/{}/token", held.task_id);
    let lease = json!({"lease_token": held.lease_token});
    let issued = api.agent(agent).post(&path, lease).await?.expect(200);
    Ok(issued["token"].as_str().context("a token")?.to_owned())
}
