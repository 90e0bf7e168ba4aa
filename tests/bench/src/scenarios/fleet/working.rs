//! Agents that hold one task each, and make one streamed model call of 20 seconds each minute.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use tokio::task::JoinSet;
use tokio::time::{interval, sleep};

use super::agent::{Connection, HEARTBEAT_INTERVAL};
use super::{API_SETTINGS, Tally, cores, register};
use crate::cluster::BenchCluster;
use crate::latencies::Latencies;
use crate::report::Report;
use crate::scenarios::gateway::client::{CHAT, Target, streamed_request};
use crate::scenarios::gateway::servers::Server;
use crate::scenarios::gateway::streams::provider::{PacedProvider, delays};
use crate::scenarios::memory::{BenchApi, resident_megabytes};

const CALL_INTERVAL: Duration = Duration::from_secs(60);
/// The model then writes for a second, as for a tool call.
const THINKING: Duration = Duration::from_secs(19);
const EVENTS: u32 = 50;
/// Until calls end as often as they begin.
const WARM_UP: Duration = Duration::from_secs(22);
const DOWNTIME: Duration = Duration::from_secs(5);

pub async fn run(cluster: &BenchCluster, seconds: u32, report: &mut Report) -> Result<()> {
    measure(cluster, 5000, 3 * seconds, false, report).await
}

/// Kills the API halfway. The cores are those of the second half.
pub async fn restart(
    cluster: &BenchCluster,
    agents: u32,
    seconds: u32,
    report: &mut Report,
) -> Result<()> {
    // A lease must have time to expire after the restart.
    measure(cluster, agents, (15 * seconds).max(65), true, report).await
}

async fn measure(
    cluster: &BenchCluster,
    agents: u32,
    seconds: u32,
    restarts: bool,
    report: &mut Report,
) -> Result<()> {
    let keys = register(cluster, agents, 10)?;
    // The claims can take longer than a lease lasts.
    cluster.sql("select devart.set_setting('lease_seconds', '3600')")?;
    let leases = cluster.sql(include_str!("../../../sql/fleet.sql"))?;
    cluster.sql("select devart.set_setting('lease_seconds', '60')")?;
    ensure!(
        leases.lines().count() == keys.len(),
        "not all tasks started"
    );
    cluster.sql(include_str!("../../../sql/real_budgets.sql"))?;
    cluster.come_to_rest()?;
    let provider = PacedProvider::start(THINKING, EVENTS).await?;
    let mut gateway = Server::gateway_at(cluster, &provider.url, None).await?;
    // The leases begin now, however long the setup took.
    cluster.sql("update devart.tasks set lease_expires_at = now() + interval '1 minute'")?;
    let mut api = BenchApi::start_with(cluster, API_SETTINGS).await?;
    let (postmaster, target) = (cluster.postmaster()?, Target::new(&gateway, "")?);
    let (tally, mut fleet) = (Arc::<Tally>::default(), JoinSet::new());
    for ((key, lease), n) in keys.iter().zip(leases.lines()).zip(0_u32..) {
        let (lease, token) = lease.split_once(' ').context("no gateway token")?;
        let connection = Connection::new(&api.url, key, &tally)?;
        fleet.spawn(connection.beat(HEARTBEAT_INTERVAL * n / agents, vec![lease.to_owned()]));
        let of_customer = token.strip_suffix(" customer");
        fleet.spawn(call_model(
            target.with_key(of_customer.unwrap_or(token)),
            of_customer.is_some(),
            CALL_INTERVAL * n / agents,
            Arc::clone(&tally),
        ));
    }
    sleep(WARM_UP).await;
    tally.take();
    let length = Duration::from_secs(seconds.into());
    let mut what = format!("working agents: {agents}");
    if restarts {
        sleep(length).await;
        let bind = api.url.replace("http://", "");
        drop(api);
        sleep(DOWNTIME).await;
        api = BenchApi::start_at(cluster, &bind, API_SETTINGS).await?;
        what += &format!(", for {} s and {DOWNTIME:?} without the API", 2 * seconds);
    }
    let servers = [
        ("Postgres", postmaster),
        ("API", api.child.id()),
        ("gateway", gateway.child.id()),
    ];
    let cores = cores(&servers, async {
        sleep(length).await;
        Ok(())
    })
    .await?;
    let seen = tally.take();
    let lost = cluster.sql(
        "select count(*) from devart.tasks where status <> 'IN_PROGRESS' or lease_expires_at < now()",
    )?;
    let failed = seen.failed_model_calls.count();
    let measured = format!(
        "{lost} leases lost; {cores}; {}; {} model calls, {failed} failed; API {:.0} MB, gateway {:.0} MB",
        seen.text(),
        seen.model_calls,
        api.megabytes()?,
        resident_megabytes(&gateway.child)?
    );
    let target = "no lease lost, and no model call failed";
    report.judge(&what, measured, target, lost == "0" && failed == 0);
    seen.failed_requests.report("API requests", report);
    seen.failed_model_calls.report("model calls", report);
    let [others, customers] = seen.first_bytes.map(Latencies::of);
    report.judge(
        "the first byte of a call for a customer, and of the others",
        format!("{}; {}", customers.text(), others.text()),
        "p50 at most half",
        2.0 * customers.p50_ms() <= others.p50_ms(),
    );
    fleet.shutdown().await;
    // Asked to stop, it would wait for the calls in flight.
    gateway.child.kill()?;
    ensure!(seen.model_calls > failed, "no model call succeeded");
    Ok(())
}

async fn call_model(target: Target, is_customers: bool, delay: Duration, tally: Arc<Tally>) {
    sleep(delay).await;
    let mut ticks = interval(CALL_INTERVAL);
    loop {
        ticks.tick().await;
        let started = Instant::now();
        let call = async {
            // The gateway sends the head with the first event.
            let response = target.send(CHAT, streamed_request(CHAT)).await?;
            let first_byte = started.elapsed().as_micros() as u64;
            tally.seen().first_bytes[usize::from(is_customers)].push(first_byte);
            let texts = delays(response).await?.texts;
            ensure!(texts.len() == EVENTS as usize, "the stream ended early");
            Ok(())
        };
        let outcome: Result<()> = call.await;
        let mut seen = tally.seen();
        seen.model_calls += 1;
        if let Err(error) = outcome {
            seen.failed_model_calls.add(&error);
        }
    }
}
