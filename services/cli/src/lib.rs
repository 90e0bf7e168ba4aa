//! Code that `devart` shares with the development program, `devart-dev`.

mod dev_command;

use std::process::ExitCode;

use anyhow::Result;
use devart_common::{output, warn};
use nix::sys::stat::{Mode, umask};

pub use dev_command::DevCommand;

/// Runs a command, prints its error, and returns the exit code.
pub fn main(command: impl FnOnce() -> Result<()>) -> ExitCode {
    // Private files get an explicit mode. All others must be readable by the servers' users, even
    // if the caller's umask is stricter.
    umask(Mode::S_IWGRP | Mode::S_IWOTH);
    match command() {
        Ok(()) if output::failure().is_some() => {
            let why = output::failure().unwrap_or_default();
            warn!("devart: could not write the output: {why}");
            ExitCode::FAILURE
        }
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // Prints the chain of causes on one line, without a backtrace.
            // A quoted program's output, such as git's, is often indented with tabs.
            warn!("devart: {}", format!("{error:#}").replace('\t', "    "));
            ExitCode::FAILURE
        }
    }
}
