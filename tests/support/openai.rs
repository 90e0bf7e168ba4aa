//! The real bridge that embeds, as a process of its own.

use std::process::{Child, Command, Stdio};

use anyhow::{Context, Result};
use devart_stack::ports;

use super::database::Database;
use super::http::Http;
use super::program;
use super::wait::eventually;

/// A running bridge; dropping it kills it.
pub struct Embedder {
    child: Child,
    health: Http,
}

impl Embedder {
    /// A bridge that does the work itself.
    pub async fn start(database: &Database) -> Result<Self> {
        Self::start_with(database, &[]).await
    }

    /// A bridge that sends texts to a server like OpenAI's.
    pub async fn outside(database: &Database, url: &str) -> Result<Self> {
        let variables = [
            ("OPENAI_API_KEY", "key"),
            ("OPENAI_BASE_URL", url),
            ("OPENAI_EMBEDDING_MODEL", "text-embedding-ada-002"),
        ];
        Self::start_with(database, &variables).await
    }

    /// A bridge with further environment variables.
    pub async fn start_with(database: &Database, variables: &[(&str, &str)]) -> Result<Self> {
        let bind = format!("127.0.0.1:{}", ports::any_free()?);
        let child = Command::new(program::path("devart-openai")?)
            .env("BRIDGE_DATABASE_URL", database.bridge_url("openai"))
            .env("BRIDGE_BIND", &bind)
            .env("OUTBOX_POLL_MS", "50")
            .env("OUTBOX_RETRY_BASE_MS", "1")
            .env("RUST_LOG", "warn")
            .env_remove("OPENAI_API_KEY")
            .env_remove("OPENAI_BASE_URL")
            .env_remove("OPENAI_MODEL_DIR")
            .envs(variables.iter().copied())
            .stdout(Stdio::null())
            .spawn()
            .context("starting devart-openai")?;
        let mut bridge = Self {
            child,
            health: Http::new(format!("http://{bind}")),
        };
        bridge.wait_until_it_answers().await;
        Ok(bridge)
    }

    async fn wait_until_it_answers(&mut self) {
        let (health, child) = (&self.health, &mut self.child);
        eventually("the bridge answers", async || {
            let ended = child.try_wait().expect("the bridge is our child");
            assert!(ended.is_none(), "devart-openai ended: {ended:?}");
            health.get("/readyz").await.ok().map(drop)
        })
        .await;
    }

    /// Asks it to stop, as a supervisor does.
    pub fn ask_to_stop(&self) {
        program::ask_to_stop(&self.child);
    }

    /// Waits until it has ended by itself.
    pub async fn until_it_ends(mut self) {
        let child = &mut self.child;
        eventually("the bridge ends", async || {
            child.try_wait().expect("the bridge is our child")
        })
        .await;
    }

    /// What it says of its readiness.
    pub async fn readiness(&self) -> Result<String> {
        Ok(self.health.get("/readyz").await?.text)
    }
}

impl Drop for Embedder {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
