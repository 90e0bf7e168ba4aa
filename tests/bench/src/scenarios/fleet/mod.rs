//! Thousands of agents that mostly wait: for a task, or for a model.

mod agent;
mod failures;
pub mod idle;
pub mod working;

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use anyhow::Result;

use self::failures::Failures;
use crate::cluster::BenchCluster;
use crate::cpu;
use crate::latencies::Latencies;

/// All agents come from one address.
const API_SETTINGS: &[(&str, &str)] = &[
    ("API_MAX_CONNECTIONS", "16384"),
    ("API_MAX_CONNECTIONS_PER_ADDRESS", "16384"),
];

/// What the agents saw. Times are in microseconds.
#[derive(Default)]
struct Seen {
    heartbeats: Vec<u64>,
    pickups: Vec<u64>,
    /// Of the calls of other tasks, and of customers' tasks.
    first_bytes: [Vec<u64>; 2],
    model_calls: u64,
    failed_model_calls: Failures,
    failed_requests: Failures,
}

#[derive(Default)]
struct Tally(Mutex<Seen>);

impl Tally {
    fn seen(&self) -> MutexGuard<'_, Seen> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn take(&self) -> Seen {
        std::mem::take(&mut self.seen())
    }
}

impl Seen {
    fn text(&self) -> String {
        let heartbeats = Latencies::of(self.heartbeats.clone()).text();
        format!(
            "heartbeats {heartbeats}; {} API requests failed",
            self.failed_requests.count()
        )
    }
}

/// Registers agents with one of so many capabilities each, and returns their keys.
fn register(cluster: &BenchCluster, agents: u32, capabilities: u32) -> Result<Vec<String>> {
    devart_kit::descriptors::raise_limit();
    let keys = cluster.sql(&format!(
        "select devart.register_agent(
             'fleet {capabilities} ' || n, array['skill-' || n % {capabilities}]) ->> 'api_key'
         from generate_series(1, {agents}) n"
    ))?;
    Ok(keys.lines().map(str::to_owned).collect())
}

/// The cores that these servers use during `work`, as text.
async fn cores(servers: &[(&str, u32)], work: impl Future<Output = Result<()>>) -> Result<String> {
    let used = || -> Result<Vec<f64>> { servers.iter().map(|it| cpu::used_ms(&[it.1])).collect() };
    let (before, started) = (used()?, Instant::now());
    work.await?;
    let (after, ms) = (used()?, started.elapsed().as_secs_f64() * 1e3);
    let (mut parts, mut total) = (Vec::new(), 0.0);
    for ((name, _), (after, before)) in servers.iter().zip(after.iter().zip(before)) {
        let cores = (after - before) / ms;
        parts.push(format!("{name} {cores:.3}"));
        total += cores;
    }
    Ok(format!("{total:.3} cores ({})", parts.join(" + ")))
}
