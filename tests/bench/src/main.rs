//! `make bench`: how fast devart is, as ratios against bare SQL measured in the same run.
//!
//! Absolute figures belong to a machine; ratios travel. "Bare" is the same transactions as plain SQL
//! on a table that has nothing but what it needs, run before and after in the same command.

mod cluster;
mod compare;
mod http_load;
mod latencies;
mod pgbench;
mod report;
mod scenarios;
mod steady_rate;

use anyhow::Result;
use clap::{Parser, ValueEnum};

use cluster::BenchCluster;
use report::Report;

/// What can be measured.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Scenario {
    Peers,
    #[value(alias = "batch")]
    Drain,
    Steps,
    Create,
    CreateByApi,
    Budget,
    Gateway,
    Tools,
    Keys,
    Deferred,
    Backlog,
    Finished,
    LongTransaction,
    Lists,
    Projects,
    Concurrency,
    Pickup,
    Realtime,
    Console,
    RoundTrips,
    Sandboxes,
    Bridge,
    Webhooks,
    Memory,
    Workflow,
    Knowledge,
    Year,
}

#[derive(Parser)]
#[command(about = "Measures devart against bare SQL, on a private cluster with stock settings")]
struct Arguments {
    /// Only these (all when none is given).
    scenarios: Vec<Scenario>,
    /// Length of one measurement, in seconds.
    #[arg(long, default_value_t = 10)]
    seconds: u32,
    /// How many finished tasks `finished` and `projects` make, and charges `year`.
    #[arg(long, default_value_t = 2_000_000, value_parser = clap::value_parser!(u32).range(1_000..))]
    rows: u32,
    /// Compares with an earlier devart in `budget`: the URL of an empty database of it.
    #[arg(long, value_name = "URL")]
    before: Option<String>,
    /// Compares with LiteLLM in `gateway`: its program `litellm`.
    #[arg(long, value_name = "PROGRAM", env = "LITELLM")]
    litellm: Option<std::path::PathBuf>,
}

#[tokio::main]
async fn main() -> Result<()> {
    let arguments = Arguments::parse();
    let chosen =
        |scenario| arguments.scenarios.is_empty() || arguments.scenarios.contains(&scenario);
    let cluster = BenchCluster::start().await?;
    let mut report = Report::default();
    if chosen(Scenario::Peers) {
        scenarios::peers::run(&cluster, arguments.seconds, &mut report).await?;
    } else if chosen(Scenario::Drain) {
        scenarios::peers::without_peers(&cluster, arguments.seconds, &mut report).await?;
    }
    if chosen(Scenario::Steps) {
        scenarios::steps::run(&cluster, arguments.seconds, &mut report)?;
    }
    if chosen(Scenario::Create) {
        scenarios::create::run(&cluster, arguments.seconds, &mut report).await?;
    }
    if chosen(Scenario::CreateByApi) {
        scenarios::create_by_api::run(&cluster, arguments.seconds, &mut report).await?;
    }
    if chosen(Scenario::Budget) {
        scenarios::budget::run(&cluster, arguments.seconds, &mut report)?;
        let before = arguments.before.as_deref();
        scenarios::costly::run(&cluster, before, arguments.seconds, &mut report).await?;
    }
    if chosen(Scenario::Gateway) {
        let litellm = arguments.litellm.as_deref();
        scenarios::gateway::run(&cluster, arguments.seconds, litellm, &mut report).await?;
    }
    if chosen(Scenario::Keys) {
        scenarios::gateway::keys::run(&cluster, arguments.seconds, &mut report).await?;
    }
    if chosen(Scenario::Tools) {
        scenarios::gateway::tools::run(&cluster, arguments.seconds, &mut report).await?;
    }
    if chosen(Scenario::Workflow) {
        scenarios::workflow::run(&cluster, arguments.seconds, &mut report)?;
    }
    if chosen(Scenario::Pickup) {
        scenarios::pickup::run(&cluster, arguments.seconds, &mut report).await?;
    }
    if chosen(Scenario::Realtime) {
        scenarios::realtime::run(&cluster, arguments.seconds, &mut report).await?;
    }
    if chosen(Scenario::Console) {
        scenarios::console::run(&cluster, &mut report).await?;
    }
    if chosen(Scenario::RoundTrips) {
        scenarios::round_trips::run(&cluster, arguments.seconds, &mut report).await?;
    }
    if chosen(Scenario::Sandboxes) {
        scenarios::sandboxes::run(&cluster, &mut report).await?;
    }
    if chosen(Scenario::Webhooks) {
        scenarios::webhooks::run(&cluster, &mut report).await?;
    }
    if chosen(Scenario::Bridge) {
        scenarios::bridge::run(&cluster, arguments.seconds, &mut report).await?;
    }
    if chosen(Scenario::Memory) {
        scenarios::memory::run(&cluster, &mut report).await?;
    }
    if chosen(Scenario::LongTransaction) {
        scenarios::long_transaction::run(&cluster, &mut report).await?;
    }
    if chosen(Scenario::Lists) {
        scenarios::lists::run(&cluster, &mut report).await?;
    }
    if chosen(Scenario::Deferred) {
        scenarios::deferred::run(&cluster, arguments.seconds, &mut report).await?;
    }
    if chosen(Scenario::Backlog) {
        scenarios::backlog::run(&cluster, arguments.seconds, &mut report)?;
    }
    if chosen(Scenario::Finished) {
        scenarios::finished::run(&cluster, arguments.seconds, arguments.rows, &mut report).await?;
    }
    if chosen(Scenario::Projects) {
        scenarios::projects::run(&cluster, arguments.rows, &mut report).await?;
    }
    if chosen(Scenario::Concurrency) {
        scenarios::concurrency::run(&cluster, arguments.seconds, &mut report).await?;
    }
    if chosen(Scenario::Year) {
        scenarios::year::run(&cluster, arguments.rows, &mut report)?;
    }
    if chosen(Scenario::Knowledge) {
        scenarios::knowledge::run(&cluster, arguments.seconds, &mut report)?;
    }
    report.print();
    Ok(())
}
