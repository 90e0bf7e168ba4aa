//! Programs out of a package of conda-forge's, where micromamba is there to bring it.

use std::path::Path;
use std::process::Command;

use anyhow::{Result, ensure};

use super::atomic_install;
use crate::shell::run_logged;

/// Fetches `package` in this version, and puts its programs of these names into `directory`.
pub fn fetch(
    package: &str,
    version: &str,
    programs: &[&str],
    directory: &Path,
    log: &Path,
) -> Result<()> {
    let has_it = Command::new("micromamba").arg("--version").output().is_ok();
    ensure!(has_it, "micromamba is required to install {package}");
    atomic_install::place(programs, directory, |work| {
        fetch_in(work, &format!("{package}={version}"), log)?;
        Ok(work.join("environment/bin"))
    })
}

fn fetch_in(work: &Path, package: &str, log: &Path) -> Result<()> {
    let mut install = Command::new("micromamba");
    install
        .args(["create", "-y", "-q", "--no-deps", "--root-prefix"])
        .arg(work)
        .arg("--prefix")
        .arg(work.join("environment"))
        .args(["-c", "conda-forge", package]);
    run_logged(&mut install, log)
}
