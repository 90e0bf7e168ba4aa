//! Scripts of `tests/console` that look at pages in Chromium.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use tokio::process::Command;
use tokio::time::timeout;

use super::cli::Folder;
use super::program;

/// Each wait in a script has a minute. A script that reports nothing for this long hangs.
const TIMEOUT: Duration = Duration::from_secs(600);

/// Where they are.
pub fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("console")
}

/// One of them, which is still to be told where the API is, and what else it needs.
pub fn script(file: &str) -> Result<Command> {
    let folder = folder();
    ensure!(
        folder.join("node_modules").exists(),
        "tests/console/node_modules is missing: devart setup --tests"
    );
    let mut script = program::node()?;
    script
        // This reporter repeats the failures at the end, where a truncated log still has them.
        .args(["--test-reporter=spec", file])
        .current_dir(&folder)
        .env_remove("RABBITMQ_URL")
        .env_remove("SUPABASE_URL")
        .env("PYTHON", folder.join("../../.devart/venv/bin/python"))
        .env("RUST_LOG", "warn")
        .env("NO_PROXY", "127.0.0.1")
        .stdin(Stdio::null())
        .kill_on_drop(true);
    Ok(script)
}

/// Runs the script. If it fails or hangs, the error has all of its output.
pub async fn passes(mut script: Command) -> Result<()> {
    let folder = Folder::new()?;
    let path = folder.path("output");
    let file = File::create(&path)?;
    script.stdout(file.try_clone()?).stderr(file);
    let (mut child, mut length) = (script.spawn()?, 0);
    let ended = loop {
        let ended = timeout(TIMEOUT, child.wait()).await;
        let before = std::mem::replace(&mut length, fs::metadata(&path)?.len());
        if ended.is_ok() || length == before {
            break ended;
        }
    };
    let output = fs::read(path)?;
    let output = String::from_utf8_lossy(&output);
    let Ok(status) = ended else {
        bail!("{output}\nThe script reported nothing for {TIMEOUT:?}.");
    };
    let status = status?;
    ensure!(
        status.success(),
        "{output}\nThe script ended with {status}."
    );
    Ok(())
}
