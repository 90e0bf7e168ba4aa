//! The git bridge. It does for a folder or any remote what the GitHub bridge does for an assignment,
//! and answers through the same functions of the database. It never pushes to a base.
//!
//! `sources` says where it may go, `git` runs the program, and `mirror` keeps a bare copy of each
//! repository, which is only a cache. `topics` handles the outbox, `branches` notices merges, and
//! `proxy` serves runners.

mod branches;
pub mod config;
mod git;
mod mirror;
mod proxy;
mod sources;
mod topics;

use std::sync::Arc;

use clap::Parser;
use devart_changes::store::Store;
use devart_kit::endpoint::ReadyCheck;
use devart_kit::sidecar::Sidecar;
use tokio_util::task::AbortOnDropHandle;

use config::Config;
use mirror::Mirrors;

/// What the handlers share.
struct Bridge {
    store: Store,
    mirrors: Mirrors,
    /// The attempts after which a message is given up.
    max_attempts: u32,
}

/// Runs the process until it is asked to stop.
///
/// # Errors
/// When a setting is invalid, the address of health and metrics is taken, or the database role may
/// not deliver a topic.
#[tokio::main]
pub async fn main() -> anyhow::Result<()> {
    let config = Config::parse();
    let sidecar = Sidecar::start(config.sidecar.clone(), "devart-git")?;
    sidecar.lead(|sidecar| run(&config, sidecar)).await
}

async fn run(config: &Config, mut sidecar: Sidecar) -> anyhow::Result<()> {
    let bridge = Arc::new(Bridge {
        store: Store {
            pool: sidecar.database.pool.clone(),
        },
        mirrors: Mirrors::new(config)?,
        max_attempts: config.sidecar.outbox.max_attempts,
    });
    let has_folders =
        !config.git_bridge_folders.is_empty() || config.git_bridge_folders_file.is_some();
    if !has_folders && config.git_bridge_hosts.is_empty() {
        tracing::warn!(
            "GIT_BRIDGE_FOLDERS and GIT_BRIDGE_HOSTS are empty: every repository is refused"
        );
    }
    // One repository's outage is not the service's.
    let ready: ReadyCheck = Arc::new(|| Box::pin(async { None }));
    sidecar.routes = proxy::router(Arc::clone(&bridge));
    sidecar.places = proxy::CONNECTIONS;
    let _endpoint = sidecar.open(ready).await?;
    let watching = branches::watch(Arc::clone(&bridge), config.git_bridge_interval_ms);
    let _branches = AbortOnDropHandle::new(tokio::spawn(watching));
    topics::deliver(&bridge, &sidecar).await
}
