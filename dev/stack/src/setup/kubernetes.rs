//! The API server of Kubernetes, for tests: a real one, with the controllers that clean up behind
//! it, and etcd.
//!
//! They are conda-forge's where micromamba is there to bring them. Elsewhere Go builds them, which
//! takes six minutes. etcd is Debian's. Kept for all clones of a user.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, anyhow};
use devart_common::layout::{Layout, cache_dir};
use devart_common::progress::Stage;

use super::{conda_programs, debian_program, go_programs};

/// Newer ones want a newer etcd than Debian 12 has, and conda-forge's is older still.
const VERSION: &str = "1.34.3";

/// Of conda-forge's package, and of the sources.
const PROGRAMS: [&str; 2] = ["kube-apiserver", "kube-controller-manager"];

/// Says which sources Go builds.
const MODULE: &str = "tests/kubernetes/servers/programs";

/// Where the programs are.
pub fn directory() -> Result<PathBuf> {
    Ok(cache_dir()?.join(format!("kubernetes-{VERSION}")))
}

/// Why they are not there, if set-up could not have them the last time.
pub fn why_missing() -> Option<String> {
    std::fs::read_to_string(note().ok()?).ok()
}

fn note() -> Result<PathBuf> {
    Ok(cache_dir()?.join("kubernetes.missing"))
}

/// Brings what is missing. What cannot be had is said and noted, and does not end the set-up.
pub fn ensure(layout: &Layout, stage: &Stage, log: &Path) -> Result<((), String)> {
    let directory = directory()?;
    let is_there = |name: &&str| directory.join(name).exists();
    if PROGRAMS.iter().chain(&["etcd"]).all(is_there) {
        return Ok(((), "current".to_owned()));
    }
    stage.note(&format!("fetching Kubernetes {VERSION}"));
    let note = note()?;
    match bring(layout, &directory, stage, log) {
        Ok(how) => {
            let _ = std::fs::remove_file(note);
            Ok(((), format!("{how} {VERSION}")))
        }
        Err(error) => {
            let why = format!("{error:#}");
            warn!("tests have only a mock of the API server of Kubernetes: {why}");
            std::fs::write(&note, why).with_context(|| format!("writing {}", note.display()))?;
            Ok(((), "not available".to_owned()))
        }
    }
}

/// Gives what was done for it.
fn bring(layout: &Layout, directory: &Path, stage: &Stage, log: &Path) -> Result<&'static str> {
    std::fs::create_dir_all(directory).context("creating a directory for the programs")?;
    if !directory.join("etcd").exists() {
        debian_program::fetch("etcd-server", &directory.join("etcd"), log)?;
    }
    let fetched = conda_programs::fetch("kubernetes-server", VERSION, &PROGRAMS, directory, log);
    let Err(not_fetched) = fetched else {
        return Ok("fetched");
    };
    stage.note("building it by Go, which takes six minutes");
    match build(&layout.repo.join(MODULE), directory, stage, log) {
        Ok(()) => Ok("built"),
        Err(not_built) => Err(anyhow!(
            "{not_fetched:#}; building it with Go also failed: {not_built:#}"
        )),
    }
}

fn build(module: &Path, directory: &Path, stage: &Stage, log: &Path) -> Result<()> {
    let sources = go_programs::Sources {
        module,
        within: "k8s.io/kubernetes/cmd",
        variables: &version_variables(),
    };
    let go = Command::new("go");
    go_programs::build(go, &sources, &PROGRAMS, directory, log, |compiled| {
        stage.progress(format!("building Kubernetes, {compiled} packages"));
    })
}

/// What its own build sets. Without them the server takes itself for version 0.
fn version_variables() -> [String; 3] {
    let mut numbers = VERSION.split('.');
    let mut number = || numbers.next().unwrap_or_default();
    let (major, minor) = (number(), number());
    [
        format!("gitVersion=v{VERSION}"),
        format!("gitMajor={major}"),
        format!("gitMinor={minor}"),
    ]
    .map(|it| format!("k8s.io/component-base/version.{it}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn go_builds_the_version_that_is_fetched_elsewhere() {
        let clone = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let module = std::fs::read_to_string(clone.join(MODULE).join("go.mod")).expect("go.mod");
        let wanted = format!("require k8s.io/kubernetes v{VERSION}");
        assert!(module.lines().any(|line| line == wanted), "{wanted}");
        let part = format!(" v0.{}", VERSION.trim_start_matches("1."));
        let parts = module.lines().filter(|line| line.contains(" => "));
        for line in parts {
            assert!(line.ends_with(&part), "{line}");
        }
    }
}
