//! What concurrency keys cost, for their own tasks and for others.

use anyhow::Result;

use crate::cluster::BenchCluster;
use crate::compare::in_turns;
use crate::pgbench::{Length, Run};
use crate::report::Report;

const AGENT: &str = "00000000-0000-0000-0000-00000000000a";

pub async fn run(cluster: &BenchCluster, seconds: u32, report: &mut Report) -> Result<()> {
    let each = 500 * seconds.clamp(1, 5);
    let mut sides = Vec::new();
    for (name, waiting, key) in [
        ("beside_none", 0, "null"),
        ("beside_full_key", 100_000, "null"),
        ("without_keys", 0, "null"),
        ("with_keys", 0, "'customer:' || n % 1000"),
    ] {
        let database = cluster.with_plain_notify(name).await?;
        // Five runs of two clients, and enough left that every completion has a successor.
        let fill = include_str!("../../sql/concurrency.sql")
            .replace("$TASKS", &(10 * each + 2_000).to_string())
            .replace("$WAITING", &waiting.to_string())
            .replace("$AGENT", AGENT)
            .replace("$KEY", key);
        database.sql(&fill)?;
        database.come_to_rest()?;
        sides.push(database);
    }
    let run = Run {
        script: include_str!("../../sql/drain.sql"),
        clients: 2,
        length: Length::Transactions(each),
        agent: AGENT,
    };
    for (first, what, target) in [
        (0, "beside 100,000 tasks that wait for a full key", 0.9),
        (2, "with 1,000 concurrency keys", 0.55),
    ] {
        let rate = in_turns(|turn| run.measure(&sides[first + turn])?.steady_tps())?;
        report.judge(
            &format!("claim and complete {what}"),
            rate.text_against("the rate without"),
            &format!("{target}"),
            rate.ratio() >= target,
        );
    }
    Ok(())
}
