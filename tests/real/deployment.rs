//! A deployment through a failover and through an upgrade. The scripts start their own servers.

use anyhow::{Context, Result, ensure};
use devart_stack::postgres::Postgres;

use crate::support::program;
use crate::support::python::python;

async fn run(script: &str, arguments: &[&str]) -> Result<()> {
    let mut command = python("../tests/real")?;
    command.args(["-B", script]);
    for program in [program::path("devart")?, Postgres::require()?.bin("initdb")] {
        command.arg(program.parent().context("a folder")?);
    }
    let output = command.args(arguments).output().await?;
    let said = [output.stdout, output.stderr].concat();
    ensure!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&said)
    );
    Ok(())
}

#[tokio::test]
async fn a_failover_under_load_loses_nothing_that_was_acknowledged() -> Result<()> {
    run("failover.py", &[]).await
}

/// Needs root, and Debian's patroni, python3-etcd, etcd-server and haproxy.
#[tokio::test]
#[cfg_attr(no_root, ignore = "needs root")]
async fn patroni_switches_over_and_loses_its_primary_without_a_second_payment() -> Result<()> {
    run("patroni_trial.py", &[]).await
}

#[tokio::test]
async fn work_in_flight_on_0_3_0_is_finished_after_the_upgrade() -> Result<()> {
    run("upgrade.py", &["0.3.0", "71ad8185"]).await
}

#[tokio::test]
async fn work_in_flight_on_0_12_0_is_finished_after_the_upgrade() -> Result<()> {
    run("upgrade.py", &["0.12.0", "6addb596"]).await
}
