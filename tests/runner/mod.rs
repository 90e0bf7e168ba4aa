//! `devart agent run`, against the real API and gateway.

pub mod assignments;
mod check;
mod files;
mod interruptions;
pub mod issues;
mod outages;
mod outcomes;
mod provider_fetch;
mod resume;
mod reviews;
mod tasks;
mod tools;
mod workspace;

use std::fs::File;

use anyhow::{Context, Result};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::{Value, json};
use tokio::process::{Child, Command};
use uuid::Uuid;

use crate::support::api::Api;
use crate::support::cli::Folder;
use crate::support::database::Agent;
use crate::support::gateway::{Gateway, MockProvider};
use crate::support::http::Http;
use crate::support::wait::eventually;
use crate::support::{Database, program, queue};

/// The start of a Python agent: its task, and requests to the gateway.
const PRELUDE: &str = r#"
import json, os, urllib.request
task = json.load(open(os.environ["DEVART_TASK_FILE"]))
def post(url, body):
    headers = {"Authorization": "Bearer " + os.environ["DEVART_GATEWAY_KEY"],
               "Content-Type": "application/json", "Accept": "application/json, text/event-stream",
               "MCP-Protocol-Version": "2025-06-18"}
    request = urllib.request.Request(url, json.dumps(body).encode(), headers)
    return urllib.request.urlopen(request).read().decode()
def chat(model):
    body = {"model": model, "messages": [{"role": "user", "content": "Hi"}]}
    return post(os.environ["OPENAI_BASE_URL"] + "/chat/completions", body)
"#;

/// A control plane with one agent.
pub struct World {
    pub api: Api,
    _gateway: Gateway,
    pub provider: MockProvider,
    pub agent: Agent,
    pub admin: Http,
    pub folder: Folder,
    pub db: Database,
}

impl World {
    pub async fn start() -> Result<Self> {
        Self::start_in(Folder::new()?, &[], &[]).await
    }

    /// One whose gateway has the tool server `mail`.
    pub async fn with_mail() -> Result<Self> {
        let folder = Folder::new()?;
        let script = folder.write("mail_server.py", include_str!("mail_server.py"))?;
        let mail = json!({"command": "/usr/bin/python3", "args": [script, folder.path("")]});
        let config = folder.write(
            "mcp.json",
            json!({"mcpServers": {"mail": mail}}).to_string(),
        )?;
        Self::start_in(folder, &[("GATEWAY_MCP_CONFIG", config.as_str())], &[]).await
    }

    async fn start_in(
        folder: Folder,
        of_gateway: &[(&str, &str)],
        of_api: &[(&str, &str)],
    ) -> Result<Self> {
        let (db, provider) = (Database::create().await?, MockProvider::start(0).await?);
        let gateway = Gateway::start_with(&db, &provider.url, of_gateway).await?;
        let variables = [&[("GATEWAY_URL", gateway.url.as_str())], of_api].concat();
        let api = Api::start_with(&db.authenticator_url(), &variables).await?;
        Ok(Self {
            admin: api.client(db.person("admin").await?),
            agent: db.agent(&["coding"]).await?,
            folder,
            api,
            _gateway: gateway,
            provider,
            db,
        })
    }

    /// A runner that also takes tasks without a capability. Unless the arguments have `--sandbox`,
    /// it has none, so it needs no user namespaces and shares the test's files.
    pub fn command(&self, arguments: &[&str]) -> Result<Command> {
        let flags: &[&str] = match arguments.contains(&"--sandbox") {
            true => &["--general-tasks"],
            false => &["--general-tasks", "--no-sandbox"],
        };
        self.command_with_only(&[flags, arguments].concat())
    }

    /// `devart agent run` as this world's agent, in its folder.
    pub fn command_with_only(&self, arguments: &[&str]) -> Result<Command> {
        let mut command = Command::new(program::path("devart")?);
        command
            .args(["agent", "run"])
            .args(arguments)
            .current_dir(self.folder.path(""))
            .env_clear()
            .env("PATH", "/usr/bin:/bin")
            .env("DEVART_ROOT", "/tmp")
            .env("HOME", self.folder.path(""))
            .env("TMPDIR", self.folder.path(""))
            .env("DEVART_API_URL", &self.api.url)
            .env("DEVART_API_KEY", &self.agent.key)
            .stdout(File::create(self.folder.path("runner.log"))?)
            .kill_on_drop(true);
        Ok(command)
    }

    /// Starts a runner of this shell script.
    pub fn run(&self, options: &[&str], script: &str) -> Result<Child> {
        let arguments = [options, &["--", "sh", "-c", script]].concat();
        Ok(self.command(&arguments)?.spawn()?)
    }

    pub async fn create(&self, arguments: Value) -> Result<Uuid> {
        Ok(queue::create(&self.db.owner, arguments).await?)
    }

    /// Waits until the task has this status.
    pub async fn reaches(&self, id: Uuid, status: &str) -> queue::Task {
        eventually(&format!("the task is {status}"), async || {
            let task = queue::task(&self.db.owner, id).await.ok()?;
            (task.status == status).then_some(task)
        })
        .await
    }

    pub async fn log(&self, id: Uuid) -> Result<Vec<String>> {
        let page = self
            .admin
            .get(&format!("/api/tasks/{id}/logs"))
            .await?
            .expect(200);
        let lines = page["items"].as_array().context("log lines")?.iter();
        Ok(lines
            .filter_map(|it| Some(it["message"].as_str()?.to_owned()))
            .collect())
    }

    /// Waits until the task's log has this.
    pub async fn logs(&self, id: Uuid, text: &str) {
        eventually(&format!("the task logs {text}"), async || {
            let log = self.log(id).await.ok()?;
            log.concat().contains(text).then_some(())
        })
        .await;
    }

    pub fn emails_sent(&self) -> usize {
        let sent = std::fs::read_to_string(self.folder.path("sent"));
        sent.unwrap_or_default().lines().count()
    }

    /// Waits until the runner has printed this.
    pub async fn prints(&self, text: &str) {
        eventually(&format!("the runner prints {text}"), async || {
            let printed = std::fs::read_to_string(self.folder.path("runner.log")).ok()?;
            printed.contains(text).then_some(())
        })
        .await;
    }

    /// Approves every pending request.
    pub async fn approve(&self) -> Result<u64> {
        let mut admin = self.db.session_as(self.db.person("admin").await?).await?;
        let approve = "select devart.decide_approval(id, 'approve')
                       from devart.approvals where status = 'PENDING'";
        Ok(sqlx::query(approve)
            .execute(&mut admin)
            .await?
            .rows_affected())
    }
}

pub fn terminate(runner: &Child) -> Result<()> {
    let id = runner.id().context("the runner has ended")?;
    Ok(kill(Pid::from_raw(id.try_into()?), Signal::SIGTERM)?)
}
