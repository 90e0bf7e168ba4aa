//! The real bridge to GitHub as a process of its own, whose log is kept.

use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::OnceLock;
use std::thread::JoinHandle;
use std::time::Duration;

use anyhow::{Context, Result};
use devart_mocks::github;
use devart_stack::ports;

use super::database::Database;
use super::http::Http;
use super::program::{self, ask_to_stop, collect};
use super::wait::{eventually, within};

/// A token of the tests. Nothing that we write may contain it.
pub const TOKEN: &str = "github_pat_of-the-tests";

/// Lets the five minutes after each push and each merge pass.
pub const HURRY: &str = "with merged as (
        update devart_private.pull_actions set finished_at = now() - interval '6 min'
        where is_watched and state = 'done' and finished_at > now() - interval '5 min')
    update devart_private.pull_readings set quiet_since = now() - interval '6 min'
    where quiet_since > now() - interval '5 min'";
/// The settings of a bridge that has only [`TOKEN`].
pub const ONLY_TOKEN: [(&str, &str); 3] = [
    ("GITHUB_APP_ID", ""),
    ("GITHUB_APP_PRIVATE_KEY", ""),
    ("GITHUB_BRIDGE_TOKEN", TOKEN),
];

/// A running bridge; dropping it kills it.
pub struct GithubBridge {
    child: Child,
    log: Vec<JoinHandle<String>>,
    health: Http,
    url: String,
}

/// The App's private key.
pub fn private_key() -> &'static str {
    static KEY: OnceLock<String> = OnceLock::new();
    KEY.get_or_init(github::private_key)
}

impl GithubBridge {
    /// A bridge that has an App at this API, with short waits.
    pub async fn start(database: &Database, api_url: &str) -> Result<Self> {
        Self::start_with(database, api_url, &[]).await
    }

    /// A bridge with further environment variables.
    pub async fn start_with(
        database: &Database,
        api_url: &str,
        variables: &[(&str, &str)],
    ) -> Result<Self> {
        let mut bridge = Self::launch(&database.bridge_url("github"), api_url, variables)?;
        bridge.wait_until_it_answers().await;
        Ok(bridge)
    }

    /// A bridge that need not reach anything yet.
    pub fn launch(database: &str, api_url: &str, variables: &[(&str, &str)]) -> Result<Self> {
        let bind = format!("127.0.0.1:{}", ports::any_free()?);
        let mut child = Command::new(program::path("devart-github")?)
            .env("BRIDGE_DATABASE_URL", database)
            .env("BRIDGE_BIND", &bind)
            .env("GITHUB_APP_ID", "1")
            .env("GITHUB_APP_PRIVATE_KEY", private_key())
            .env("GITHUB_BRIDGE_TOKEN", "")
            .env("GITHUB_API_URL", api_url)
            .env("GITHUB_NEW_PULL_INTERVAL_MS", "0")
            .env("OUTBOX_RETRY_BASE_MS", "1")
            // Twenty failures of one message would otherwise delay it by minutes.
            .env("OUTBOX_RETRY_MAX_MS", "5000")
            // Each of its twelve topics polls, which at shorter intervals keeps a core busy.
            .env("OUTBOX_POLL_MS", "200")
            .env("RUST_LOG", "trace")
            .envs(variables.iter().copied())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .context("starting devart-github")?;
        let log = vec![
            collect(child.stdout.take().context("its output")?),
            collect(child.stderr.take().context("its errors")?),
        ];
        let url = format!("http://{bind}");
        let health = Http::new(url.clone());
        Ok(Self {
            child,
            log,
            health,
            url,
        })
    }

    async fn wait_until_it_answers(&mut self) {
        let (health, child) = (&self.health, &mut self.child);
        eventually("the bridge answers", async || {
            let ended = child.try_wait().expect("the bridge is our child");
            assert!(ended.is_none(), "devart-github ended: {ended:?}");
            health.get("/readyz").await.ok().map(drop)
        })
        .await;
    }

    /// The value for `API_GITHUB_BRIDGE_URL`.
    pub fn url(&self) -> String {
        self.url.clone()
    }

    /// What it says of its readiness.
    pub async fn readiness(&self) -> Result<String> {
        Ok(self.health.get("/readyz").await?.text)
    }

    /// Ends it as a crash does; gives what it logged.
    pub fn kill(mut self) -> String {
        let _ = self.child.kill();
        let _ = self.child.wait();
        self.log()
    }

    /// Ends it as a supervisor does; gives how it ended and what it logged.
    pub async fn stop(mut self) -> (ExitStatus, String) {
        ask_to_stop(&self.child);
        let child = &mut self.child;
        let status = within(Duration::from_secs(20), "the bridge ends", async || {
            child.try_wait().expect("the bridge is our child")
        })
        .await;
        (status, self.log())
    }

    fn log(&mut self) -> String {
        let parts = self.log.drain(..);
        parts.map(|it| it.join().expect("no panic")).collect()
    }
}

impl Drop for GithubBridge {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
