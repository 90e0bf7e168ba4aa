//! The Python environment of the tests.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use tokio::process::Command;

/// The folder of the SDKs and examples.
pub fn agents() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../agents")
}

/// A program in the environment that `devart setup --tests` prepares, started in a folder of `agents`.
pub fn python(folder: &str) -> Result<Command> {
    let python = agents().join("../.devart/venv/bin/python");
    ensure!(
        python.exists(),
        "{} is missing: devart setup --tests",
        python.display()
    );
    let mut command = Command::new(python);
    command
        .current_dir(agents().join(folder))
        .stdin(std::process::Stdio::null())
        .kill_on_drop(true);
    Ok(command)
}
