//! Whether finished work slows claims and completions down, and how long others wait while a month of
//! its history is dropped.

use std::thread;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, anyhow, ensure};

use crate::cluster::BenchCluster;
use crate::compare::{Compared, turns};
use crate::pgbench::{Length, Run};
use crate::report::Report;

const CLIENTS: u32 = 4;
/// More than any machine here can drain for each of `--seconds`.
const WAITING: u32 = 60_000;
/// Many and short, since the machine changes its speed.
const PAIRS: usize = 11;
const TURNS_PER_MEASUREMENT: u32 = 2;

const HALF_A_YEAR: Duration = Duration::from_secs(200 * 86_400);

/// A database with an agent that works there.
struct Workplace {
    database: BenchCluster,
    agent: String,
}

impl Workplace {
    /// Another one of the same server.
    async fn within(cluster: &BenchCluster, name: &'static str) -> Result<Self> {
        let database = cluster.with_plain_notify(name).await?;
        let (agent, _) = database.register_agent("finished")?;
        Ok(Self { database, agent })
    }
}

/// The same work with finished tasks and without, in turns.
pub async fn run(
    cluster: &BenchCluster,
    seconds: u32,
    finished: u32,
    report: &mut Report,
) -> Result<()> {
    let places = [
        Workplace::within(cluster, "without_finished").await?,
        Workplace::within(cluster, "beside_finished").await?,
    ];
    finish(&places[1].database, finished)?;
    let beside_them = |what: &str| format!("{what} beside {finished} finished tasks");

    let overview = in_turns(&places, "select devart.overview();", seconds)?;
    judge(report, &beside_them("the console's first page"), &overview);
    let waiting = WAITING * seconds.max(TURNS_PER_MEASUREMENT);
    for place in &places {
        place.database.sql(&format!(
            "insert into devart.tasks (title) select 'bench' from generate_series(1, {waiting})"
        ))?;
    }
    let drained = in_turns(&places, include_str!("../../sql/drain.sql"), seconds)?;
    let what = beside_them("`claim_next_task` + `complete_task`");
    judge(report, &what, &drained);

    let dropped = drop_month(&places[1].database)?;
    report.judge(
        &format!(
            "waiting while a month with {} rows of history is dropped",
            3 * u64::from(finished)
        ),
        format!("{dropped:.3} s"),
        "1 s",
        dropped <= 1.0,
    );
    Ok(())
}

fn judge(report: &mut Report, what: &str, compared: &Compared) {
    let times = 1.0 / compared.ratio();
    let rate = compared.text_against("the rate without");
    report.judge(
        what,
        format!(
            "{times:.2} times the time without: {:.0}/s, {rate}",
            compared.devart
        ),
        "1.2 times",
        times <= 1.2,
    );
}

/// Tasks and their history at the same time, which takes half as long.
fn finish(cluster: &BenchCluster, tasks: u32) -> Result<()> {
    let began_at = SystemTime::now() - HALF_A_YEAR;
    let began_at = began_at.duration_since(UNIX_EPOCH)?.as_millis().to_string();
    let fill = |sql: &str| {
        let sql = sql.replace("$FINISHED", &tasks.to_string());
        cluster.sql(&sql.replace("$BEGAN", &began_at))
    };
    thread::scope(|scope| {
        let history = scope.spawn(|| fill(include_str!("../../sql/finished_events.sql")));
        fill(include_str!("../../sql/finished_tasks.sql"))?;
        let history = history.join();
        history.map_err(|_| anyhow!("writing the history panicked"))?
    })?;
    Ok(())
}

fn in_turns(places: &[Workplace; 2], script: &str, seconds: u32) -> Result<Compared> {
    for place in places {
        // What was written before is nobody's turn.
        place.database.come_to_rest()?;
    }
    let mut rates = [Vec::new(), Vec::new()];
    for turn in turns(PAIRS) {
        let run = Run {
            script,
            clients: CLIENTS,
            length: Length::Seconds((seconds / TURNS_PER_MEASUREMENT).max(1)),
            agent: &places[turn].agent,
        };
        rates[turn].push(run.measure(&places[turn].database)?.tps);
    }
    Ok(Compared::of(&rates[0], &rates[1]))
}

/// For how long others wait, in seconds, when one row in 50 stays, as those of failures do. The files
/// are deleted afterwards, when nobody waits.
fn drop_month(cluster: &BenchCluster) -> Result<f64> {
    // The months that are missing are made first.
    cluster.sql(
        "set role devart_owner;
         select devart_private.make_months('task_events');
         select devart_private.make_successor('task_events', m.starts_at, m.ends_at)
         from devart_private.next_month('task_events') m;
         insert into devart_private.task_events_kept
         select e.* from devart_private.task_events_first e where e.id % 50 = 0;
         update devart_private.monthly_tables t set is_read = true, looked_at = '-infinity'
         where t.table_name = 'task_events'",
    )?;
    // One transaction.
    let answered = cluster.sql(
        "select devart_private.maintain() ->> 'months_changed';
         select extract(epoch from clock_timestamp() - now())",
    )?;
    let (changed, took) = answered.split_once('\n').context("two rows")?;
    ensure!(changed == "true", "the month was not dropped: {changed}");
    took.parse().context("reading the time")
}
