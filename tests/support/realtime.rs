//! The real `devart-realtime` as a process of its own.

use std::process::{Child, Command, ExitStatus};
use std::time::Duration;

use crate::page::Page;
use anyhow::{Context, Result};
use devart_stack::ports;

use super::caller::JWT_SECRET;
use super::http::Http;
use super::wait::{eventually, within};
use super::{process_log, program};

/// A running service; dropping it kills it.
pub struct Realtime {
    child: Child,
    port: u16,
    pub http: Http,
}

impl Realtime {
    /// One that tells what changes.
    pub async fn start(database_url: &str) -> Result<Self> {
        Self::start_with(database_url, &[]).await
    }

    /// The same with further environment variables.
    pub async fn start_with(database_url: &str, variables: &[(&str, &str)]) -> Result<Self> {
        let mut realtime = Self::launch(database_url, ports::any_free()?, variables)?;
        realtime.wait_until_ready().await;
        Ok(realtime)
    }

    /// One that need not reach the database yet.
    pub fn launch(database_url: &str, port: u16, variables: &[(&str, &str)]) -> Result<Self> {
        let bind = format!("127.0.0.1:{port}");
        let child = Command::new(program::path("devart-realtime")?)
            .env_remove("SUPABASE_URL")
            .env("REALTIME_BIND", &bind)
            .env("REALTIME_DATABASE_URL", database_url)
            .env("SUPABASE_JWT_SECRET", JWT_SECRET)
            .env("RUST_LOG", "info")
            .envs(variables.iter().copied())
            .stdout(process_log::keep(port)?)
            .spawn()
            .context("starting devart-realtime")?;
        Ok(Self {
            child,
            port,
            http: Http::new(format!("http://{bind}")),
        })
    }

    /// Waits until it says that changes come.
    pub async fn wait_until_ready(&mut self) {
        let (http, child) = (&self.http, &mut self.child);
        eventually("changes come", async || {
            let ended = child.try_wait().expect("it is our child");
            assert!(ended.is_none(), "devart-realtime ended: {ended:?}");
            let answer = http.get("/readyz").await.ok()?;
            (answer.status == 200).then_some(())
        })
        .await;
    }

    /// What it says of its readiness.
    pub async fn readiness(&self) -> Option<String> {
        Some(self.http.get("/readyz").await.ok()?.text)
    }

    /// Where it listens: address and port.
    pub fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    /// The port where it listens.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// A page that is connected to it.
    pub async fn page(&self) -> Result<Page> {
        Page::open(&self.address()).await
    }

    /// Ends it as a supervisor does, and waits.
    pub async fn stop(mut self) -> ExitStatus {
        program::ask_to_stop(&self.child);
        let child = &mut self.child;
        within(Duration::from_secs(20), "it ends", async || {
            child.try_wait().expect("it is our child")
        })
        .await
    }
}

impl Drop for Realtime {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        process_log::forget(self.port);
    }
}
