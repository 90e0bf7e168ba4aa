//! The model gateway in front of a mock provider that replies at once, with real budgets and
//! recording on: its latency by request size and against LiteLLM, and the memory of streams.

pub mod client;
mod contender;
pub mod conversations;
pub mod customers;
pub mod keys;
pub mod large_calls;
pub mod servers;
pub mod streams;
pub mod throughput;
pub mod tools;

use std::path::Path;
use std::time::Duration;

use anyhow::{Result, ensure};

use super::memory::resident_megabytes;
use crate::cluster::BenchCluster;
use crate::report::Report;
use client::{CHAT, MESSAGES, RESPONSES, Target};
use servers::Server;

const REAL_BUDGETS: &str = include_str!("../../../sql/real_budgets.sql");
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
    let tokens = task_tokens(cluster, 1, 1)?;
    cluster.sql(REAL_BUDGETS)?;
    let provider = Server::mock_provider().await?;
    let gateway = Server::gateway(cluster, &provider, None).await?;
    let length = Duration::from_secs(seconds.into());
    let (direct, through) = (Target::new(&provider, "")?, Target::new(&gateway, &key)?);
    let added = async |target: &Target, route, kilobytes| {
        target.added_ms(&direct, route, kilobytes, length).await
    };
    let small = added(&through, CHAT, 4).await?;
    report.note(
        "gateway: added latency, 4 kB chat request",
        format!("p50 {small:.2} ms"),
    );
    let of_task = Target::new(&gateway, &tokens[0])?;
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

    match litellm {
        None => report.note(
            "gateway against LiteLLM",
            "not measured: give --litellm".to_owned(),
        ),
        Some(program) => against_litellm(program, &provider, &through, length, report).await?,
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
    audit(cluster)
}

/// `LITELLM_RUST_FIRST` speeds some routes up and slows others down, so the better setting counts.
async fn against_litellm(
    program: &Path,
    provider: &Server,
    gateway: &Target,
    length: Duration,
    report: &mut Report,
) -> Result<()> {
    let (off, on) = tokio::try_join!(
        Server::litellm(program, &provider.url, false),
        Server::litellm(program, &provider.url, true),
    )?;
    let direct = Target::new(provider, "")?;
    let default = Target::new(&off, servers::LITELLM_KEY)?;
    let rust_first = Target::new(&on, servers::LITELLM_KEY)?;
    for route in [CHAT, RESPONSES, MESSAGES] {
        let ours = gateway.added_ms(&direct, route, 4, length).await?;
        let without = default.added_ms(&direct, route, 4, length).await?;
        let with = rust_first.added_ms(&direct, route, 4, length).await?;
        let theirs = without.min(with);
        let what = format!("gateway against LiteLLM without budgets: added latency, `{route}`");
        let measured = format!(
            "{ours:.2} ms against {theirs:.2} ms, {:.2} times (LiteLLM: {with:.2} ms with \
             `LITELLM_RUST_FIRST`, {without:.2} ms without)",
            ours / theirs
        );
        match route {
            MESSAGES => report.note(&what, measured),
            _ => report.judge(&what, measured, "at most a quarter", 4.0 * ours <= theirs),
        }
    }
    Ok(())
}

/// Fails unless the ledger balances and every kind of budget was charged.
fn audit(cluster: &BenchCluster) -> Result<()> {
    let broken = cluster.sql("select count(*) from devart_private.audit_budgets()")?;
    ensure!(broken == "0", "the audit found {broken} rows");
    let unused =
        cluster.sql("select scope from devart.budgets group by scope having sum(spent_usd) = 0")?;
    ensure!(
        unused.is_empty(),
        "these budgets were not charged: {unused}"
    );
    Ok(())
}

/// The tokens of new tasks that new agents have in progress.
fn task_tokens(cluster: &BenchCluster, agents: usize, tasks_each: usize) -> Result<Vec<String>> {
    let start = include_str!("../../../sql/task_tokens.sql")
        .replace("$AGENTS", &agents.to_string())
        .replace("$TASKS", &tasks_each.to_string());
    let tokens: Vec<String> = cluster.sql(&start)?.lines().map(str::to_owned).collect();
    ensure!(tokens.len() == agents * tasks_each, "not all tasks started");
    Ok(tokens)
}
