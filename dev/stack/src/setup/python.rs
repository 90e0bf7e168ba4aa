//! The Python environment that agents run in: the machine's Python if it is new enough, else a
//! fetched one, with the SDK of this clone installed for editing.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use devart_common::hash::file_sha256;
use devart_common::layout::{Layout, cache_dir};
use devart_common::progress::Stage;
use devart_common::run_as::run;

use super::{Tools, download};
use crate::shell::run_logged;

/// The oldest version that will do.
const OLDEST: (u32, u32) = (3, 15);

/// What is fetched: the build that uv installs, and by machine the end of its URL and its hash.
const FETCHED: &str = "python-3.15.3";
const URL: &str = "https://github.com/astral-sh/python-build-standalone/releases/download/\
                   20261215/cpython-3.15.3%2B20261215-";
const ARCHIVES: [(&str, &str, &str); 2] = [
    (
        "x86_64",
        "x86_64-unknown-linux-gnu-install_only_stripped.tar.gz",
        "8b24d2ebd7326059c68fabc9101526523421fc54b3a56e89e77b113111677da5",
    ),
    (
        "aarch64",
        "aarch64-unknown-linux-gnu-install_only_stripped.tar.gz",
        "f3cc37a6c2bc9e6e7b1dbae6c4b831a9c40721e06030b8421d0dc1669057e46d",
    ),
];

/// What `make test` needs beyond the packages of the local stack.
const CORE_REQUIREMENTS: &str = "tests/requirements.txt";

/// What the other tests, and the check of their types, need beyond the SDK's own tests.
const ALL_REQUIREMENTS: &str = "tests/requirements-all.txt";

/// Makes the environment, or brings it up to the SDK's requirements.
pub fn ensure(layout: &Layout, tools: Tools, stage: &Stage, log: &Path) -> Result<((), String)> {
    let venv = layout.venv();
    let stamp_file = venv.join("devart.stamp");
    let have = std::fs::read_to_string(&stamp_file).unwrap_or_default();
    // An environment keeps its Python, even if this PATH has another one.
    let own = venv.join("bin/python");
    let version = usable_version(&own).unwrap_or_default();
    // An environment with more tools will do.
    for installed in [Tools::None, Tools::Core, Tools::All] {
        if installed >= tools && have == stamp(layout, &version, installed)? {
            return Ok(((), "current".to_owned()));
        }
    }
    // Agents may be running in it: only one of another Python or place is thrown away, others are added to.
    if !same_base(&have, &stamp(layout, &version, tools)?) {
        make_venv(&interpreter(stage, log)?, &venv, log)?;
    }
    let version = usable_version(&own).context("the environment's Python does not run")?;
    let wanted = stamp(layout, &version, tools)?;
    stage.note("installing the SDK");
    let (extra, files) = requirements(tools);
    let mut install = Command::new(venv.join("bin/pip"));
    install
        .args([
            "install",
            "--quiet",
            "--disable-pip-version-check",
            // Python compiles what is imported; pip would compile all.
            "--no-compile",
            "--editable",
        ])
        .arg(format!(
            "{}[{extra}]",
            layout.repo.join("agents/sdk").display()
        ));
    for file in files {
        install.arg("--requirement").arg(layout.repo.join(file));
    }
    run_logged(&mut install, log)
        .context("could not install the SDK's requirements; check the network connection")?;
    std::fs::write(&stamp_file, wanted).context("recording the installed packages")?;
    let what = match tools {
        Tools::None => "installed the SDK",
        _ => "installed the SDK and its test tools",
    };
    Ok(((), what.to_owned()))
}

/// The SDK's extra, and the files with further requirements.
fn requirements(tools: Tools) -> (&'static str, &'static [&'static str]) {
    match tools {
        Tools::None => ("openai", &[]),
        Tools::Core => ("test", &[CORE_REQUIREMENTS]),
        Tools::Checks | Tools::All => ("dev", &[CORE_REQUIREMENTS, ALL_REQUIREMENTS]),
    }
}

/// The Python for a new environment.
fn interpreter(stage: &Stage, log: &Path) -> Result<PathBuf> {
    let (major, minor) = OLDEST;
    let names = ["python3".to_owned(), format!("python{major}.{minor}")].map(PathBuf::from);
    if let Some(found) = names.into_iter().find(|it| usable_version(it).is_some()) {
        return Ok(found);
    }
    let folder = download::runtime(&cache_dir()?, FETCHED, URL, &ARCHIVES, stage, log);
    let folder = folder.with_context(|| {
        format!("there is no Python {major}.{minor} or later here, and none can be fetched")
    })?;
    Ok(folder.join("python3"))
}

/// What a Python prints as its version, if it runs and is new enough.
fn usable_version(python: &Path) -> Option<String> {
    let version = run(Command::new(python).arg("--version")).ok();
    version.filter(|it| is_new_enough(it))
}

fn is_new_enough(version: &str) -> bool {
    let mut numbers = version.trim_start_matches("Python ").split('.');
    let mut number = || numbers.next()?.parse::<u32>().ok();
    number().zip(number()).is_some_and(|found| found >= OLDEST)
}

fn make_venv(python: &Path, venv: &Path, log: &Path) -> Result<()> {
    let mut make = Command::new(python);
    make.args(["-m", "venv", "--clear"]).arg(venv);
    run_logged(&mut make, log).context("could not make a Python environment")
}

/// Whether two stamps name the same Python and the same clone: their first two lines.
fn same_base(have: &str, wanted: &str) -> bool {
    !have.is_empty() && have.lines().take(2).eq(wanted.lines().take(2))
}

fn stamp(layout: &Layout, version: &str, tools: Tools) -> Result<String> {
    let project = file_sha256(&layout.repo.join("agents/sdk/pyproject.toml"))?;
    // Absent where only the programs and the SDK are installed.
    let (extra, files) = requirements(tools);
    let hash = |file: &&str| file_sha256(&layout.repo.join(file)).unwrap_or_default();
    let of_tests: String = files.iter().map(hash).collect();
    // An editable install points into the clone, so a moved clone needs a new one.
    Ok(format!(
        "{}\n{}\n{project}{of_tests}\n{extra}\n",
        version.trim(),
        layout.repo.display()
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_python_version_is_refused() {
        for version in ["Python 3.15.0\n", "Python 3.16.0a1", "Python 4.0.0"] {
            assert!(is_new_enough(version), "{version}");
        }
        for version in ["Python 3.9.2", "Python 3.11.2", "Python 2.17.0", ""] {
            assert!(!is_new_enough(version), "{version}");
        }
    }

    #[test]
    fn an_environment_is_kept_when_only_the_requirements_changed() {
        assert!(same_base(
            "Python 3.11\n/clone\na\ntests false\n",
            "Python 3.11\n/clone\nb\ntests true\n"
        ));
    }

    #[test]
    fn an_environment_of_another_python_or_place_or_none_is_recreated() {
        assert!(!same_base(
            "Python 3.11\n/clone\na\n",
            "Python 3.12\n/clone\na\n"
        ));
        assert!(!same_base(
            "Python 3.11\n/clone\na\n",
            "Python 3.11\n/moved\na\n"
        ));
        assert!(!same_base("", "Python 3.11\n/clone\na\n"));
    }
}
