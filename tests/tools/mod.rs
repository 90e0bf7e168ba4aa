//! Tool calls: MCP servers through the gateway, and function tools through the API.

mod approvals;
mod bad_input;
mod crashes;
mod functions;
mod keys;
mod liveness;
mod money;
mod oauth;
mod over_http;
mod policies;
mod projects;
mod rate_limits;
mod replay;
mod replay_misses;
mod rules;

use anyhow::{Context, Result};
use reqwest::Method;
use serde_json::{Value, json};
use sqlx::AssertSqlSafe;
use tokio::task::JoinHandle;

use crate::support::cli::Folder;
use crate::support::gateway::{Gateway, MockProvider};
use crate::support::http::{self, Answer, Http};
use crate::support::queue::{self, Claim};
use crate::support::wait::eventually;
use crate::support::{Agent, Database, run_sql};

const MAIL_TOKEN: &str = "the-token-of-the-mail-server";

/// A gateway with tool servers, and an agent. `mail`, `web` (untrusted) and `browser` (no replay)
/// are all `mail_server.py`.
pub struct World {
    pub gateway: Gateway,
    provider: MockProvider,
    agent: Agent,
    pub folder: Folder,
    pub db: Database,
}

impl World {
    pub async fn start() -> Result<Self> {
        let (db, folder) = (Database::create().await?, Folder::new()?);
        db.set("lease_seconds", json!(3600)).await?;
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tools/mail_server.py");
        let server = |untrusted: bool, replay: bool| {
            json!({
                "command": "/usr/bin/python3", "args": [script, folder.path("")],
                "env": {"MAIL": "${MAIL_TOKEN}"}, "untrusted": untrusted, "replay": replay,
                "identifiedBy": {"send_email": ["invoice"]},
            })
        };
        let servers = json!({"mcpServers": {
            "mail": server(false, true), "web": server(true, true), "browser": server(false, false),
            "missing": {"command": "/no/such/program"},
        }});
        folder.write("mcp.json", servers.to_string())?;
        let provider = MockProvider::start(0).await?;
        let world = Self {
            gateway: start_gateway(&db, &provider, &folder, &[]).await?,
            agent: db.agent(&[]).await?,
            provider,
            folder,
            db,
        };
        world
            .until("select count(*) = 4 from devart.tool_servers")
            .await;
        Ok(world)
    }

    /// Another gateway with the servers that `mcp.json` lists now.
    pub async fn replica(&self, variables: &[(&str, &str)]) -> Result<Gateway> {
        start_gateway(&self.db, &self.provider, &self.folder, variables).await
    }

    /// A new task that the agent has claimed, and a client with its token.
    pub async fn task(&self) -> Result<(Claim, Http)> {
        queue::create(&self.db.owner, json!({"title": "t"})).await?;
        self.claim().await
    }

    pub async fn claim(&self) -> Result<(Claim, Http)> {
        let claim = queue::claim(&self.db.owner, self.agent.id).await?;
        let claim = claim.context("a task to claim")?;
        let client = self.gateway.http.with_token(&self.token(&claim).await?);
        Ok((claim, client))
    }

    pub async fn token(&self, claim: &Claim) -> sqlx::Result<String> {
        sqlx::query_scalar("select devart.gateway_token($1, $2)")
            .bind(claim.task_id)
            .bind(claim.lease_token)
            .fetch_one(&self.db.owner)
            .await
    }

    pub async fn after_crash(&self, claim: &Claim) -> Result<(Claim, Http)> {
        queue::expire_lease(&self.db.owner, claim.task_id).await?;
        self.db.maintain().await?;
        self.claim().await
    }

    /// A supervisor decides the pending approval, and the agent claims the task again.
    pub async fn after(&self, decision: &str) -> Result<(Claim, Http)> {
        self.vote(&format!("decide_approval(id, '{decision}', 'Not today.')"))
            .await?;
        self.claim().await
    }

    /// A new supervisor calls a function on the pending approval.
    async fn vote(&self, function: &str) -> sqlx::Result<()> {
        let mut user = self
            .db
            .session_as(self.db.person("supervisor").await?)
            .await?;
        let vote =
            format!("select devart.{function} from devart.approvals where status = 'PENDING'");
        sqlx::query(AssertSqlSafe(vote))
            .fetch_one(&mut user)
            .await
            .map(drop)
    }

    async fn sql(&self, statements: &str) -> Result<()> {
        run_sql(&mut self.db.session().await?, statements.to_owned()).await?;
        Ok(())
    }

    /// The only value of a query, as JSON.
    async fn value(&self, query: &str) -> Result<Value> {
        let query = AssertSqlSafe(format!("select coalesce(to_jsonb(({query})), 'null')"));
        Ok(sqlx::query_scalar(query).fetch_one(&self.db.owner).await?)
    }

    async fn until(&self, query: &str) {
        eventually(query, async || {
            (self.value(query).await.ok()? == true).then_some(())
        })
        .await;
    }

    /// The calls that the servers have received, each as `[tool, arguments]`.
    fn received(&self) -> Vec<Value> {
        let log = std::fs::read_to_string(self.folder.path("calls")).unwrap_or_default();
        log.lines().flat_map(serde_json::from_str).collect()
    }

    /// Makes a call that the server receives and does not answer until `release`.
    async fn held_call(
        &self,
        client: &Http,
        tool: &'static str,
    ) -> Result<JoinHandle<Result<String>>> {
        self.folder.write("hold", "")?;
        let before = self.received().len();
        let held = spawn_call(client, tool);
        let has_it = async || (self.received().len() > before).then_some(());
        eventually("the server has the call", has_it).await;
        Ok(held)
    }

    /// Makes a call, and returns once the database has decided about it for the first time.
    async fn pending_call(
        &self,
        client: &Http,
        tool: &'static str,
    ) -> Result<JoinHandle<Result<String>>> {
        let mut lock = self.db.session().await?;
        run_sql(
            &mut lock,
            "begin; select from devart.tasks for update".to_owned(),
        )
        .await?;
        let pending = spawn_call(client, tool);
        self.until(
            "select count(*) > 0 from pg_stat_activity where datname = current_database()
               and wait_event_type = 'Lock' and query like '%begin_server_call%'",
        )
        .await;
        run_sql(&mut lock, "commit".to_owned()).await?;
        self.until(
            "select count(*) = 0 from pg_stat_activity where datname = current_database()
               and state = 'active' and query like 'select devart_private.begin_server_call%'",
        )
        .await;
        Ok(pending)
    }

    fn release(&self) -> std::io::Result<()> {
        std::fs::remove_file(self.folder.path("hold"))
    }
}

async fn start_gateway(
    db: &Database,
    provider: &MockProvider,
    folder: &Folder,
    more: &[(&str, &str)],
) -> Result<Gateway> {
    let config = folder.path("mcp.json");
    let variables = [("GATEWAY_MCP_CONFIG", &*config), ("MAIL_TOKEN", MAIL_TOKEN)];
    Gateway::start_with(db, &provider.url, &[&variables[..], more].concat()).await
}

async fn rpc(client: &Http, server: &str, method: &str, params: Value) -> Result<Answer> {
    let mut message = json!({"jsonrpc": "2.0", "method": method, "params": params});
    if !method.starts_with("notifications/") {
        message["id"] = json!(1);
    }
    let request = client.request(Method::POST, &format!("/mcp/{server}"));
    let request = request.header("accept", "application/json, text/event-stream");
    http::send(request.json(&message)).await
}

/// Calls `SERVER/TOOL` and returns its text, which begins with "Error: " for a tool error.
pub async fn call(client: &Http, tool: &str, arguments: Value) -> Result<String> {
    let (server, name) = tool.split_once('/').context("SERVER/TOOL")?;
    let params = json!({"name": name, "arguments": arguments});
    let response = rpc(client, server, "tools/call", params).await?;
    let result = &response.body["result"];
    let text = result["content"][0]["text"].as_str();
    let text = text.with_context(|| format!("{}: {}", response.status, response.text))?;
    Ok(if result["isError"] == true {
        format!("Error: {text}")
    } else {
        text.to_owned()
    })
}

/// Two tasks wait for the answer about the same change of their system prompts.
pub async fn two_tasks_meet_a_deploy(db: &Database) -> Result<()> {
    let agent = db.agent(&[]).await?;
    for title in ["Ada", "Bob"] {
        let task = queue::create(&db.owner, json!({"title": title})).await?;
        queue::start(&db.owner, task, agent.id).await?;
        let changed = json!([{"kind": "request", "key": "change:1", "grant": "prompt change 1",
            "changes": "the system prompt"}]);
        let ask = format!(
            "set role devart_owner;
             select devart_private.ask_about_changes('{task}', '{changed}', false)"
        );
        run_sql(&mut db.session().await?, ask).await?;
    }
    Ok(())
}

fn spawn_call(client: &Http, tool: &'static str) -> JoinHandle<Result<String>> {
    let client = client.clone();
    tokio::spawn(async move { call(&client, tool, json!({})).await })
}

async fn send_email(client: &Http) -> Result<String> {
    call(client, "mail/send_email", json!({})).await
}

#[track_caller]
fn ran(text: String) -> String {
    assert!(!text.starts_with("Error: "), "{text}");
    text
}

#[track_caller]
fn fails(text: String, cause: &str) {
    assert!(
        text.starts_with("Error: ") && text.contains(cause),
        "{text}"
    );
}

const WAITS: &str = "The task is waiting for approval";
const ALLOW_ALL: &str = "select devart.set_tool_rule('*/*', 'allow')";
