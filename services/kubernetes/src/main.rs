//! The `devart-kubernetes` process, the bridge to Kubernetes: makes sandboxes as pods of a cluster,
//! and says what it sees of them.
//!
//! ```text
//! devart_kit::sandbox (rounds) ──► runner ──► manifest, egress ──► cluster
//!                                    ▲                               │
//!                                    └── sight ◄── watched ◄─────────┘
//! ground: what must stand before any pod, and whether the cluster enforces it
//! images: what their names mean, by digest
//! keeper: who makes the pods where the cluster has agent-sandbox
//! ```
//!
//! All objects of a sandbox have its id as their name, so that making one twice does nothing.
//! Nothing is remembered here: who takes over sees what there is.
//!
//! A program without a library: with the extension cargo compiles all libraries, and only who has a
//! cluster needs this, and the clients that it stands on.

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

/// The process, from its settings to its orderly end.
///
/// # Errors
/// When a setting is unusable, or the address of the endpoint is taken.
#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let config = Config::parse();
    let sidecar = Sidecar::start(config.sidecar.clone(), "devart-kubernetes")?;
    sidecar.lead(|sidecar| run(&config, sidecar)).await
}

/// Makes sandboxes until the process is asked to stop. Needs neither the cluster nor the database
/// to be up.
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
