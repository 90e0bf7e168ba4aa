//! Whether questions about a year of charges are answered at once.

use anyhow::{Context, Result, ensure};

use crate::cluster::BenchCluster;
use crate::report::Report;

/// Each is asked so often; the median counts.
const TIMES: usize = 5;

const QUESTIONS: [&str; 5] = [
    "devart.usage_by('{day,service}')",
    "devart.usage_by('{agent,kind}')",
    "devart.usage_by('{service,unit}')",
    "devart.task_cost_summary",
    "devart.spending_forecast",
];

pub fn run(cluster: &BenchCluster, charges: u32, report: &mut Report) -> Result<()> {
    let fill = include_str!("../../sql/year.sql").replace("$CHARGES", &charges.to_string());
    cluster.sql(&fill)?;
    cluster.come_to_rest()?;
    add_up(cluster)?;
    cluster.come_to_rest()?;
    let mut slowest = (0.0, "");
    for question in QUESTIONS {
        let took = ask(cluster, question)?;
        if took > slowest.0 {
            slowest = (took, question);
        }
    }
    report.judge(
        &format!("a question about a year of {charges} charges"),
        format!("{:.3} s at most, by `{}`", slowest.0, slowest.1),
        "1 s",
        slowest.0 < 1.0,
    );
    Ok(())
}

/// Adds all charges to the sums that reports read, without the usual minute's delay.
pub fn add_up_charges(cluster: &BenchCluster) -> Result<()> {
    let more = "select devart_private.add_up_charges(200000, '0') > 0 or exists (
                    select from devart.charges c
                    where c.id > (select p.indexed_to from devart_private.ledger_progress p))";
    while cluster.sql(more)? == "t" {}
    Ok(())
}

/// What `maintain()` does in the course of the year, in larger portions.
fn add_up(cluster: &BenchCluster) -> Result<()> {
    add_up_charges(cluster)?;
    for step in [
        "close_totals(100000, '0')",
        "fold_totals(100000)",
        "forget_totals(100000)",
    ] {
        while cluster.sql(&format!("select devart_private.{step}"))? != "0" {}
    }
    let is_right = cluster.sql(
        "select (select sum(u.spent_usd) from devart.usage_by('{day}') u)
              = (select sum(c.amount_usd) from devart.charges c
                 where c.kind in ('settle', 'overage', 'adjustment'))",
    )?;
    ensure!(is_right == "t", "the sums are not those of the ledger");
    Ok(())
}

/// How long the answer takes, in seconds.
fn ask(cluster: &BenchCluster, question: &str) -> Result<f64> {
    // One transaction.
    let sql = format!(
        "select count(*) from {question}; select extract(epoch from clock_timestamp() - now())"
    );
    let mut times = Vec::with_capacity(TIMES);
    for _ in 0..TIMES {
        let answered = cluster.sql(&sql)?;
        let (rows, took) = answered.split_once('\n').context("two rows")?;
        ensure!(rows != "0", "no answer to {question}");
        times.push(took.parse::<f64>().context("reading the time")?);
    }
    times.sort_by(f64::total_cmp);
    Ok(times[TIMES / 2])
}
