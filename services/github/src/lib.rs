//! The GitHub bridge. Fetches pull request diffs for reviewing agents, and posts comments, reviews
//! and check runs from the outbox. Publishes proposals, and serves a read-only git proxy.
//!
//! `topics` handles outbox messages and calls GitHub through `access` (an installation's token and
//! rate limits) and `transport`. `deliveries` and `open_pulls` ask GitHub for what no webhook has
//! told, and `repository_list` for the repositories. `store` has the calls of the database.
//!
//! Everything posted can be found again on GitHub: check runs by name, comments and reviews by a
//! hidden marker. A redelivered message therefore changes nothing, and the bridge persists no
//! state.

mod access;
mod agent_text;
mod code_fence;
mod commit_checks;
pub mod config;
mod conflicts;
mod deliveries;
mod diff;
mod downloads;
mod files;
mod git_proxy;
mod github;
mod graphql;
mod health;
mod hidden_text;
mod limit;
mod markdown;
mod open_pulls;
mod pace;
mod pull;
mod pull_facts;
mod recent_ids;
mod refs;
mod refusal;
mod remote;
mod repository;
mod repository_list;
mod rulesets;
mod store;
mod submodules;
mod tokens;
mod topics;
mod transport;

use std::sync::Arc;

use clap::Parser;
use devart_changes::{base_branch, proposal};
use devart_kit::sidecar::Sidecar;
use tokio_util::task::AbortOnDropHandle;

use config::Config;
use store::Store;
use topics::Bridge;

/// Runs the process from configuration to graceful shutdown. This is not in `main.rs`, where the
/// generic code of other crates would be compiled a second time.
///
/// # Errors
/// When a setting is invalid, the health and metrics address is in use, or the database role may
/// not deliver a topic.
#[tokio::main]
pub async fn main() -> anyhow::Result<()> {
    let config = Config::parse();
    let sidecar = Sidecar::start(config.sidecar.clone(), "devart-github")?;
    sidecar.lead(|sidecar| run(&config, sidecar)).await
}

/// Delivers messages until shutdown. Needs neither GitHub nor the database to be up.
async fn run(config: &Config, mut sidecar: Sidecar) -> anyhow::Result<()> {
    let bridge = Arc::new(Bridge {
        github: config.github()?,
        store: Store::new(sidecar.database.pool.clone()),
        lister: repository_list::Lister::default(),
        max_attempts: config.sidecar.outbox.max_attempts,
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
    sidecar.routes = git_proxy::router(Arc::clone(&bridge));
    sidecar.places = git_proxy::CONNECTIONS;
    let _endpoint = sidecar.open(trouble).await?;
    let deliveries = deliveries::watch(Arc::clone(&bridge), config.clone());
    let _deliveries = AbortOnDropHandle::new(tokio::spawn(deliveries));
    let pulls = open_pulls::watch(Arc::clone(&bridge), config.github_pulls_interval);
    let _pulls = AbortOnDropHandle::new(tokio::spawn(pulls));
    let list = repository_list::watch(Arc::clone(&bridge), config.github_repositories_interval);
    let _list = AbortOnDropHandle::new(tokio::spawn(list));
    topics::deliver(&bridge, &sidecar).await
}
