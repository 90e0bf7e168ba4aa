//! One worker process with an empty handler: each SDK through the API, DBOS and graphile-worker.

use std::path::Path;
use std::process::Command;

use anyhow::Result;
use devart_common::run_as::run;

use super::contenders::{Contender, DBOS, DEVART, GRAPHILE};
use super::install::Peers;
use super::table::{Measure, Table};
use super::{ROUNDS, in_turn};
use crate::cluster::BenchCluster;
use crate::scenarios::memory::BenchApi;
use crate::scenarios::pickup::python_agent;
use crate::steady_rate::steady_rate;

#[derive(Clone, Copy)]
enum Worker {
    Dbos,
    Python,
    TypeScript,
    /// Its line, and the name of its settings in `graphile_worker.mjs`.
    Graphile(Measure, &'static str),
}

/// Each worker with its tasks for each of `seconds`, so that all turns take a similar time.
const WORKERS: [(Worker, u32); 6] = [
    (Worker::Dbos, 120),
    (Worker::Python, 600),
    (Worker::Graphile(Measure::NodeDefaults, "defaults"), 400),
    (Worker::TypeScript, 1500),
    (Worker::Graphile(Measure::NodeEqual, "concurrent"), 800),
    (Worker::Graphile(Measure::NodeTuned, "batching"), 4000),
];

pub async fn measure(
    cluster: &BenchCluster,
    peers: &Peers,
    graphile: &Contender,
    seconds: u32,
    table: &mut Table,
) -> Result<()> {
    peers.build_typescript_sdk()?;
    let dbos = peers.dbos(cluster)?;
    let api = BenchApi::start(cluster).await?;
    let (_, key) = cluster.register_agent("peers by sdk")?;
    for round in 0..ROUNDS {
        for &(worker, per_second) in in_turn(&WORKERS, round) {
            let tasks = 200 + per_second * seconds;
            match worker {
                Worker::Dbos => {
                    fill_dbos(&dbos, tasks)?;
                    table.add(
                        Measure::Python,
                        DBOS,
                        rate(dbos_worker(peers, &dbos), tasks)?,
                    );
                }
                Worker::Python => {
                    cluster.fill(tasks)?;
                    let agent = python_agent("prefetch_agent.py", &api.url, &key);
                    table.add(Measure::Python, DEVART, rate(agent, tasks)?);
                }
                Worker::TypeScript => {
                    cluster.fill(tasks)?;
                    let mut agent = peers.node("typescript_agent.mjs");
                    agent
                        .env("DEVART_API_URL", &api.url)
                        .env("DEVART_API_KEY", &key);
                    let figure = rate(agent, tasks)?;
                    for line in [
                        Measure::NodeDefaults,
                        Measure::NodeEqual,
                        Measure::NodeTuned,
                    ] {
                        table.add(line, DEVART, figure);
                    }
                }
                Worker::Graphile(line, settings) => {
                    fill_graphile(graphile, tasks)?;
                    let mut runner = peers.node("graphile_worker.mjs");
                    runner
                        .arg(settings)
                        .env("DATABASE_URL", graphile.database.url());
                    table.add(line, GRAPHILE, rate(runner, tasks)?);
                }
            }
        }
    }
    Ok(())
}

/// Runs a worker that prints when each of its tasks started.
fn rate(mut worker: Command, tasks: u32) -> Result<f64> {
    let printed = run(worker.arg(tasks.to_string()))?;
    let started_us = printed.split_whitespace().map(str::parse);
    steady_rate(started_us.collect::<Result<Vec<u64>, _>>()?)
}

fn fill_graphile(graphile: &Contender, tasks: u32) -> Result<()> {
    graphile.empty()?;
    graphile.database.sql(&format!(
        "select count(*)
         from public.bulk, graphile_worker.add_jobs(array_fill(bulk.jobs[1], array[{tasks}]))"
    ))?;
    graphile.vacuum()?;
    graphile.database.sql("checkpoint")?;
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
