//! Finds programs on the runner's `PATH`.

use std::fs::File;
use std::io::{BufRead, BufReader, Read};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf, absolute};
use std::process::Command;

use anyhow::{Context, Result, ensure};

pub fn is_executable(path: &Path) -> bool {
    let metadata = path.metadata();
    metadata.is_ok_and(|it| it.is_file() && it.permissions().mode() & 0o111 != 0)
}

/// The absolute path of a program, which is looked up as a shell does.
pub fn find(executable: &str) -> Result<PathBuf> {
    if executable.contains('/') {
        let path = absolute(executable)?;
        ensure!(path.exists(), "{executable} does not exist");
        ensure!(
            is_executable(&path),
            "{executable} is not executable; run `chmod +x` on it"
        );
        return Ok(path);
    }
    let path = which::which(executable).ok();
    let path = path.with_context(|| format!("{executable} is not installed, or not on PATH"))?;
    Ok(absolute(path)?)
}

/// Starts a program with the runner's interpreter. Otherwise `#!/usr/bin/env node` would find the
/// one that a repository has put on `PATH`.
pub fn with_interpreter(executable: &Path) -> Option<Command> {
    let start = BufReader::new(File::open(executable).ok()?.take(256));
    let line = start.lines().next()?.ok()?;
    let mut words = line.strip_prefix("#!")?.split_whitespace();
    words.next().filter(|it| it.ends_with("/env"))?;
    let mut command = Command::new(find(words.find(|it| *it != "-S")?).ok()?);
    command.args(words).arg(executable);
    Some(command)
}
