//! The gateway with real budgets (model, project, agent and total) and recording on: against one
//! budget, and against `reserve_charge` plus `settle_charge` by pgbench.

use std::time::Duration;

use anyhow::{Context, Result};

use super::client::{CHAT, Target};
use super::contender::{CLIENTS, Contender};
use super::servers::Server;
use super::{PREPARE, REAL_BUDGETS, audit, task_tokens};
use crate::cluster::BenchCluster;
use crate::compare::{Compared, turns};
use crate::pgbench::{Length, Measured, Run};
use crate::report::Report;

/// In each turn, by all clients together.
const BASELINE_CALLS: u32 = 1600;

/// As with a network disk or a synchronous standby.
const SLOW_COMMITS: &str = "
    alter database slow_commits set commit_delay = 2000;
    alter database slow_commits set commit_siblings = 0";

/// A database, its gateway, and the keys that call it.
struct Site {
    database: BenchCluster,
    gateway: Server,
    keys: Vec<String>,
}

impl Site {
    async fn start(
        database: BenchCluster,
        keys: fn(&BenchCluster) -> Result<Vec<String>>,
        setup: &[&str],
        provider: &Server,
    ) -> Result<Self> {
        database.sql(PREPARE)?;
        let keys = keys(&database)?;
        for sql in setup {
            database.sql(sql)?;
        }
        let gateway = Server::gateway(&database, provider, None).await?;
        Ok(Self {
            database,
            gateway,
            keys,
        })
    }
}

fn one_agent(database: &BenchCluster) -> Result<Vec<String>> {
    Ok(vec![database.register_agent("caller")?.1])
}

fn many_tasks(database: &BenchCluster) -> Result<Vec<String>> {
    task_tokens(database, 100, 5)
}

pub async fn run(cluster: &BenchCluster, seconds: u32, report: &mut Report) -> Result<()> {
    // Five gateways share the login.
    cluster.sql("alter role devart_gateway connection limit -1")?;
    let provider = Server::mock_provider().await?;
    let database = cluster.with_plain_notify("one_budget").await?;
    let one = Site::start(database, one_agent, &[], &provider).await?;
    let database = cluster.with_plain_notify("real_budgets").await?;
    let real = Site::start(database, one_agent, &[REAL_BUDGETS], &provider).await?;
    let database = cluster.with_plain_notify("slow_commits").await?;
    let slow = Site::start(
        database,
        one_agent,
        &[REAL_BUDGETS, SLOW_COMMITS],
        &provider,
    )
    .await?;
    let database = cluster.with_plain_notify("many_tasks").await?;
    let tasks = Site::start(database, many_tasks, &[REAL_BUDGETS], &provider).await?;
    let second = Server::gateway(&real.database, &provider, None).await?;
    cluster.sql("checkpoint")?;

    let rounds = if seconds <= 2 { 3 } else { 5 };
    let length = Duration::from_secs(seconds.into()) / 2;
    let postmaster = cluster.postmaster()?;
    // Those that are compared are neighbors.
    let mut contenders = [
        ("real budgets", &real, None),
        ("real budgets, two gateways", &real, Some(&second)),
        ("real budgets, 500 tasks of 100 agents", &tasks, None),
        ("real budgets, 2 ms commits", &slow, None),
        ("one budget", &one, None),
    ]
    .map(|(name, site, replica)| {
        let gateways: Vec<&Server> = std::iter::once(&site.gateway).chain(replica).collect();
        Contender::new(name, &gateways, &site.keys, &provider, postmaster)
    });
    let clients = best_clients(&one.database)?;
    report.note(
        "the two SQL calls by pgbench: best number of clients",
        clients.to_string(),
    );
    let by_sql = race(&mut contenders, &one.database, clients, rounds, length)?;
    report_rates(&contenders, &by_sql, report);

    let added = latency(&real, &one.database, &provider, rounds, length).await?;
    report.judge(
        "gateway: added latency of one client with real budgets, against the two SQL calls",
        format!(
            "p50 {:.2} ms against {:.2} ms, {}",
            added.devart,
            added.bare,
            added.text_as_factor()
        ),
        "at most 5.5 ×",
        added.ratio() <= 5.5,
    );
    [one, real, slow, tasks]
        .iter()
        .try_for_each(|site| audit(&site.database))
}

/// The baseline: unbatched holds on one service, in a database with no other budget.
fn hold_and_settle(database: &BenchCluster, clients: u32, each: u32) -> Result<Measured> {
    let run = Run {
        script: include_str!("../../../sql/hold_one_service.sql"),
        clients,
        length: Length::Transactions(each),
        agent: "nobody",
    };
    run.measure(database)
}

/// The baseline's clients wait for one row, so more of them can be slower.
fn best_clients(database: &BenchCluster) -> Result<u32> {
    let mut best = (1, 0.0);
    for clients in [1, 2, 4, 8, 16, CLIENTS] {
        let rate = hold_and_settle(database, clients, BASELINE_CALLS / clients)?.steady_tps()?;
        if rate > best.1 {
            best = (clients, rate);
        }
    }
    Ok(best.0)
}

/// Gives the baseline and each contender one turn per round, in reverse order every other round.
/// Returns the baseline's rates.
fn race(
    contenders: &mut [Contender],
    baseline: &BenchCluster,
    clients: u32,
    rounds: usize,
    length: Duration,
) -> Result<Vec<f64>> {
    for contender in contenders.iter() {
        contender.warm_up().context(contender.name)?;
    }
    let mut by_sql = Vec::new();
    let mut order: Vec<_> = contenders.iter_mut().map(Some).collect();
    order.insert(0, None);
    for _ in 0..rounds {
        for turn in &mut order {
            if let Some(contender) = turn {
                contender.take_turn(length).context(contender.name)?;
            } else {
                by_sql.push(
                    hold_and_settle(baseline, clients, BASELINE_CALLS / clients)?.steady_tps()?,
                );
                // Its backends must not exit during the next turn.
                std::thread::sleep(Duration::from_millis(200));
            }
        }
        order.reverse();
    }
    Ok(by_sql)
}

fn report_rates(contenders: &[Contender; 5], by_sql: &[f64], report: &mut Report) {
    for contender in contenders {
        let what = format!("gateway, {CLIENTS} clients: {}", contender.name);
        report.note(&what, contender.text());
    }
    let [real, replicas, tasks, slow, one] = contenders;
    for (contender, against, baseline, target) in [
        (slow, "one budget", one.rates.as_slice(), 0.7),
        (real, "the two SQL calls by pgbench", by_sql, 1.3),
        (replicas, "one gateway", real.rates.as_slice(), 0.7),
        (tasks, "one agent's key", real.rates.as_slice(), 0.65),
    ] {
        let rate = Compared::of(baseline, &contender.rates);
        report.judge(
            &format!("gateway: {}, against {against}", contender.name),
            format!("{} of {:.0}/s", rate.text_as_factor(), rate.bare),
            &format!("at least {target} ×"),
            rate.ratio() >= target,
        );
    }
}

/// Median milliseconds that the gateway adds, against those of the baseline.
async fn latency(
    site: &Site,
    baseline: &BenchCluster,
    provider: &Server,
    rounds: usize,
    length: Duration,
) -> Result<Compared> {
    let direct = Target::new(provider, "")?;
    let through = Target::new(&site.gateway, &site.keys[0])?;
    let mut medians = [Vec::new(), Vec::new()];
    for turn in turns(rounds) {
        medians[turn].push(match turn {
            0 => hold_and_settle(baseline, 1, 400)?.percentile_ms(50.0),
            _ => through.added_ms(&direct, CHAT, 4, length).await?,
        });
    }
    Ok(Compared::of(&medians[0], &medians[1]))
}
