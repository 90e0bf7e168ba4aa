//! What `devart` shares with the development program, `devart-dev`.

mod dev_command;

use std::process::ExitCode;

use anyhow::Result;
use devart_common::{output, warn};
use nix::sys::stat::{Mode, umask};

pub use dev_command::DevCommand;

/// Runs a command, prints its error, and returns the exit code.
pub fn main(command: impl FnOnce() -> Result<()>) -> ExitCode {
    // What is private has a mode of its own. The rest must be readable for the servers' users, also
    // when a narrow umask would close it.
    umask(Mode::S_IWGRP | Mode::S_IWOTH);
    match command() {
        Ok(()) if output::failure().is_some() => {
            let why = output::failure().unwrap_or_default();
            warn!("devart: could not write the output: {why}");
            ExitCode::FAILURE
        }
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // The causes in one sentence; a backtrace would help nobody here.
            warn!("devart: {error:#}");
            ExitCode::FAILURE
        }
    }
}
