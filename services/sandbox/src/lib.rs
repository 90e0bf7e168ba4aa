//! Sandboxes without a cluster: processes on this machine, in namespaces of their own. What the
//! database wants is kept by `devart_kit::sandbox`; here is how one is made.
//!
//! ```text
//! machine ──► sandbox ──► bubblewrap (walls) ──► inside: limits, filter, commands
//!    │           ├─ log      ◄── wire (orders, exit codes) ──►
//!    │           └─ proxy ◄── whom egress lists
//!    └─ processes, memory: what the kernel does not hold
//! ```
//!
//! Nothing outlives this process: the first process in a sandbox ends when its runner hangs up, and
//! the kernel ends it when its runner was killed.

mod bubblewrap;
mod cgroup;
pub mod config;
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
mod suspension;
mod wire;

use anyhow::Context;
use clap::Parser;
use devart_kit::sandbox::run;
use devart_kit::sidecar::Sidecar;

use config::Config;
use machine::Machine;

/// The process, from its settings to its orderly end. Here and not in `main.rs`, where all that
/// this library has compiled of other crates would be compiled again.
///
/// # Errors
/// When a setting is unusable, or the address of the endpoint is taken.
// Its threads live as long as the process: the kernel ends a sandbox with the thread that began it.
#[tokio::main]
pub async fn main() -> anyhow::Result<()> {
    let config = Config::parse();
    let secret = config.secret()?;
    let sidecar = Sidecar::start(config.sidecar, "devart-sandbox")?;
    let machine = Machine::new(config.sandbox_images).context("finding this program")?;
    sidecar.lead(|sidecar| run(sidecar, machine, secret)).await
}
