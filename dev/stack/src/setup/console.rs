//! The console's pages, built before devart-api is compiled, which has them in it.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use devart_common::hash::tree_sha256;
use devart_common::layout::Layout;
use devart_common::progress::Stage;

use super::node;
use crate::shell::run_logged;

/// Builds them unless they are those of the sources. Without network for the first time, `devart up`
/// goes on without them; tests cannot.
pub fn ensure(
    layout: &Layout,
    with_tests: bool,
    stage: &Stage,
    log: &Path,
) -> Result<((), String)> {
    if is_current(layout)? {
        return Ok(((), "current".to_owned()));
    }
    match build(layout, stage, log) {
        Ok(()) => Ok(((), "built".to_owned())),
        Err(error) if with_tests => Err(error),
        Err(error) => {
            let why = format!("{error:#}");
            let why = why.lines().next().unwrap_or_default();
            Ok((
                (),
                format!("not built, so the API serves no console: {why}"),
            ))
        }
    }
}

/// Whether the built pages are those of the sources.
pub fn is_current(layout: &Layout) -> Result<bool> {
    let have = std::fs::read_to_string(stamp_file(layout)).unwrap_or_default();
    Ok(have == tree_sha256(&[folder(layout)])?)
}

fn build(layout: &Layout, stage: &Stage, log: &Path) -> Result<()> {
    let folder = folder(layout);
    let sources = tree_sha256(std::slice::from_ref(&folder))?;
    node::ensure(layout, stage, log)?;
    stage.progress("installing the console's build tools".to_owned());
    node::install(layout, &folder, log)?;
    stage.progress("building the console".to_owned());
    let mut build = node::command(layout, "npm");
    run_logged(build.args(["run", "build"]).current_dir(&folder), log)?;
    let mut compress = node::command(layout, "node");
    run_logged(compress.arg("compress.mjs").current_dir(&folder), log)?;
    std::fs::write(stamp_file(layout), sources).context("recording the build")
}

fn folder(layout: &Layout) -> PathBuf {
    layout.repo.join("dashboards/console")
}

/// Among the built files, so that it goes when somebody builds others by hand.
fn stamp_file(layout: &Layout) -> PathBuf {
    folder(layout).join("dist/.stamp")
}
