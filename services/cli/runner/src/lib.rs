//! `devart agent run`: a worker that starts a command for each task. It is a client of the HTTP
//! API.

mod api;
mod attempt;
mod cleanup;
mod crashes;
mod directory;
mod environment;
mod files;
mod identity;
mod launch;
mod leases;
mod options;
mod output;
mod preset;
mod process;
mod program;
mod pull_request;
mod worker;

use anyhow::Result;

pub use options::Options;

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
