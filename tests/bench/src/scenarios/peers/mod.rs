//! devart beside other Postgres queues on the same server. The README says what each one runs.

mod contenders;
pub mod durable;
mod install;
mod sdk;
mod table;
mod throughput;

use anyhow::Result;

use super::pickup::Queue;
use crate::cluster::BenchCluster;
use crate::latencies::Latencies;
use crate::report::Report;
use contenders::Contender;
use install::Peers;
use table::{Measure, Table};

const ROUNDS: usize = 5;

pub async fn run(cluster: &BenchCluster, seconds: u32, report: &mut Report) -> Result<()> {
    let peers = Peers::install()?;
    let contenders = [
        Contender::raw(cluster).await?,
        Contender::graphile(peers.graphile(cluster)?),
        Contender::pgmq(peers.pgmq(cluster)?),
        Contender::devart(cluster)?,
    ];
    let mut table = Table::default();
    pickups(&contenders, seconds, &mut table).await?;
    throughput::measure(&contenders, seconds, &mut table)?;
    let [_, graphile, ..] = &contenders;
    sdk::measure(cluster, &peers, graphile, seconds, &mut table).await?;
    report.append(table.markdown());
    Ok(())
}

/// Only the throughput of devart and of the raw table, for tuning.
pub async fn without_peers(
    cluster: &BenchCluster,
    seconds: u32,
    report: &mut Report,
) -> Result<()> {
    let contenders = [Contender::raw(cluster).await?, Contender::devart(cluster)?];
    let mut table = Table::default();
    throughput::measure(&contenders, seconds, &mut table)?;
    report.append(table.markdown());
    Ok(())
}

/// Enqueue to claimed, on an idle server.
async fn pickups(contenders: &[Contender], seconds: u32, table: &mut Table) -> Result<()> {
    for contender in contenders {
        contender.database.come_to_rest()?;
    }
    for round in 0..ROUNDS {
        for contender in in_turn(contenders, round) {
            contender.empty()?;
            let queue = Queue::open(&contender.database, contender.pickup.clone()).await?;
            let latencies = Latencies::of(queue.pickups(seconds.div_ceil(10)).await?);
            table.add(Measure::Pickup, contender.name, latencies.p50_ms());
        }
    }
    Ok(())
}

/// Each one once; the first changes from round to round.
fn in_turn<T>(all: &[T], round: usize) -> impl Iterator<Item = &T> {
    all.iter().cycle().skip(round).take(all.len())
}
