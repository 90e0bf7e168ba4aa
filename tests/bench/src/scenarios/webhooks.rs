//! Events per second to one endpoint, against a bare HTTP client with the same concurrency.

use std::process::Stdio;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use axum::Router;
use axum::body::Bytes;
use axum::routing::post;
use devart_kit::http_client;
use futures::{StreamExt, stream};
use tokio::net::TcpListener;
use tokio::process::Command;
use tokio::sync::Semaphore;

use crate::cluster::BenchCluster;
use crate::compare::{Compared, turns};
use crate::report::Report;

const EVENTS: u32 = 20_000;
/// What devart-notify uses for one endpoint.
const IN_FLIGHT: usize = 16;

pub async fn run(cluster: &BenchCluster, report: &mut Report) -> Result<()> {
    for work_ms in [0, 2] {
        let compared = compare(cluster, Duration::from_millis(work_ms)).await?;
        report.judge(
            &format!("webhooks to an endpoint that takes {work_ms} ms"),
            format!("{:.0} events/s, {}", compared.devart, compared.text()),
            "0.5 of bare",
            compared.ratio() >= 0.5,
        );
    }
    Ok(())
}

async fn compare(cluster: &BenchCluster, work: Duration) -> Result<Compared> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("http://{}/", listener.local_addr()?);
    let received = Arc::new(Semaphore::new(0));
    let counter = Arc::clone(&received);
    let receive = move |_: Bytes| async move {
        if !work.is_zero() {
            tokio::time::sleep(work).await;
        }
        counter.add_permits(1);
    };
    let app: Router = Router::new().route("/", post(receive));
    let server = tokio::spawn(axum::serve(listener, app).into_future());
    let mut rates = [Vec::new(), Vec::new()];
    for turn in turns(3) {
        rates[turn].push(match turn {
            0 => tokio::try_join!(rate(&received), send_bare(&url))?.0,
            _ => notify_rate(cluster, &url, &received).await?,
        });
    }
    server.abort();
    Ok(Compared::of(&rates[0], &rates[1]))
}

/// From the first request that the endpoint receives to the last.
async fn rate(received: &Semaphore) -> Result<f64> {
    let timeout = Duration::from_secs(120);
    tokio::time::timeout(timeout, received.acquire())
        .await??
        .forget();
    let started = Instant::now();
    tokio::time::timeout(timeout, received.acquire_many(EVENTS - 1))
        .await??
        .forget();
    Ok(f64::from(EVENTS) / started.elapsed().as_secs_f64())
}

async fn send_bare(url: &str) -> Result<()> {
    let client = http_client::local().build()?;
    let requests = stream::iter(0..EVENTS).map(|_| client.post(url).body("x".repeat(400)).send());
    let mut responses = requests.buffer_unordered(IN_FLIGHT);
    while let Some(response) = responses.next().await {
        response?.error_for_status()?;
    }
    Ok(())
}

async fn notify_rate(cluster: &BenchCluster, url: &str, received: &Semaphore) -> Result<f64> {
    cluster.fill(EVENTS)?;
    cluster.sql(&format!(
        "select devart.create_webhook_endpoint('{url}', '{{task.*}}');
         select devart_private.emit_task_events(array(select id from devart.tasks))"
    ))?;
    let mut notify = Command::new(std::env::current_exe()?.with_file_name("devart-notify"))
        .env_clear()
        .env("BRIDGE_BIND", "127.0.0.1:0")
        .env("BRIDGE_DATABASE_URL", cluster.bridge_url("notify"))
        .env("WEBHOOK_ALLOWED_NETWORKS", "127.0.0.1")
        .env("RUST_LOG", "warn")
        .stdout(Stdio::null())
        .kill_on_drop(true)
        .spawn()
        .context("starting devart-notify; was it built?")?;
    let measured = rate(received).await;
    notify.kill().await?;
    cluster
        .sql("select devart.delete_webhook_endpoint(id) from devart_private.webhook_endpoints")?;
    cluster.sql("truncate devart_private.webhook_messages")?;
    measured
}
