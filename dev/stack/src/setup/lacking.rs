//! What some tests need and this machine lacks. `tests/build.rs` marks those tests as ignored.

use std::process::Command;

use anyhow::{Context, Result};
use devart_common::layout::{Layout, cache_dir};
use nix::unistd::geteuid;

use super::{embedding_model, kubernetes, pgbouncer};

/// Writes the list if it has changed: a new file makes cargo compile the tests again. So a tool that
/// was not needed yet is lacking only once its installation has failed.
pub fn record(layout: &Layout) -> Result<((), String)> {
    let model = cache_dir()?.join(embedding_model::FOLDER);
    let has_pgbouncer = |it: &pgbouncer::Version| it.why_missing().is_none();
    let found = [
        ("kubernetes", kubernetes::why_missing().is_none()),
        ("model", model.join("model.safetensors").exists()),
        ("namespaces", has_namespaces()),
        ("pgbouncer", pgbouncer::VERSIONS.iter().all(has_pgbouncer)),
        ("root", geteuid().is_root()),
    ];
    let lacking = found.iter().filter(|(_, is_there)| !is_there);
    let lacking: Vec<&str> = lacking.map(|(name, _)| *name).collect();

    let (file, list) = (layout.home().join("tools/lacking"), lacking.join("\n"));
    if std::fs::read_to_string(&file).ok().as_ref() != Some(&list) {
        std::fs::create_dir_all(layout.home().join("tools")).context("creating .devart/tools")?;
        std::fs::write(&file, list).with_context(|| format!("writing {}", file.display()))?;
    }
    let summary = match lacking.is_empty() {
        true => "all tests can run".to_owned(),
        false => format!("skipping the tests that need: {}", lacking.join(", ")),
    };
    Ok(((), summary))
}

/// Whether bubblewrap can create a sandbox here.
pub fn has_namespaces() -> bool {
    Command::new("bwrap")
        .args([
            "--unshare-all",
            "--ro-bind",
            "/",
            "/",
            "--proc",
            "/proc",
            "true",
        ])
        .output()
        .is_ok_and(|it| it.status.success())
}
