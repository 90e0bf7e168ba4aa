//! Packages, images, Compose and the Helm chart. Each test is a script in `deploy/`. Those that
//! start servers need root, and the chart's needs Go to download the CRDs.

use std::path::Path;
use std::process::Command;
use std::sync::{Mutex, PoisonError};

use anyhow::{Result, ensure};

use crate::support::python::python;

fn script(name: &str) -> Result<()> {
    run(&mut Command::new("python3"), name)
}

fn script_with_sdk(name: &str) -> Result<()> {
    run(python("sdk")?.as_std_mut(), name)
}

fn run(python: &mut Command, name: &str) -> Result<()> {
    // They share their downloads, and some need several gigabytes of disk.
    static ONE_AT_A_TIME: Mutex<()> = Mutex::new(());
    let _turn = ONE_AT_A_TIME.lock().unwrap_or_else(PoisonError::into_inner);
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("real/deploy");
    let output = python.arg(path.join(name)).output()?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{errors}");
    Ok(())
}

#[test]
fn the_packages_run_an_agent_in_a_clean_debian_root() -> Result<()> {
    script("packages.py")
}

#[test]
fn the_images_complete_a_task() -> Result<()> {
    script("images.py")
}

#[test]
fn compose_gives_each_service_only_its_own_secrets() -> Result<()> {
    script("compose.py")
}

#[test]
fn the_chart_installs_under_restricted_pod_security() -> Result<()> {
    script("chart.py")
}

#[test]
#[cfg_attr(no_docker, ignore = "needs a Docker engine in DEVART_TEST_DOCKER_HOST")]
fn the_compose_guide_works_on_a_docker_engine() -> Result<()> {
    script_with_sdk("compose_guide.py")
}

#[test]
#[cfg_attr(no_cluster, ignore = "needs a cluster in DEVART_TEST_KUBECONFIG")]
fn the_chart_runs_sandboxes_on_a_cluster() -> Result<()> {
    script_with_sdk("chart_guide.py")
}

#[test]
fn the_workflows_pass_actionlint() -> Result<()> {
    script("workflows.py")
}

#[test]
fn pip_installs_the_sdk_from_a_git_url() -> Result<()> {
    script("sdk_from_git.py")
}

#[test]
fn cargo_installs_the_cli_from_a_git_url() -> Result<()> {
    script("cli_from_git.py")
}
