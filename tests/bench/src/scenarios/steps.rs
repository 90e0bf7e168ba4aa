//! Steps that agents save, beside tasks that they complete.

use anyhow::Result;

use crate::cluster::BenchCluster;
use crate::compare::compare;
use crate::pgbench::{Length, Run};
use crate::report::Report;

const CLIENTS: u32 = 16;
/// More than any machine here completes for each of `--seconds`.
const IN_HAND: u32 = 120_000;

pub fn run(cluster: &BenchCluster, seconds: u32, report: &mut Report) -> Result<()> {
    cluster.fill(IN_HAND * seconds.min(5))?;
    cluster.sql(include_str!("../../sql/in_hand.sql"))?;
    cluster.settle()?;
    let run = |script| Run {
        script,
        clients: CLIENTS,
        length: Length::Seconds(seconds.min(5)),
        agent: "nobody",
    };
    let compared = compare(
        cluster,
        &run(include_str!("../../sql/complete.sql")),
        &run(include_str!("../../sql/step.sql")),
    )?;
    let text = compared.text_against("`complete_task`");
    report.judge(
        "`begin_step` + `complete_step`, 16 clients",
        format!("{:.0} steps/s, {text}", compared.devart),
        "0.5 of `complete_task`",
        compared.ratio() >= 0.5,
    );
    Ok(())
}
