//! `devart agent run`: a worker that starts a command for each task. It is a client of the HTTP
//! API.

mod api;
mod attempt;
mod checkout;
mod cleanup;
mod crashes;
mod directory;
mod environment;
mod files;
mod identity;
mod issue;
mod launch;
mod leases;
mod obstacle;
mod options;
mod output;
mod preset;
#[cfg(not(target_os = "linux"))]
mod process;
mod program;
mod pull_request;
#[cfg_attr(not(target_os = "linux"), path = "sandbox/unsupported.rs")]
mod sandbox;
mod worker;
mod workspace;

use anyhow::Result;
#[cfg(target_os = "linux")]
use devart_sandbox::supervised as process;

pub use options::Options;
#[cfg(target_os = "linux")]
pub use process::supervise_if_asked;

/// Works on tasks until a signal arrives or the agent is deactivated. `register` creates an agent
/// from a name and capabilities and returns its key; it is called only if there is no key yet.
pub async fn run(
    options: Options,
    api_url: &str,
    project: Option<&str>,
    register: impl AsyncFnOnce(&str, &[String]) -> Result<String>,
) -> Result<()> {
    environment::hide_own()?;
    let mut program = program::Program::new(&options)?;
    if options.sandbox.is_enabled {
        program.confine(&options.sandbox).await?;
    }
    let api = identity::connect(
        api_url,
        project,
        &options.capabilities,
        &program.name(),
        register,
    )
    .await?;
    program.choose_model(&api).await?;
    program.check_tools(&api).await?;
    worker::run(api, program, options).await
}
