//! Sandboxes on a real API server, with a node that only says that pods run: how long one takes,
//! what the bridge does for each, and what it costs to look after thousands.

use std::net::TcpListener;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use devart_test_kubernetes::node::{DIGEST, Node};
use devart_test_kubernetes::{self as kubernetes, Kubernetes, NAMESPACE};
use sqlx::{Connection, PgConnection};
use tokio::time::sleep;

use super::memory::{resident_megabytes, until_ready};
use crate::cluster::BenchCluster;
use crate::latencies::Latencies;
use crate::report::Report;

/// One after the other.
const SINGLE: usize = 100;
/// At once.
const MANY: usize = 500;
/// Watched, in all.
const WATCHED: usize = 5_000;
/// So many of the rest are asked for in one transaction.
const PORTION: usize = 100;

/// While nothing changes.
const REST: Duration = Duration::from_secs(30);

const TIMEOUT: Duration = Duration::from_secs(900);

/// Asks for so many at once, of this image.
const REQUEST: &str = "select count(devart.request_sandbox(
        (select id from devart.agents where name = 'sandboxed'), $2,
        resources => '{\"cpu\": 0.01, \"memory_mib\": 16, \"disk_mib\": 1}'))
    from generate_series(1, $1)";

pub async fn run(cluster: &BenchCluster, report: &mut Report) -> Result<()> {
    if !kubernetes::is_here()? {
        return Ok(());
    }
    cluster.register_agent("sandboxed")?;
    for (setting, value) in [
        ("max_sandboxes", WATCHED),
        ("max_sandboxes_per_agent", WATCHED),
        // Nobody uses them.
        ("sandbox_idle_seconds", 86_400),
    ] {
        cluster.sql(&format!(
            "select devart.set_setting('{setting}', '{value}')"
        ))?;
    }
    let servers = Kubernetes::start().await?;
    let client = servers.client().await?;
    kubernetes::prepare(&client, NAMESPACE).await?;
    // The server counts what it refuses, too, until its controllers look again.
    kubernetes::set_quota(&client, NAMESPACE, 2 * WATCHED).await?;
    let _node = Node::join(&servers).await?;
    let bridge = Bridge::start(cluster, &servers).await?;
    let mut session = PgConnection::connect(&cluster.url()).await?;
    until_they_can_be_made(&mut session).await?;

    let mut times = Vec::with_capacity(SINGLE);
    for _ in 0..SINGLE {
        let began_at = Instant::now();
        request(&mut session, 1).await?;
        until_all_run(&mut session, Duration::from_millis(2)).await?;
        times.push(began_at.elapsed().as_micros() as u64);
    }
    let single = Latencies::of(times);
    report.note("sandbox requested until it runs", single.text());

    let (before, began_at) = (bridge.processor_seconds()?, Instant::now());
    request(&mut session, MANY).await?;
    until_all_run(&mut session, Duration::from_millis(50)).await?;
    let elapsed = began_at.elapsed().as_secs_f64();
    let rate = MANY as f64 / (bridge.processor_seconds()? - before);
    report.judge(
        "sandboxes made for a second of the bridge's processor",
        format!("{rate:.0}, 500 at once within {elapsed:.1} s"),
        "500",
        rate >= 500.0,
    );

    for _ in (SINGLE + MANY..WATCHED).step_by(PORTION) {
        request(&mut session, PORTION).await?;
    }
    until_all_run(&mut session, Duration::from_millis(500)).await?;
    let before = bridge.processor_seconds()?;
    sleep(REST).await;
    let share = (bridge.processor_seconds()? - before) / REST.as_secs_f64();
    report.note(
        "the bridge with 5,000 pods that stay as they are",
        format!(
            "{:.0} MB, {:.1} % of a processor",
            resident_megabytes(&bridge.child)?,
            100.0 * share
        ),
    );
    Ok(())
}

/// The bridge says that it can make sandboxes a moment after it is ready.
async fn until_they_can_be_made(session: &mut PgConnection) -> Result<()> {
    let began_at = Instant::now();
    loop {
        let trouble: Option<String> =
            sqlx::query_scalar("select r.trouble from devart_private.sandbox_runners r")
                .fetch_one(&mut *session)
                .await?;
        let Some(trouble) = trouble else {
            return Ok(());
        };
        ensure!(began_at.elapsed() < TIMEOUT, "no sandboxes: {trouble}");
        sleep(Duration::from_millis(100)).await;
    }
}

async fn request(session: &mut PgConnection, count: usize) -> Result<()> {
    sqlx::query(REQUEST)
        .bind(i32::try_from(count)?)
        // Nobody has to look at it first.
        .bind(format!("tests/any@{DIGEST}"))
        .execute(session)
        .await?;
    Ok(())
}

/// Looks again after each `pause`.
async fn until_all_run(session: &mut PgConnection, pause: Duration) -> Result<()> {
    let began_at = Instant::now();
    loop {
        let waiting: Option<(String, bool)> = sqlx::query_as(
            "select concat_ws(': ', status, reason, phase_reason), ended_at is not null
             from devart.agent_sandboxes where status <> 'RUNNING' limit 1",
        )
        .fetch_optional(&mut *session)
        .await?;
        let Some((state, has_ended)) = waiting else {
            return Ok(());
        };
        let is_hopeless = has_ended || began_at.elapsed() > TIMEOUT;
        ensure!(!is_hopeless, "a sandbox does not run: {state}");
        sleep(pause).await;
    }
}

/// A running bridge; dropping it ends it.
struct Bridge {
    child: Child,
}

impl Bridge {
    async fn start(cluster: &BenchCluster, servers: &Kubernetes) -> Result<Self> {
        let bind = TcpListener::bind("127.0.0.1:0")?.local_addr()?.to_string();
        let token = servers.token("devart", "devart-kubernetes").await?;
        let config = servers.kubeconfig("bench", &servers.url(), &token)?;
        let program = std::env::current_exe()?.with_file_name("devart-kubernetes");
        let child = Command::new(program)
            .env("BRIDGE_BIND", &bind)
            .env("BRIDGE_DATABASE_URL", cluster.bridge_url("kubernetes"))
            .env("SANDBOX_SECRET", "a secret of the benchmark")
            .env("KUBERNETES_CONFIG", config)
            .env("KUBERNETES_PROBE_IMAGE", "none")
            .env("RUST_LOG", "warn")
            .stdout(Stdio::null())
            .spawn()
            .context("starting devart-kubernetes; was it built?")?;
        let bridge = Self { child };
        until_ready(&format!("http://{bind}")).await?;
        Ok(bridge)
    }

    /// What it has taken of processors so far.
    fn processor_seconds(&self) -> Result<f64> {
        let stat = std::fs::read_to_string(format!("/proc/{}/stat", self.child.id()))?;
        // Behind the name, which may have blanks: the 12th and 13th field, in hundredths.
        let fields = stat.rsplit_once(')').context("a name")?.1;
        let ticks = fields.split_whitespace().skip(11).take(2);
        let ticks: u64 = ticks.filter_map(|it| it.parse::<u64>().ok()).sum();
        Ok(ticks as f64 / 100.0)
    }
}

impl Drop for Bridge {
    fn drop(&mut self) {
        // Nothing can be done about a child that is gone already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
