//! One Python process that runs 32 empty tasks at a time: devart's SDK through the API, and DBOS.

use std::path::Path;
use std::process::Command;

use anyhow::Result;
use devart_common::run_as::run;

use super::contenders::{DBOS, DEVART};
use super::install::Peers;
use super::table::{Measure, Table};
use super::{ROUNDS, in_turn};
use crate::cluster::BenchCluster;
use crate::scenarios::memory::BenchApi;
use crate::scenarios::pickup::python_agent;
use crate::steady_rate::steady_rate;

pub async fn measure(
    cluster: &BenchCluster,
    peers: &Peers,
    seconds: u32,
    table: &mut Table,
) -> Result<()> {
    let tasks = 200 + 60 * seconds;
    let dbos = peers.dbos(cluster)?;
    let api = BenchApi::start(cluster).await?;
    let (_, key) = cluster.register_agent("peers by sdk")?;
    for round in 0..ROUNDS {
        for &name in in_turn(&[DBOS, DEVART], round) {
            let mut worker = if name == DBOS {
                fill_dbos(&dbos, tasks)?;
                dbos_worker(peers, &dbos)
            } else {
                cluster.fill(tasks)?;
                python_agent("prefetch_agent.py", &api.url, &key)
            };
            let printed = run(worker.arg(tasks.to_string()))?;
            let started_us = printed.split_whitespace().map(str::parse);
            let rate = steady_rate(started_us.collect::<Result<Vec<u64>, _>>()?)?;
            table.add(Measure::Sdk, name, rate);
        }
    }
    Ok(())
}

fn fill_dbos(database: &BenchCluster, tasks: u32) -> Result<()> {
    database.sql(&format!(
        "truncate dbos.workflow_status, dbos.workflow_input, dbos.workflow_output cascade;
         select dbos.enqueue_workflow('bench', 'bench') from generate_series(1, {tasks})"
    ))?;
    database.sql("vacuum (analyze) dbos.workflow_status, dbos.workflow_input")?;
    database.sql("checkpoint")?;
    Ok(())
}

fn dbos_worker(peers: &Peers, database: &BenchCluster) -> Command {
    let mut worker = peers.python();
    worker
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("dbos_worker.py"))
        .env("DATABASE_URL", database.url());
    worker
}
