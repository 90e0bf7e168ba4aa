//! The real `devart-kubernetes` as a process of its own.

use std::process::{Child, Command};

use anyhow::{Context, Result};
use devart_stack::ports;
use serde_json::Value;
use uuid::Uuid;

use super::{ACCOUNT, HOME, World};
use crate::support::hosts::Hosts;
use crate::support::http::Http;
use crate::support::wait::eventually;
use crate::support::{process_log, program, sandboxes};

const SECRET: &str = "a-secret-that-the-api-shows";

/// A running bridge; dropping it kills it.
pub struct Bridge {
    child: Child,
    port: u16,
    url: String,
    /// As the API, which knows the secret.
    pub api: Http,
}

impl Bridge {
    /// One that asks the API server at this address, and answers; whether it can make anything is
    /// another question.
    pub async fn start(world: &World<'_>, url: &str, settings: &[(&str, &str)]) -> Result<Self> {
        let program = Command::new(program::path("devart-kubernetes")?);
        Self::launch(world, url, settings, program).await
    }

    /// The same where names lead as this hosts file says at the moment.
    pub async fn start_with_hosts(
        world: &World<'_>,
        settings: &[(&str, &str)],
        hosts: &Hosts,
    ) -> Result<Self> {
        let program = hosts.apply_to(&program::path("devart-kubernetes")?);
        let url = world.cluster.servers.url();
        Self::launch(world, &url, settings, program).await
    }

    async fn launch(
        world: &World<'_>,
        url: &str,
        settings: &[(&str, &str)],
        mut program: Command,
    ) -> Result<Self> {
        let port = ports::any_free()?;
        let bind = format!("127.0.0.1:{port}");
        let servers = &world.cluster.servers;
        let token = servers.token(HOME, ACCOUNT).await?;
        // Ports come again, also while another bridge still reads.
        let config = servers.kubeconfig(&format!("bridge-{}", Uuid::now_v7()), url, &token)?;
        let child = program
            .env("BRIDGE_BIND", &bind)
            .env("BRIDGE_DATABASE_URL", world.db.bridge_url("kubernetes"))
            .env("SANDBOX_SECRET", SECRET)
            .env("KUBERNETES_CONFIG", config)
            .env("KUBERNETES_NAMESPACE", &world.namespace)
            .env("KUBERNETES_STORAGE_CLASS", "none")
            .env("KUBERNETES_PROBE_IMAGE", "none")
            .env("RUST_LOG", "info,devart_kubernetes=debug")
            .envs(settings.iter().copied())
            .stdout(process_log::keep(port)?)
            .spawn()
            .context("starting devart-kubernetes")?;
        let url = format!("http://{bind}");
        let api = Http::new(url.clone()).with_token(SECRET);
        let mut bridge = Self {
            child,
            port,
            url,
            api,
        };
        bridge.wait_until_it_answers().await;
        Ok(bridge)
    }

    /// What an API learns about it.
    pub fn settings(&self) -> [(&'static str, &str); 2] {
        [
            ("API_SANDBOX_URL", &self.url),
            ("API_SANDBOX_SECRET", SECRET),
        ]
    }

    async fn wait_until_it_answers(&mut self) {
        let (api, child, port) = (&self.api, &mut self.child, self.port);
        eventually("the bridge answers", async || {
            let ended = child.try_wait().expect("it is our child");
            assert!(ended.is_none(), "it ended:\n{}", process_log::tail(port));
            api.get("/healthz").await.ok().map(drop)
        })
        .await;
    }

    /// The end of its log.
    pub fn log_tail(&self) -> String {
        process_log::tail(self.port)
    }

    /// Stops it in whatever it does, until it goes on.
    pub fn pause(&self) {
        self.signal(libc::SIGSTOP);
    }

    /// Lets it go on as if no time had passed.
    pub fn go_on(&self) {
        self.signal(libc::SIGCONT);
    }

    fn signal(&self, signal: i32) {
        // SAFETY: the child is ours and was not waited for.
        unsafe { libc::kill(self.child.id() as i32, signal) };
    }

    /// Runs a command in a sandbox, and gives what came of it.
    pub async fn run(&self, id: Uuid, command: &[&str]) -> Result<Value> {
        Ok(sandboxes::ask(&self.api, id, command).await?.expect(200))
    }

    /// The token that a sandbox was given to show who it is, once that is another one than `before`.
    pub async fn token(&self, id: Uuid, before: &str) -> String {
        eventually("it has a token", async || {
            let read = "cat \"$DEVART_SANDBOX_TOKEN_FILE\"";
            let outcome = self.run(id, &["sh", "-c", read]).await.ok()?;
            let token = outcome["stdout"].as_str()?.to_owned();
            Some(token).filter(|it| !it.is_empty() && it != before)
        })
        .await
    }

    /// Runs a script of the shell that must end well, and gives what it wrote.
    pub async fn sh(&self, id: Uuid, script: &str) -> Result<String> {
        sandboxes::sh(&self.api, id, script).await
    }
}

/// As a crash does.
impl Drop for Bridge {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        process_log::forget(self.port);
    }
}
