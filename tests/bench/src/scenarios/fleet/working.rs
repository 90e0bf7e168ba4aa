//! Agents that hold one task each, and make one model call of 20 seconds each minute.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use devart_kit::http_client;
use reqwest::RequestBuilder;
use tokio::task::JoinSet;
use tokio::time::{interval, sleep};

use super::agent::{Connection, HEARTBEAT_INTERVAL};
use super::{API_SETTINGS, Tally, cores, register};
use crate::cluster::BenchCluster;
use crate::report::Report;
use crate::scenarios::gateway::client::{CHAT, request};
use crate::scenarios::gateway::servers::Server;
use crate::scenarios::memory::{BenchApi, resident_megabytes};

const CALL_INTERVAL: Duration = Duration::from_secs(60);
/// Until calls end as often as they begin.
const WARM_UP: Duration = Duration::from_secs(22);
const DOWNTIME: Duration = Duration::from_secs(5);

pub async fn run(cluster: &BenchCluster, seconds: u32, report: &mut Report) -> Result<()> {
    measure(cluster, 5000, 3 * seconds, false, report).await
}

/// Kills the API halfway. The cores are those of the second half.
pub async fn restart(cluster: &BenchCluster, seconds: u32, report: &mut Report) -> Result<()> {
    // A lease must have time to expire after the restart.
    measure(cluster, 10_000, (15 * seconds).max(65), true, report).await
}

async fn measure(
    cluster: &BenchCluster,
    agents: u32,
    seconds: u32,
    restarts: bool,
    report: &mut Report,
) -> Result<()> {
    let keys = register(cluster, agents, 10)?;
    let leases = cluster.sql(include_str!("../../../sql/fleet.sql"))?;
    ensure!(
        leases.lines().count() == keys.len(),
        "not all tasks started"
    );
    cluster.sql(include_str!("../../../sql/real_budgets.sql"))?;
    cluster.come_to_rest()?;
    let provider = Server::mock_provider().await?;
    let gateway = Server::gateway(cluster, &provider, None).await?;
    // The leases begin now, however long the setup took.
    cluster.sql("update devart.tasks set lease_expires_at = now() + interval '1 minute'")?;
    let mut api = BenchApi::start_with(cluster, API_SETTINGS).await?;
    let (postmaster, client) = (cluster.postmaster()?, http_client::local().build()?);
    let (tally, mut fleet) = (Arc::<Tally>::default(), JoinSet::new());
    for ((key, lease), n) in keys.iter().zip(leases.lines()).zip(0_u32..) {
        let (lease, token) = lease.split_once(' ').context("no gateway token")?;
        let connection = Connection::new(&api.url, key, &tally)?;
        fleet.spawn(connection.beat(HEARTBEAT_INTERVAL * n / agents, vec![lease.to_owned()]));
        let call = client
            .post(format!("{}{CHAT}", gateway.url))
            .bearer_auth(token);
        fleet.spawn(call_model(
            call,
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
    let measured = format!(
        "{lost} leases lost; {cores}; {}; {} model calls, {} failed; API {:.0} MB, gateway {:.0} MB",
        seen.text(),
        seen.model_calls,
        seen.failed_model_calls,
        api.megabytes()?,
        resident_megabytes(&gateway.child)?
    );
    report.judge(&what, measured, "no lease lost", lost == "0");
    fleet.shutdown().await;
    // Asked to stop, they would wait for the calls in flight.
    for mut server in [gateway, provider] {
        server.child.kill()?;
    }
    ensure!(
        seen.model_calls > seen.failed_model_calls,
        "no model call succeeded"
    );
    Ok(())
}

async fn call_model(call: RequestBuilder, delay: Duration, tally: Arc<Tally>) {
    sleep(delay).await;
    let mut ticks = interval(CALL_INTERVAL);
    while let Some(call) = call.try_clone() {
        ticks.tick().await;
        let call = call.header("content-type", "application/json");
        let call = call.body(request(CHAT, 4, "mock:tokens=4 mock:delay=5000"));
        let answer = async { call.send().await?.error_for_status()?.bytes().await }.await;
        let mut seen = tally.seen();
        seen.model_calls += 1;
        seen.failed_model_calls += u64::from(answer.is_err());
    }
}
