//! Node.js with npm: the machine's own if it is new enough, else one from its makers, kept for all
//! clones of a user. And npm packages, as their lock file has them.

use std::ffi::OsString;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use devart_common::hash::file_sha256;
use devart_common::layout::{Layout, cache_dir};
use devart_common::progress::Stage;

use super::{Tools, download, packages};
use crate::shell::run_logged;

/// Where its makers publish it; `NODEJS_ORG_MIRROR` names a mirror, as for other tools.
const MAKERS: &str = "https://nodejs.org/dist";

/// The oldest major version that will do.
const OLDEST: u32 = 26;

/// What is fetched: its version, and by machine the name of the archive's end and its hash.
const VERSION: &str = "v26.13.1";
const ARCHIVES: [(&str, &str, &str); 2] = [
    (
        "x86_64",
        "linux-x64.tar.xz",
        "5c063e46bab0fbc1c17cc445d7ff129cbdcd0471be6ed83b6ab864f8143bc864",
    ),
    (
        "aarch64",
        "linux-arm64.tar.xz",
        "89e1853138db51e8b82d3e98ba9c0d3f2956a28e5e55ea1b7e12d25aae92d5dd",
    ),
];

/// Folders with npm packages, and the least that needs each.
const OF_TESTS: [(&str, Tools); 8] = [
    ("agents/examples/chat", Tools::Checks),
    ("agents/sdk-ts", Tools::Checks),
    ("dashboards/console", Tools::Checks),
    ("dashboards/console/worker", Tools::All),
    ("tests/console", Tools::All),
    ("tests/gateway/clients", Tools::All),
    ("tests/github/bridge", Tools::All),
    ("tests/supabase/js", Tools::All),
];

/// Sees to it that there is one, which [`command`] runs.
pub fn ensure(layout: &Layout, stage: &Stage, log: &Path) -> Result<()> {
    let link = layout.node_dir();
    if is_good(&link) {
        return Ok(());
    }
    let folder = match of_machine() {
        Some(folder) => folder,
        None => of_makers(stage, log)?,
    };
    let _ = std::fs::remove_file(&link);
    symlink(folder, &link).with_context(|| format!("linking {}", link.display()))
}

/// A program of Node.js, which finds the others.
pub fn command(layout: &Layout, program: &str) -> Command {
    let mut path = OsString::from(layout.node_dir());
    if let Some(others) = std::env::var_os("PATH") {
        path.push(":");
        path.push(others);
    }
    let mut command = Command::new(layout.node_dir().join(program));
    command.env("PATH", path);
    command
}

fn of_machine() -> Option<PathBuf> {
    let path = std::env::var_os("PATH")?;
    std::env::split_paths(&path).find(|folder| is_good(folder))
}

fn is_good(folder: &Path) -> bool {
    let version = Command::new(folder.join("node")).arg("--version").output();
    let version = version.map(|it| String::from_utf8_lossy(&it.stdout).into_owned());
    folder.join("npm").exists() && version.is_ok_and(|it| is_new_enough(&it))
}

fn is_new_enough(version: &str) -> bool {
    let major = version.trim_start_matches('v').split_once('.');
    major.is_some_and(|(major, _)| major.parse().is_ok_and(|major: u32| major >= OLDEST))
}

fn of_makers(stage: &Stage, log: &Path) -> Result<PathBuf> {
    let mirror = std::env::var("NODEJS_ORG_MIRROR").ok();
    let mirror = mirror.filter(|it| !it.is_empty());
    let makers = mirror.as_deref().unwrap_or(MAKERS).trim_end_matches('/');
    let name = format!("node-{VERSION}");
    let url = format!("{makers}/{VERSION}/{name}-");
    download::runtime(&cache_dir()?, &name, &url, &ARCHIVES, stage, log).with_context(|| {
        format!("there is no Node.js {OLDEST} or later with npm here, and none can be fetched")
    })
}

/// Installs the packages of a folder unless they are those of its lock file; gives whether it had
/// to.
pub fn install(layout: &Layout, folder: &Path, log: &Path) -> Result<bool> {
    let stamp = folder.join("node_modules/devart.stamp");
    let wanted = file_sha256(&folder.join("package-lock.json"))?;
    if std::fs::read_to_string(&stamp).is_ok_and(|have| have == wanted) {
        return Ok(false);
    }
    let mut install = command(layout, "npm");
    install
        .args(["ci", "--ignore-scripts", "--no-audit", "--no-fund"])
        .current_dir(folder);
    run_logged(&mut install, log).with_context(|| {
        let folder = folder.display();
        format!("could not install the packages of {folder}; check the network connection")
    })?;
    std::fs::write(stamp, wanted).context("recording the installed packages")?;
    Ok(true)
}

/// What tests in JavaScript run in: packages, and Chromium. Also what reads PDF.
pub fn for_tests(layout: &Layout, tools: Tools, stage: &Stage, log: &Path) -> Result<((), String)> {
    if tools == Tools::All {
        let wanted = ["chromium-headless-shell", "jq", "poppler-utils"].map(str::to_owned);
        let missing = packages::not_installed(wanted.into())?;
        if !missing.is_empty() {
            stage.note(&format!("installing {}", missing.join(" ")));
            packages::install(&missing, log)?;
        }
    }
    ensure(layout, stage, log)?;
    let mut installed = Vec::new();
    for (folder, _) in OF_TESTS.into_iter().filter(|(_, least)| tools >= *least) {
        stage.progress(format!("installing the packages of {folder}"));
        if install(layout, &layout.repo.join(folder), log)? {
            installed.push(folder);
        }
    }
    let what = match installed.is_empty() {
        true => "current".to_owned(),
        false => format!("installed the packages of {}", installed.join(", ")),
    };
    Ok(((), what))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_node_version_is_refused() {
        for version in ["v26.0.0\n", "v26.15.1", "v28.1.0"] {
            assert!(is_new_enough(version), "{version}");
        }
        for version in ["v18.20.4", "v20.19.0", "v25.9.0", "", "node"] {
            assert!(!is_new_enough(version), "{version}");
        }
    }
}
