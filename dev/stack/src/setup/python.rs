//! The Python environment that agents run in: Debian's Python, the SDK of this clone installed for editing.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result};
use devart_common::hash::file_sha256;
use devart_common::layout::Layout;
use devart_common::progress::Stage;
use devart_common::run_as::run;

use super::Tools;
use crate::shell::run_logged;

/// What `make test` needs beyond the packages of the local stack.
const CORE_REQUIREMENTS: &str = "tests/requirements.txt";

/// What the other tests, and the check of their types, need beyond the SDK's own tests.
const ALL_REQUIREMENTS: &str = "tests/requirements-all.txt";

/// Makes the environment, or brings it up to the SDK's requirements.
pub fn ensure(layout: &Layout, tools: Tools, stage: &Stage, log: &Path) -> Result<((), String)> {
    let venv = layout.venv();
    let stamp_file = venv.join("devart.stamp");
    let have = std::fs::read_to_string(&stamp_file).unwrap_or_default();
    // An environment with more tools will do.
    for installed in [Tools::None, Tools::Core, Tools::All] {
        if installed >= tools && have == stamp(layout, installed)? {
            return Ok(((), "current".to_owned()));
        }
    }
    let wanted = stamp(layout, tools)?;
    stage.note("installing the SDK");
    // Agents may be running in it: only one of another Python or place is thrown away, others are added to.
    if !same_base(&have, &wanted) {
        make_venv(&venv, log)?;
    }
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

fn make_venv(venv: &Path, log: &Path) -> Result<()> {
    let mut make = Command::new("/usr/bin/python3");
    make.args(["-m", "venv", "--clear"]).arg(venv);
    run_logged(&mut make, log)
        .context("could not make a Python environment; is python3-venv installed?")
}

/// Whether two stamps name the same Python and the same clone: their first two lines.
fn same_base(have: &str, wanted: &str) -> bool {
    !have.is_empty() && have.lines().take(2).eq(wanted.lines().take(2))
}

fn stamp(layout: &Layout, tools: Tools) -> Result<String> {
    let version = run(Command::new("/usr/bin/python3").arg("--version"))?;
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
