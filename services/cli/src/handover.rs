//! Hands a command over to the development program, which only a clone has.

use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use devart_cli::DevCommand;
use devart_common::layout::{Layout, target_dir};

const PROGRAM: &str = "devart-dev";

/// Replaces this process with the development program. Returns only on failure.
pub fn run(command: &DevCommand) -> Result<()> {
    let program = find(command)?;
    let mut arguments = std::env::args_os();
    let name = arguments.next().unwrap_or_default();
    let error = Command::new(&program).arg0(name).args(arguments).exec();
    Err(error).with_context(|| format!("could not start {}", program.display()))
}

/// The program next to this one. An installed `devart` has none, and uses the clone's build.
fn find(command: &DevCommand) -> Result<PathBuf> {
    let sibling = std::env::current_exe()?.with_file_name(PROGRAM);
    if sibling.exists() {
        return Ok(sibling);
    }
    let layout = Layout::find().context("this command is for the local development stack")?;
    let target = target_dir()?;
    if let DevCommand::Setup { .. }
    | DevCommand::Up {
        no_setup: false, ..
    } = command
    {
        let status = Command::new("cargo")
            .args(["build", "--locked", "--bin", PROGRAM])
            .current_dir(&layout.repo)
            .env("CARGO_TARGET_DIR", &target)
            .status()
            .context("could not run cargo; is Rust installed?")?;
        ensure!(status.success(), "could not compile {PROGRAM}");
    }
    let built = target.join("debug").join(PROGRAM);
    ensure!(
        built.exists(),
        "{PROGRAM} has not been built. Run `make devart` in {}",
        layout.repo.display()
    );
    Ok(built)
}
