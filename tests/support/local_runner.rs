//! The real runner of sandboxes on this machine, `devart-sandbox`, as a process of its own.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::{Child, Command, ExitStatus};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use devart_stack::ports;
use serde_json::Value;
use uuid::Uuid;

use super::database::Database;
use super::hosts::Hosts;
use super::http::{Answer, Http};
use super::wait::{eventually, within};
use super::{process_log, program, sandboxes};

/// What the API and the runner know each other by.
const SECRET: &str = "a secret between them";

/// A running one; dropping it kills it, and all that runs in its sandboxes.
pub struct LocalRunner {
    child: Child,
    port: u16,
    url: String,
    /// Where the program is: as root it is run by a user who cannot enter root's home.
    folder: PathBuf,
    /// As the API, which knows the secret.
    pub api: Http,
    /// As somebody who does not.
    pub stranger: Http,
}

impl LocalRunner {
    /// One that makes the sandboxes of a test's database.
    pub async fn start(database: &Database) -> Result<Self> {
        Self::start_among(database, None).await
    }

    /// The same where names lead as this hosts file says at the moment.
    pub async fn start_with_hosts(database: &Database, hosts: &Hosts) -> Result<Self> {
        Self::start_among(database, Some(hosts)).await
    }

    async fn start_among(database: &Database, hosts: Option<&Hosts>) -> Result<Self> {
        let folder = std::env::temp_dir().join(format!("devart-runner-{}", Uuid::now_v7()));
        fs::create_dir(&folder)?;
        fs::set_permissions(&folder, fs::Permissions::from_mode(0o755))?;
        let own = folder.join("devart-sandbox");
        program::copy("devart-sandbox", &own)?;
        let command = hosts.map_or_else(|| Command::new(&own), |it| it.apply_to(&own));
        let runner = Self::launch(database, command, folder).await?;
        if let Some(trouble) = trouble(database).await? {
            bail!("this machine makes no sandboxes: {trouble}");
        }
        Ok(runner)
    }

    /// The same where nobody may make namespaces: in a sandbox itself.
    pub async fn start_unable(database: &Database) -> Result<Self> {
        let folder = std::env::temp_dir().join(format!("devart-unable-{}", Uuid::now_v7()));
        fs::create_dir(&folder)?;
        let mut command = Command::new("bwrap");
        command
            .args(["--unshare-user", "--disable-userns", "--dev-bind", "/", "/"])
            .args(["--die-with-parent", "--"])
            .arg(program::path("devart-sandbox")?);
        Self::launch(database, command, folder).await
    }

    async fn launch(database: &Database, mut command: Command, folder: PathBuf) -> Result<Self> {
        let port = ports::any_free()?;
        let bind = format!("127.0.0.1:{port}");
        let child = command
            .env("BRIDGE_BIND", &bind)
            .env("BRIDGE_DATABASE_URL", database.bridge_url("kubernetes"))
            .env("SANDBOX_SECRET", SECRET)
            .env("RUST_LOG", "info,devart_sandbox=debug")
            .stdout(process_log::keep(port)?)
            .spawn()
            .context("starting devart-sandbox")?;
        let url = format!("http://{bind}");
        let stranger = Http::new(url.clone());
        let mut runner = Self {
            child,
            port,
            url,
            folder,
            api: stranger.with_token(SECRET),
            stranger,
        };
        runner.wait_until_ready().await;
        Ok(runner)
    }

    /// What an API learns about it.
    pub fn settings(&self) -> [(&'static str, &str); 2] {
        [
            ("API_SANDBOX_URL", &self.url),
            ("API_SANDBOX_SECRET", SECRET),
        ]
    }

    async fn wait_until_ready(&mut self) {
        let (http, child, port) = (&self.api, &mut self.child, self.port);
        eventually("the runner is ready", async || {
            let ended = child.try_wait().expect("it is our child");
            let log = || process_log::tail(port);
            assert!(
                ended.is_none(),
                "devart-sandbox ended: {ended:?}\n{}",
                log()
            );
            let answer = http.get("/readyz").await.ok()?;
            (answer.status == 200).then_some(())
        })
        .await;
    }

    /// Asks for a command in a sandbox, which may be refused.
    pub async fn ask(&self, id: Uuid, command: &[&str]) -> Result<Answer> {
        sandboxes::ask(&self.api, id, command).await
    }

    /// Runs a command in a sandbox, and gives what came of it.
    pub async fn run(&self, id: Uuid, command: &[&str]) -> Result<Value> {
        Ok(self.ask(id, command).await?.expect(200))
    }

    /// Runs a script of the shell that must end well, and gives what it wrote.
    pub async fn sh(&self, id: Uuid, script: &str) -> Result<String> {
        sandboxes::sh(&self.api, id, script).await
    }

    /// Ends it as a crash does.
    pub fn kill(&mut self) -> Result<()> {
        self.child.kill()?;
        self.child.wait()?;
        Ok(())
    }

    /// Ends it as a supervisor does, and waits.
    pub async fn stop(&mut self) -> ExitStatus {
        program::ask_to_stop(&self.child);
        let child = &mut self.child;
        within(Duration::from_secs(20), "it ends", async || {
            child.try_wait().expect("it is our child")
        })
        .await
    }
}

impl Drop for LocalRunner {
    fn drop(&mut self) {
        let _ = self.kill();
        let _ = fs::remove_dir_all(&self.folder);
        process_log::forget(self.port);
    }
}

/// What keeps the runner of a database from making sandboxes.
pub async fn trouble(database: &Database) -> sqlx::Result<Option<String>> {
    sqlx::query_scalar("select r.trouble from devart_private.sandbox_runners r")
        .fetch_one(&database.owner)
        .await
}
