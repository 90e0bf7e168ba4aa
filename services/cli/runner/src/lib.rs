//! `devart agent run`: a worker that starts a command for each task. It is a client of the HTTP
//! API.

mod access;
mod api;
mod attempt;
mod cache;
mod check;
mod checkout;
mod cleanup;
mod crashes;
mod detection;
mod directory;
mod environment;
mod executable;
mod files;
mod hints;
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
mod reports;
#[cfg_attr(not(target_os = "linux"), path = "sandbox/unsupported.rs")]
mod sandbox;
mod scripts;
mod secrets;
mod shell;
mod summary;
mod worker;
mod workspace;

use anyhow::{Result, anyhow};
#[cfg(target_os = "linux")]
use devart_sandbox::supervised as process;

pub use check::{CheckOptions, check};
pub use options::Options;
#[cfg(target_os = "linux")]
pub use process::supervise_if_asked;

const WITHOUT_SANDBOX: &str = "To run the command without a sandbox, add --no-sandbox. It can \
    then read and change your files, and reach any host.";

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
    let sandbox = if options.no_sandbox {
        program.check_own_sandbox().await?;
        None
    } else {
        let (variables, files) = (environment::with(&program.passed), program.files());
        let sandbox =
            sandbox::Sandbox::new(&options.sandbox, &variables, &program.executable, &files)?;
        let checked = sandbox.check(&program.executable).await;
        checked.map_err(|error| anyhow!("{error:#}\n{WITHOUT_SANDBOX}"))?;
        Some(sandbox)
    };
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
    worker::run(api, program, sandbox, options).await
}
