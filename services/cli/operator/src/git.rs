//! Runs git in the user's current folder, with the user's settings.

use std::io::{Seek, Write};
use std::process::Command;

use anyhow::{Context, Result, ensure};

/// A command that is not started yet.
pub fn git(arguments: &[&str]) -> Command {
    let mut command = Command::new("git");
    command.args(arguments);
    command
}

/// What a command prints for this input. The error has git's own words.
pub fn bytes(command: &mut Command, input: &[u8]) -> Result<Vec<u8>> {
    let mut file = tempfile::tempfile()?;
    file.write_all(input).and_then(|()| file.rewind())?;
    let output = command.stdin(file).output().context("cannot start git")?;
    let error = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "git: {}", error.trim());
    Ok(output.stdout)
}

/// What a command prints, without its last line break.
pub fn text(command: &mut Command) -> Result<String> {
    let output = bytes(command, &[])?;
    Ok(String::from_utf8_lossy(&output)
        .trim_end_matches('\n')
        .to_owned())
}

/// The output of a command, if it succeeded.
pub fn ask(arguments: &[&str]) -> Option<String> {
    text(&mut git(arguments)).ok()
}
