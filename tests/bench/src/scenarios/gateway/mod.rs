//! The model gateway in front of a mock provider that replies at once, with a budget and recording
//! on: against `reserve_charge` plus `settle_charge` by SQL, and against LiteLLM.

mod client;
pub mod keys;
mod servers;
pub mod tools;

use std::path::Path;
use std::time::Duration;

use anyhow::{Result, ensure};

use super::memory::resident_megabytes;
use crate::cluster::BenchCluster;
use crate::pgbench::{Length, Run};
use crate::report::Report;
use client::{CHAT, MESSAGES, RESPONSES, Target};
use servers::Server;

const CLIENTS: u32 = 32;
const STREAMS: usize = 1000;

const PREPARE: &str = "
    insert into devart.service_registry (id, name, budget_usd)
    values ('00000000-0000-7000-8000-0000000000aa', 'bench by SQL', 1000000000);
    select devart.add_model(
        name, 'mock', input_price => 1, output_price => 4, budget_usd => 1000000000)
    from unnest('{bench,bench-messages}'::text[]) name";

/// `litellm`: its program, to compare with.
pub async fn run(
    cluster: &BenchCluster,
    seconds: u32,
    litellm: Option<&Path>,
    report: &mut Report,
) -> Result<()> {
    cluster.sql(PREPARE)?;
    let (_, key) = cluster.register_agent("gateway bench")?;
    let provider = Server::mock_provider().await?;
    let gateway = Server::gateway(cluster, &provider, None).await?;
    let length = Duration::from_secs(seconds.into());
    let (direct, through) = (Target::new(&provider, "")?, Target::new(&gateway, &key)?);
    let by_sql = |clients| Run {
        script: include_str!("../../../sql/hold_one_service.sql"),
        clients,
        length: Length::Seconds(seconds),
        agent: "nobody",
    };

    let sql_ms = by_sql(1).measure(cluster)?.percentile_ms(50.0);
    report.note(
        "`reserve_charge` + `settle_charge`, 1 client",
        format!("p50 {sql_ms:.2} ms"),
    );
    let added = async |target: &Target, route, kilobytes| {
        target.added_ms(&direct, route, kilobytes, length).await
    };
    let small = added(&through, CHAT, 4).await?;
    report.judge(
        "gateway: added latency, 4 kB chat request",
        format!("p50 {small:.2} ms, {:.2} times SQL", small / sql_ms),
        "at most 1.5 times SQL",
        small <= 1.5 * sql_ms,
    );
    let of_task = Target::new(&gateway, &task_token(cluster)?)?;
    let for_task = added(&of_task, CHAT, 4).await?;
    report.note(
        "gateway: the same with a task token",
        format!("p50 {for_task:.2} ms"),
    );
    let (medium, large) = (
        added(&through, CHAT, 40).await?,
        added(&through, CHAT, 400).await?,
    );
    report.judge(
        "gateway: added latency, 400 kB against 40 kB",
        format!(
            "{large:.2} ms against {medium:.2} ms, {:.1} times",
            large / medium
        ),
        "at most 10 times",
        large <= 10.0 * medium,
    );

    let sql_tps = by_sql(CLIENTS).measure(cluster)?.tps;
    let calls = through.calls_per_second(CLIENTS, length).await?;
    report.judge(
        "gateway: calls per second, 32 clients",
        format!(
            "{calls:.0}/s, {:.2} of {sql_tps:.0}/s by pgbench",
            calls / sql_tps
        ),
        "at least 0.5 of pgbench",
        calls >= 0.5 * sql_tps,
    );

    match litellm {
        None => report.note(
            "gateway against LiteLLM",
            "not measured: give --litellm".to_owned(),
        ),
        Some(program) => {
            let litellm = Server::litellm(program, &provider).await?;
            let theirs = Target::new(&litellm, servers::LITELLM_KEY)?;
            for route in [CHAT, RESPONSES, MESSAGES] {
                let (ours, theirs) = (
                    added(&through, route, 4).await?,
                    added(&theirs, route, 4).await?,
                );
                let what =
                    format!("gateway against LiteLLM without budgets: added latency, `{route}`");
                let measured = format!(
                    "{ours:.2} ms against {theirs:.2} ms, {:.2} times",
                    ours / theirs
                );
                match route {
                    MESSAGES => report.note(&what, measured),
                    _ => report.judge(&what, measured, "at most a fifth", 5.0 * ours <= theirs),
                }
            }
        }
    }

    let streams = through.open_streams(STREAMS).await?;
    let megabytes = resident_megabytes(&gateway.child)?;
    report.judge(
        "gateway: memory with 1,000 open streams",
        format!("{megabytes:.0} MB"),
        "under 150 MB",
        megabytes < 150.0,
    );
    drop(streams);
    let broken = cluster.sql("select count(*) from devart_private.audit_budgets()")?;
    ensure!(broken == "0", "the audit found {broken} rows");
    Ok(())
}

/// The token of a new task that is in progress.
fn task_token(cluster: &BenchCluster) -> Result<String> {
    let (agent, _) = cluster.register_agent("gateway bench with a task")?;
    let task = cluster.sql("select id from devart.create_task('gateway bench')")?;
    cluster.sql(&format!(
        "select devart.gateway_token(s.task_id, s.lease_token)
         from devart.start_task('{task}', '{agent}') s,
             devart.extend_lease(s.task_id, s.lease_token, 3600)"
    ))
}
