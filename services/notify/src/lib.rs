//! Sends events to other systems: webhooks, Slack and traces. The three share a process and a
//! connection pool. Each has its own queue, so an outage of one does not delay the others.

pub mod config;
mod retry_after;
pub mod slack;
mod topics;
pub mod traces;
pub mod webhooks;

use std::sync::Arc;

use clap::Parser;
use devart_kit::endpoint::ReadyCheck;
use devart_kit::sidecar::Sidecar;

use config::Config;

/// Runs the process until it is asked to stop.
///
/// # Errors
/// When a setting is invalid, or the address of health and metrics is taken.
#[tokio::main]
pub async fn main() -> anyhow::Result<()> {
    let config = Config::parse();
    let sidecar = Sidecar::start(config.sidecar.clone(), "devart-notify")?;
    sidecar.lead(|sidecar| run(&config, sidecar)).await
}

async fn run(config: &Config, mut sidecar: Sidecar) -> anyhow::Result<()> {
    // Readiness depends only on the database: one receiver's outage is not the service's.
    let ready: ReadyCheck = Arc::new(|| Box::pin(async { None }));
    let _endpoint = sidecar.open(ready).await?;
    tokio::try_join!(
        webhooks::run(config, &sidecar),
        slack::run(config, &sidecar),
        traces::run(config, &sidecar)
    )?;
    Ok(())
}
