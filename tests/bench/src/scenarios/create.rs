//! What a wake-up costs an insert, and how long a large batch takes.

use std::time::Instant;

use anyhow::Result;
use sqlx::postgres::PgListener;
use tokio::task::JoinHandle;

use crate::cluster::BenchCluster;
use crate::compare::compare;
use crate::pgbench::{Length, Run};
use crate::report::Report;

const BARE: &str = include_str!("../../sql/bare_create.sql");

/// The same insert without anybody to wake, with a wake-up, and with plain NOTIFY.
pub async fn run(cluster: &BenchCluster, seconds: u32, report: &mut Report) -> Result<()> {
    cluster.fill(0)?;
    let listener = listen(cluster).await?;
    let woken = script(include_str!("../../sql/woken_create.sql"), 16, seconds);
    let woken = compare(cluster, &script(BARE, 16, seconds), &woken)?;
    let notified = script(include_str!("../../sql/notified_create.sql"), 16, seconds);
    let notified = notified.measure(cluster)?.tps;
    listener.abort();
    report.note(
        "bare insert, 16 clients",
        format!("{:.0} rows/s", woken.bare),
    );
    report.judge(
        "the same with a wake-up, somebody listening",
        format!("{:.0} rows/s, {}", woken.devart, woken.text()),
        "0.75 of bare",
        woken.ratio() >= 0.75,
    );
    report.note(
        "the same with plain NOTIFY, as without preloading",
        format!("{notified:.0} rows/s, {:.2} of bare", notified / woken.bare),
    );
    large_batch(cluster, report)
}

fn large_batch(cluster: &BenchCluster, report: &mut Report) -> Result<()> {
    cluster.fill(0)?;
    let began_at = Instant::now();
    cluster.sql(
        r#"select count(*) from devart.create_tasks(to_jsonb(array_fill(
               '{"title": "bench", "required_capabilities": ["a"]}'::jsonb, array[100000])))"#,
    )?;
    report.note(
        "`create_tasks` with 100,000 tasks that have a capability",
        format!("{:.1} s", began_at.elapsed().as_secs_f64()),
    );
    Ok(())
}

/// Somebody who listens and does nothing with what he hears.
async fn listen(cluster: &BenchCluster) -> Result<JoinHandle<()>> {
    let mut listener = PgListener::connect(&cluster.url()).await?;
    listener.listen("devart_bench").await?;
    Ok(tokio::spawn(async move {
        while listener.recv().await.is_ok() {}
    }))
}

fn script(script: &str, clients: u32, seconds: u32) -> Run<'_> {
    Run {
        script,
        clients,
        length: Length::Seconds(seconds),
        agent: "nobody",
    }
}
