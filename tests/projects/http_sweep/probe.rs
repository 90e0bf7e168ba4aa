//! A request of the sweep, and its outcome in a form that can be compared.

use anyhow::{Context, Result, ensure};
use serde_json::{Map, Value, json};

use crate::api::permissions::fill;
use crate::api::permissions::table::MAY;
use crate::support::http::Http;
use crate::support::mcp;

/// The method of a probe whose path is the name of an MCP tool.
const TOOL: &str = "TOOL";

/// Its path and body have the placeholders of the permission table.
pub struct Probe {
    method: &'static str,
    path: String,
    body: String,
    pub only_reads: bool,
    pub is_public: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub struct Outcome {
    pub status: u16,
    pub content: String,
}

/// A test of the permission table ensures that it has every route of the OpenAPI document.
pub fn routes() -> Vec<Probe> {
    let probes = MAY.iter().map(|&(method, path, body, callers)| Probe {
        method,
        path: path.to_owned(),
        body: body.to_owned(),
        only_reads: method == "GET" || path.ends_with("/search"),
        is_public: callers.starts_with('+'),
    });
    probes.collect()
}

/// Each tool that the caller is offered, with its required arguments and with all that name B.
pub async fn tools(client: &Http) -> Result<Vec<Probe>> {
    let values = json!({
        "task_id": "{own}", "parent_task_id": "{own}", "lease_token": "{token}",
        "depends_on": ["{task}"], "run_id": "{open_run}", "workflow_run_id": "{open_run}",
        "name": "{flow}", "sandbox_id": "{sandbox}", "query": "document", "title": "t",
        "action": "ls", "command": ["ls"], "approval_id": "{used}",
    });
    let listed = mcp::request(client, "tools/list", json!({}))
        .await?
        .expect(200);
    let mut probes = Vec::new();
    for tool in listed["result"]["tools"].as_array().context("tools")? {
        let schema = &tool["inputSchema"];
        let mut all = values.as_object().context("an object")?.clone();
        all.retain(|name, _| schema["properties"].get(name).is_some());
        let mut required = Map::new();
        for name in schema["required"].as_array().into_iter().flatten() {
            let name = name.as_str().context("a name")?;
            let value = all
                .get(name)
                .with_context(|| format!("no value for {name}"))?;
            required.insert(name.to_owned(), value.clone());
        }
        let mut variants = vec![required, all];
        variants.dedup();
        for arguments in variants {
            probes.push(Probe {
                method: TOOL,
                path: tool["name"].as_str().context("a name")?.to_owned(),
                body: Value::Object(arguments).to_string(),
                only_reads: tool["annotations"]["readOnlyHint"] == true,
                is_public: false,
            });
        }
    }
    // A task token's request is always about its own task, and would end the token's lease.
    probes.retain(|it| it.path != "request_approval" || it.has_placeholder());
    Ok(probes)
}

impl Probe {
    pub fn name(&self) -> String {
        format!("{} {}", self.method, self.path)
    }

    pub fn text(&self) -> String {
        format!("{} {} ", self.path, self.body)
    }

    pub fn has_placeholder(&self) -> bool {
        let is_name = |rest: &str| rest.starts_with(|first: char| first.is_ascii_lowercase());
        self.text().split('{').skip(1).any(is_name)
    }

    pub async fn send(&self, client: &Http, things: &[(&str, String)]) -> Result<Outcome> {
        let body: Option<Value> = match self.body.as_str() {
            "" => None,
            body => Some(serde_json::from_str(&fill(body, things))?),
        };
        let answer = match self.method {
            TOOL => {
                let call = json!({"name": self.path, "arguments": body});
                mcp::request(client, "tools/call", call).await?
            }
            method => client.call(method, &fill(&self.path, things), body).await?,
        };
        let status = answer.status;
        ensure!(
            ![401, 429, 500].contains(&status),
            "{}: {}",
            self.name(),
            answer.said()
        );
        let succeeded = status < 300 && answer.body["result"]["isError"] != true;
        let content = match answer.body.pointer("/result/structuredContent") {
            // Two changes create different ids and keys.
            _ if succeeded && !self.only_reads => String::new(),
            Some(result) => timeless(result).to_string(),
            None if answer.body.is_null() => answer.text.clone(),
            None => timeless(&answer.body).to_string(),
        };
        Ok(Outcome { status, content })
    }
}

/// Without timestamps and ages, and with sorted lists, because hourly buckets move.
fn timeless(value: &Value) -> Value {
    match value {
        Value::String(text) if text.starts_with("20") && text.get(4..5) == Some("-") => Value::Null,
        Value::Array(items) => {
            let mut items: Vec<Value> = items.iter().map(timeless).collect();
            items.sort_by_cached_key(Value::to_string);
            Value::Array(items)
        }
        Value::Object(members) => {
            let kept = members
                .iter()
                .filter(|(name, _)| !name.ends_with("seconds"));
            Value::Object(
                kept.map(|(name, it)| (name.clone(), timeless(it)))
                    .collect(),
            )
        }
        other => other.clone(),
    }
}
