//! Whether a claim gets slower with what waits, what lies in the future, and what is for others.

use anyhow::Result;

use crate::cluster::BenchCluster;
use crate::pgbench::{Length, Run};
use crate::report::Report;

const CLIENTS: u32 = 4;
const SHORT: u32 = 10_000;

pub fn run(cluster: &BenchCluster, rows: u32, report: &mut Report) -> Result<()> {
    let (agent, _) = cluster.register_agent("backlog")?;
    let claims = Run {
        // Completed, too: an agent at `max_tasks_in_hand` is given nothing.
        script: include_str!("../../sql/drain.sql"),
        clients: CLIENTS,
        // Most of the ten thousand, and no claim that finds nothing.
        length: Length::Transactions(SHORT * 9 / 10 / CLIENTS),
        agent: &agent,
    };

    cluster.fill(SHORT)?;
    let small = claims.measure(cluster)?.percentile_ms(99.0);

    let (half, future) = ((rows / 2).max(SHORT), rows / 20);
    cluster.fill(half)?;
    cluster.sql(&format!(
        "insert into devart.tasks (title, run_at)
         select 'future', now() + interval '1 day' from generate_series(1, {future})"
    ))?;
    cluster.sql(&format!(
        "insert into devart.tasks (title, required_capabilities)
         select 'other', array['capability ' || n % 10] from generate_series(1, {half}) n"
    ))?;
    cluster.settle()?;
    let large = claims.measure(cluster)?.percentile_ms(99.0);
    report.judge(
        &format!("claim + complete p99, {half} waiting + {future} future + {half} for others"),
        format!(
            "{large:.2} ms, {:.2} times the {small:.2} ms with 10,000 waiting",
            large / small
        ),
        "1.5 times",
        large / small <= 1.5,
    );
    Ok(())
}
