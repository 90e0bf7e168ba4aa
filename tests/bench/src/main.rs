//! `make bench`: how fast devart is, as ratios against bare SQL measured in the same run.
//!
//! Absolute figures belong to a machine; ratios travel. "Bare" is the same transactions as plain SQL
//! on a table that has nothing but what it needs, run before and after in the same command.

mod cluster;
mod compare;
mod cpu;
mod http_load;
mod latencies;
mod pgbench;
mod report;
mod scenarios;
mod steady_rate;

use std::panic::AssertUnwindSafe;
use std::time::Instant;

use anyhow::{Context, Result, anyhow, ensure};
use clap::{Parser, ValueEnum};
use futures::FutureExt;

use cluster::{BenchCluster, Template};
use report::Report;

/// What can be measured.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Scenario {
    Peers,
    #[value(alias = "batch")]
    Drain,
    Durable,
    Steps,
    Create,
    CreateByApi,
    Budget,
    Costly,
    Throughput,
    Gateway,
    Streams,
    Conversations,
    LargeCalls,
    Tools,
    Policies,
    Keys,
    Customers,
    Deferred,
    Backlog,
    Finished,
    LongTransaction,
    Lists,
    CallLists,
    Projects,
    Concurrency,
    Pickup,
    Fleet,
    FleetIdle,
    FleetWorking,
    FleetRestart,
    Realtime,
    Console,
    RoundTrips,
    Sandboxes,
    Workspaces,
    SdkWorkspaces,
    Bridge,
    Applications,
    Webhooks,
    Issues,
    Campaigns,
    LargeCampaigns,
    Folders,
    Memory,
    Workflow,
    Knowledge,
    Year,
}

#[derive(Parser)]
#[command(about = "Measures devart against bare SQL, on a private cluster with stock settings")]
struct Arguments {
    /// Only these, in this order (all when none is given).
    scenarios: Vec<Scenario>,
    /// Length of one measurement, in seconds.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u32).range(1..=3_600))]
    seconds: u32,
    /// The size of `backlog`, `finished`, `lists`, `call-lists`, `projects` and `year`.
    #[arg(long, default_value_t = 2_000_000, value_parser = clap::value_parser!(u32).range(1_000..))]
    rows: u32,
    /// The size of the fleet in `fleet-restart`.
    #[arg(long, default_value_t = 10_000, value_parser = clap::value_parser!(u32).range(100..=16_000))]
    agents: u32,
    /// Compares with an earlier devart in `costly`: the URL of an empty database of it.
    #[arg(long, value_name = "URL")]
    before: Option<String>,
    /// Compares with LiteLLM in `gateway` and `conversations`: its program `litellm`.
    #[arg(long, value_name = "PROGRAM", env = "LITELLM")]
    litellm: Option<std::path::PathBuf>,
}

#[tokio::main]
async fn main() -> Result<()> {
    let arguments = Arguments::parse();
    let mut chosen = arguments.scenarios.clone();
    if chosen.is_empty() {
        chosen = Scenario::value_variants().to_vec();
        // These repeat others.
        chosen.retain(|scenario| !matches!(scenario, Scenario::Drain | Scenario::Fleet));
    }
    let template = Template::create().await?;
    let mut failed = Vec::new();
    for scenario in chosen {
        let value = scenario
            .to_possible_value()
            .context("a scenario has no name")?;
        let (name, started) = (value.get_name(), Instant::now());
        let mut report = Report::default();
        // The helpers that are shared with the tests panic when they time out.
        let outcome = AssertUnwindSafe(run(scenario, &arguments, &template, &mut report))
            .catch_unwind()
            .await
            .unwrap_or_else(|_| Err(anyhow!("the scenario panicked")));
        println!("\n## {name} ({} s)\n", started.elapsed().as_secs());
        report.print();
        if let Err(error) = outcome {
            println!("\n**Failed:** {error:#}");
            failed.push(name.to_owned());
        }
    }
    ensure!(failed.is_empty(), "failed scenarios: {}", failed.join(", "));
    Ok(())
}

async fn run(
    scenario: Scenario,
    arguments: &Arguments,
    template: &Template,
    report: &mut Report,
) -> Result<()> {
    let cluster = &BenchCluster::start(template).await?;
    let (seconds, rows) = (arguments.seconds, arguments.rows);
    let (before, litellm) = (arguments.before.as_deref(), arguments.litellm.as_deref());
    match scenario {
        Scenario::Peers => scenarios::peers::run(cluster, seconds, report).await,
        Scenario::Drain => scenarios::peers::without_peers(cluster, seconds, report).await,
        Scenario::Durable => scenarios::peers::durable::run(cluster, report).await,
        Scenario::Steps => scenarios::steps::run(cluster, seconds, report),
        Scenario::Policies => scenarios::policies::run(cluster, report),
        Scenario::Create => scenarios::create::run(cluster, seconds, report).await,
        Scenario::CreateByApi => scenarios::create_by_api::run(cluster, seconds, report).await,
        Scenario::Budget => scenarios::budget::run(cluster, seconds, report),
        Scenario::Costly => scenarios::costly::run(cluster, before, seconds, report).await,
        Scenario::Throughput => scenarios::gateway::throughput::run(cluster, seconds, report).await,
        Scenario::Gateway => scenarios::gateway::run(cluster, seconds, litellm, report).await,
        Scenario::Streams => scenarios::gateway::streams::run(cluster, seconds, report).await,
        Scenario::LargeCalls => {
            scenarios::gateway::large_calls::run(cluster, seconds, report).await
        }
        Scenario::Conversations => {
            scenarios::gateway::conversations::run(cluster, seconds, litellm, report).await
        }
        Scenario::Tools => scenarios::gateway::tools::run(cluster, seconds, report).await,
        Scenario::Customers => scenarios::gateway::customers::run(cluster, seconds, report).await,
        Scenario::Keys => scenarios::gateway::keys::run(cluster, seconds, report).await,
        Scenario::Deferred => scenarios::deferred::run(cluster, seconds, report).await,
        Scenario::Backlog => scenarios::backlog::run(cluster, rows, report),
        Scenario::Finished => scenarios::finished::run(cluster, seconds, rows, report).await,
        Scenario::LongTransaction => scenarios::long_transaction::run(cluster, report).await,
        Scenario::Lists => scenarios::lists::run(cluster, rows, report).await,
        Scenario::CallLists => scenarios::lists::calls(cluster, rows, report).await,
        Scenario::Projects => scenarios::projects::run(cluster, seconds, rows, report).await,
        Scenario::Concurrency => scenarios::concurrency::run(cluster, seconds, report).await,
        Scenario::Pickup => scenarios::pickup::run(cluster, seconds, report).await,
        Scenario::Fleet => {
            scenarios::fleet::idle::run(cluster, seconds, report).await?;
            let cluster = &BenchCluster::start(template).await?;
            scenarios::fleet::working::run(cluster, seconds, report).await
        }
        Scenario::FleetIdle => scenarios::fleet::idle::run(cluster, seconds, report).await,
        Scenario::FleetWorking => scenarios::fleet::working::run(cluster, seconds, report).await,
        Scenario::FleetRestart => {
            scenarios::fleet::working::restart(cluster, arguments.agents, seconds, report).await
        }
        Scenario::Realtime => scenarios::realtime::run(cluster, seconds, report).await,
        Scenario::Console => scenarios::console::run(cluster, report).await,
        Scenario::RoundTrips => scenarios::round_trips::run(cluster, seconds, report).await,
        Scenario::Sandboxes => scenarios::sandboxes::run(cluster, report).await,
        Scenario::Workspaces => scenarios::workspaces::run(cluster, report).await,
        Scenario::SdkWorkspaces => scenarios::workspaces::in_sdks(cluster, report).await,
        Scenario::Bridge => scenarios::bridge::run(cluster, seconds, report).await,
        Scenario::Applications => scenarios::applications::run(cluster, seconds, report).await,
        Scenario::Webhooks => scenarios::webhooks::run(cluster, report).await,
        Scenario::Issues => scenarios::issues::run(cluster, 50 * seconds.min(10), report).await,
        Scenario::Campaigns => {
            scenarios::campaigns::run(cluster, 20 * seconds.min(10), report).await
        }
        Scenario::LargeCampaigns => {
            scenarios::campaigns::growth(cluster, 20 * seconds.min(10), report).await
        }
        Scenario::Folders => scenarios::folders::run(cluster, 20 * seconds.min(10), report).await,
        Scenario::Memory => scenarios::memory::run(cluster, report).await,
        Scenario::Workflow => scenarios::workflow::run(cluster, seconds, report),
        Scenario::Knowledge => scenarios::knowledge::run(cluster, seconds, report),
        Scenario::Year => scenarios::year::run(cluster, rows, report),
    }
}
