//! The `devart-kubernetes` process, which runs sandboxes as pods and reports their state.
//!
//! The reconcile loop in `devart_kit::sandbox` calls `runner`, which uses these modules:
//!
//! - `manifest` and `egress` build the objects, and `cluster` applies them.
//! - `watched` and `cache` track the existing objects.
//! - `prerequisites` checks the namespace and whether the cluster enforces network policies.
//! - `images` resolves tags to digests.
//! - `agent_sandbox` delegates pod creation in clusters that have that controller.
//!
//! All objects of a sandbox are named by its ID, so creating one twice has no effect. The bridge
//! persists no state: a new leader reads it from the cluster.
//!
//! This crate has no library, because cargo compiles all libraries with the extension, and only
//! users with a cluster need this program and its Kubernetes clients.

mod agent_sandbox;
mod cache;
mod cluster;
mod cluster_addresses;
mod config;
mod egress;
mod exec;
mod images;
mod logs;
mod manifest;
mod network;
mod network_probe;
mod notes;
mod ownership;
mod pod;
mod policies;
mod prerequisites;
mod probe_pod;
mod refusal;
mod runner;
mod user_namespaces;
mod warnings;
mod watched;

use std::sync::Arc;

use anyhow::Context;
use clap::Parser;
use devart_kit::sandbox;
use devart_kit::sidecar::Sidecar;
use tokio_util::task::AbortOnDropHandle;

use cache::Cache;
use cluster::Cluster;
use config::Config;
use prerequisites::Prerequisites;
use runner::Kubernetes;

/// Runs the process from configuration to graceful shutdown.
///
/// # Errors
/// When a setting is invalid, or the endpoint's address is in use.
#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let config = Config::parse();
    let sidecar = Sidecar::start(config.sidecar.clone(), "devart-kubernetes")?;
    sidecar.lead(|sidecar| run(&config, sidecar)).await
}

/// Runs sandboxes until shutdown. Needs neither the cluster nor the database to be up.
async fn run(config: &Config, sidecar: Sidecar) -> anyhow::Result<()> {
    let secret = config.secret()?;
    let login = config.login().await?;
    let cluster =
        Cluster::new(login, config.namespace()).context("cannot create the Kubernetes client")?;
    let pool = sidecar.database.pool.clone();
    let ground = Arc::new(Prerequisites::new(cluster.clone(), pool, config));
    let sight = Arc::new(Cache::new());
    let tending = Arc::clone(&ground).tend();
    let _tending = AbortOnDropHandle::new(tokio::spawn(tending));
    let _watching = sight.watch(&cluster);
    let runner = Kubernetes::new(cluster, ground, sight, config.longest_life());
    sandbox::run(sidecar, runner, secret).await
}
