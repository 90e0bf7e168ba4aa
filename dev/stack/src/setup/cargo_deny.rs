//! cargo-deny, which `make check` asks what our crates stand on (tests/check/cargo_deny.py).
//!
//! Compiling it takes longer than all checks together, so it is conda-forge's. Kept for all clones
//! of a user.

use std::path::Path;

use anyhow::Result;
use devart_common::layout::cache_dir;
use devart_common::progress::Stage;

use super::conda_programs;

const VERSION: &str = "0.19.0";
const PROGRAM: &str = "cargo-deny";

/// Fetches it when it is missing. That it cannot be had is said, and does not end the set-up: the
/// check says so, too.
pub fn ensure(stage: &Stage, log: &Path) -> Result<((), String)> {
    let directory = cache_dir()?.join(format!("{PROGRAM}-{VERSION}"));
    if directory.join(PROGRAM).exists() {
        return Ok(((), "current".to_owned()));
    }
    stage.note("fetching cargo-deny");
    match conda_programs::fetch(PROGRAM, VERSION, &[PROGRAM], &directory, log) {
        Ok(()) => Ok(((), format!("fetched {VERSION}"))),
        Err(error) => {
            warn!("checks will run without cargo-deny: {error:#}");
            Ok(((), "not available".to_owned()))
        }
    }
}
