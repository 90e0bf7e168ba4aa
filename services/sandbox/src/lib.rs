//! Runs sandboxes without a cluster, as local processes in their own namespaces.
//! `devart_kit::sandbox` reconciles the desired state, and this crate implements the runner.
//!
//! - `machine` manages each `sandbox`, which has a `log` and a `proxy` for its egress list.
//! - `bubblewrap` isolates a sandbox and starts `inside`, which applies limits and runs commands.
//! - `wire` carries commands and exit codes between the runner and `inside`.
//! - `processes` and `memory` enforce the limits that the kernel does not.
//! - `supervised` and `confinement` run the commands of `devart agent run` with the same parts.
//! - `discovery` finds the egress list that they need, for `devart agent check`.
//!
//! No sandbox outlives this process: its first process exits when the runner disconnects, and the
//! kernel kills it if the runner is killed.

mod bubblewrap;
mod cgroup;
pub mod config;
pub mod confinement;
pub mod discovery;
mod egress;
mod image;
pub mod inside;
mod log;
mod machine;
mod memory;
mod own_program;
mod processes;
mod proxy;
mod sandbox;
pub mod supervised;
mod suspension;
mod wire;

use anyhow::Context;
use clap::Parser;
use devart_kit::sandbox::run;
use devart_kit::sidecar::Sidecar;

use config::Config;
use machine::Machine;

/// Runs the process from configuration to graceful shutdown. This is not in `main.rs`, where the
/// generic code of other crates would be compiled a second time.
///
/// # Errors
/// When a setting is invalid, or the endpoint's address is in use.
// The runtime's workers must live as long as the process, because the kernel kills a sandbox when
// the thread that started it exits.
#[tokio::main]
pub async fn main() -> anyhow::Result<()> {
    let config = Config::parse();
    let secret = config.secret()?;
    let sidecar = Sidecar::start(config.sidecar, "devart-sandbox")?;
    let machine = Machine::new(config.sandbox_images).context("finding this program")?;
    sidecar.lead(|sidecar| run(sidecar, machine, secret)).await
}
