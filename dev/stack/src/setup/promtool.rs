//! promtool, with which the rules for Prometheus are tried.

use std::path::{Path, PathBuf};

use anyhow::Result;
use devart_common::layout::Layout;
use devart_common::progress::Stage;

use super::debian_program;

/// Where it is.
pub fn path(layout: &Layout) -> PathBuf {
    layout.home().join("tools/promtool")
}

/// Fetches it when it is missing.
pub fn ensure(layout: &Layout, stage: &Stage, log: &Path) -> Result<((), String)> {
    let program = path(layout);
    if program.exists() {
        return Ok(((), "current".to_owned()));
    }
    stage.note("fetching Debian's prometheus");
    debian_program::fetch("prometheus", &program, log)?;
    Ok(((), "fetched".to_owned()))
}
