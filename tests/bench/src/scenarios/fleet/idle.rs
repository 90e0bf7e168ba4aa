//! Agents that wait for tasks, of which five arrive each second.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use sqlx::{Connection as _, PgConnection};
use tokio::task::JoinSet;
use tokio::time::{interval, sleep};

use super::agent::{Connection, HEARTBEAT_INTERVAL, LONG_POLL};
use super::{API_SETTINGS, Tally, cores, register};
use crate::cluster::BenchCluster;
use crate::latencies::Latencies;
use crate::report::Report;
use crate::scenarios::memory::BenchApi;

const TASKS_PER_SECOND: u32 = 5;

pub async fn run(cluster: &BenchCluster, seconds: u32, report: &mut Report) -> Result<()> {
    let alone = measure(cluster, 1, 1, seconds, report).await?;
    measure(cluster, 2000, 10, 2 * seconds, report).await?;
    let many = measure(cluster, 2000, 200, 2 * seconds, report).await?;
    report.judge(
        "median pickup with 200 capabilities, against one agent",
        format!("{:.2} times", many / alone),
        "at most 2 times",
        many <= 2.0 * alone,
    );
    Ok(())
}

/// Returns the median pickup, in milliseconds.
async fn measure(
    cluster: &BenchCluster,
    agents: u32,
    capabilities: u32,
    seconds: u32,
    report: &mut Report,
) -> Result<f64> {
    cluster.sql("delete from devart.tasks; update devart.agents set status = 'OFFLINE'")?;
    let keys = register(cluster, agents, capabilities)?;
    cluster.come_to_rest()?;
    let api = BenchApi::start_with(cluster, API_SETTINGS).await?;
    let servers = [("Postgres", cluster.postmaster()?), ("API", api.child.id())];
    let (tally, epoch, mut fleet) = (Arc::<Tally>::default(), Instant::now(), JoinSet::new());
    for (key, n) in keys.iter().zip(0_u32..) {
        let connect = || Connection::new(&api.url, key, &tally);
        fleet.spawn(connect()?.beat(HEARTBEAT_INTERVAL * n / agents, Vec::new()));
        fleet.spawn(connect()?.poll(LONG_POLL * n / agents, epoch));
    }
    let mut db = PgConnection::connect(&cluster.url()).await?;
    let warm_up = if agents == 1 {
        3
    } else {
        LONG_POLL.as_secs() as u32
    };
    create_tasks(&mut db, capabilities, warm_up, epoch).await?;
    tally.take();
    let cores = cores(
        &servers,
        create_tasks(&mut db, capabilities, seconds, epoch),
    )
    .await?;
    let seen = tally.take();
    ensure!(!seen.pickups.is_empty(), "no task was picked up");
    let pickups = Latencies::of(seen.pickups.clone());
    report.note(
        &format!("idle agents: {agents}, capabilities: {capabilities}"),
        format!(
            "{cores}; pickup {} ({} of {} tasks); {}; API {:.0} MB",
            pickups.text(),
            seen.pickups.len(),
            seconds * TASKS_PER_SECOND,
            seen.text(),
            api.megabytes()?
        ),
    );
    fleet.shutdown().await;
    Ok(pickups.p50_ms())
}

async fn create_tasks(
    db: &mut PgConnection,
    capabilities: u32,
    seconds: u32,
    epoch: Instant,
) -> Result<()> {
    let mut ticks = interval(Duration::from_secs(1) / TASKS_PER_SECOND);
    for n in 0..seconds * TASKS_PER_SECOND {
        ticks.tick().await;
        // Out of step with the API's timers.
        sleep(Duration::from_millis((n * 37 % 100).into())).await;
        sqlx::query("select from devart.create_task($1, required_capabilities => array[$2])")
            .bind(epoch.elapsed().as_micros().to_string())
            .bind(format!("skill-{}", n * 7 % capabilities))
            .execute(&mut *db)
            .await?;
    }
    ticks.tick().await;
    Ok(())
}
