//! The bridge to GitHub: reads what pull requests change, for the agents that review them, and writes
//! there what the database has to say: comments, reviews, and how far a check is.
//!
//! ```text
//! outbox ──► topics ──► access (login and limits of an installation) ──► transport ──► GitHub
//! database ◄── store ◄── changed files, deliveries that failed ◄─────────────────────────┘
//! ```
//!
//! Whatever is written can be found again at GitHub: check runs by their name, comments and reviews by
//! a hidden marker. So a message that comes twice changes nothing, and nothing is remembered here.

mod access;
mod code_fence;
pub mod config;
mod diff;
mod files;
mod github;
mod health;
mod limit;
mod markdown;
mod pull;
mod recent_ids;
mod refusal;
mod repository;
mod store;
mod topics;
mod transport;

use std::sync::Arc;

use clap::Parser;
use devart_kit::sidecar::Sidecar;
use tokio_util::task::AbortOnDropHandle;

use config::Config;
use store::Store;
use topics::Bridge;

/// The process, from its settings to its orderly end. Here and not in `main.rs`, where all that
/// this library has compiled of other crates would be compiled again.
///
/// # Errors
/// When a setting is unusable, the address of health and metrics is taken, or the database role may
/// not deliver a topic.
#[tokio::main]
pub async fn main() -> anyhow::Result<()> {
    let config = Config::parse();
    let sidecar = Sidecar::start(config.sidecar.clone(), "devart-github")?;
    sidecar.lead(|sidecar| run(&config, sidecar)).await
}

/// Delivers messages until the process is asked to stop. Needs neither GitHub nor the database to be
/// up.
async fn run(config: &Config, mut sidecar: Sidecar) -> anyhow::Result<()> {
    let bridge = Arc::new(Bridge {
        github: config.github()?,
        store: Store::new(sidecar.database.pool.clone()),
    });
    if bridge.github.is_none() {
        tracing::warn!(
            "neither GITHUB_APP_ID nor GITHUB_BRIDGE_TOKEN is set: messages are only logged"
        );
    }
    let asked = Arc::clone(&bridge);
    let trouble = Arc::new(move || {
        let trouble = asked.github.as_ref().and_then(|github| github.trouble());
        Box::pin(async move { trouble }) as _
    });
    let _endpoint = sidecar.open(trouble).await?;
    let watching =
        topics::deliveries::watch(Arc::clone(&bridge), config.github_deliveries_interval);
    let _watching = AbortOnDropHandle::new(tokio::spawn(watching));
    topics::deliver(&bridge, &sidecar).await
}
