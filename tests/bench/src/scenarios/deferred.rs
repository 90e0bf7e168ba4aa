//! Whether a service that is put off, with many tasks waiting for it, makes claims of others
//! slower: from that moment on, also while its tasks are taken out of their queues.

use anyhow::Result;

use super::memory::BenchApi;
use crate::cluster::BenchCluster;
use crate::pgbench::{Length, Run};
use crate::report::Report;

const CLIENTS: u32 = 4;
/// More than are claimed, so that no claim finds nothing.
const OTHERS: u32 = 1_000_000;
/// About as long as it takes until the last of the 100,000 is out of its queue.
const SECONDS: u32 = 60;

pub async fn run(cluster: &BenchCluster, seconds: u32, report: &mut Report) -> Result<()> {
    let (agent, _) = cluster.register_agent("deferred")?;
    let claims = |seconds| {
        let run = Run {
            // Completed, too: an agent at `max_tasks_in_hand` is given nothing.
            script: include_str!("../../sql/drain.sql"),
            clients: CLIENTS,
            length: Length::Seconds(seconds),
            agent: &agent,
        };
        run.measure(cluster)
    };
    cluster.fill(OTHERS)?;
    // It does each second what time causes, as wherever devart runs.
    let _api = BenchApi::start(cluster).await?;
    let without = claims(seconds)?.percentile_ms(99.0);

    // Older than what is claimed, so that each claim would meet them first.
    cluster.sql(
        "insert into devart.service_registry (name) values ('deferred');
         insert into devart.tasks (title, service_id)
         select 'deferred', s.id from devart.service_registry s, generate_series(1, 100000)
         where s.name = 'deferred';
         update devart.tasks set ready_at = ready_at - interval '1 hour' where title = 'deferred'",
    )?;
    cluster.settle()?;
    cluster.sql(
        "select devart.defer_service(s.id, now() + interval '1 day')
         from devart.service_registry s where s.name = 'deferred'",
    )?;
    let minute = claims(SECONDS)?;
    let with = minute.percentile_ms(99.0);
    let left = cluster
        .sql("select count(*) from devart.tasks where title = 'deferred' and status = 'TODO'")?;
    report.judge(
        "claim + complete p99 in the minute after a service with 100,000 waiting tasks is deferred",
        format!(
            "{with:.2} ms, {:.2} times the {without:.2} ms before; the longest {:.0} ms; \
             {left} still in their queue",
            with / without,
            minute.percentile_ms(100.0),
        ),
        "1.5 times",
        with / without <= 1.5,
    );
    Ok(())
}
