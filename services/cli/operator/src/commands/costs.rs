//! `devart costs`: spending, forecasts, and the reasons why a task is flagged.

mod report;
mod through_api;

use anyhow::{Context, Result, ensure};
use clap::Args;
use devart_common::{database, output};
use rust_decimal::Decimal;
use sqlx::types::Json;
use sqlx::{Connection, PgConnection};
use uuid::Uuid;

use crate::ids::GivenId;
use crate::remote::Remote;
use crate::table::Format;
use crate::{columns, coverage, names};

/// The arguments of `devart costs`.
#[derive(Debug, Args)]
pub struct Costs {
    /// Show one task's cost and why it is flagged
    task: Option<GivenId>,
    /// How many days to look back
    #[arg(long, default_value_t = 7, value_parser = clap::value_parser!(i32).range(1..=3660))]
    days: i32,
    /// Unflag the task, giving the reason why its cost is expected
    #[arg(long, value_name = "WHY", requires = "task", conflicts_with = "json", value_parser = reason)]
    unflag: Option<String>,
    #[command(flatten)]
    report: report::Report,
    #[command(flatten)]
    format: Format,
}

fn reason(text: &str) -> Result<String, String> {
    names::line(text, 1000)
}

/// A part of the overview: its heading, the names of its columns, and their query.
struct Table {
    about: &'static str,
    columns: &'static [&'static str],
    /// The indexes of the columns that are amounts of money.
    amounts: &'static [usize],
    rows: &'static str,
}

const TABLES: [Table; 4] = [
    Table {
        about: "Spent, day by day (UTC)",
        columns: &["day", "USD", "calls"],
        amounts: &[1],
        rows: "
            select array[day::text, spent_usd::text, calls::text]
            from devart.usage_by('{day}', (now() at time zone 'UTC')::date - $1 + 1)
            order by day desc",
    },
    Table {
        about: "Tasks, by kind",
        columns: &["kind", "tasks", "USD", "average", "p95", "failed", "wasted"],
        amounts: &[2, 3, 4, 6],
        rows: "
            select array[
                kind, tasks::text, total_usd::text, average_usd::text,
                p95_usd::text, failed_percent || ' %', wasted_usd::text]
            from devart.costs_by_kind((now() at time zone 'UTC')::date - $1 + 1)",
    },
    Table {
        about: "Services, with projected spend at the end of the budget window",
        columns: &["service", "spent", "limit", "expected", "±", "window ends"],
        amounts: &[1, 2, 3, 4],
        rows: "
            select array[
                service, spent_usd::text, coalesce(budget_usd::text, '-'),
                coalesce(case when days_known >= 1 then expected_usd::text end, '-'),
                coalesce(give_or_take_usd::text, '-'),
                coalesce(to_char(window_end at time zone 'UTC', 'YYYY-MM-DD HH24:MI'), 'never')]
            from (
                select * from devart.spending_forecast
                where devart_private.service_usable(service_id, devart.current_project())) f
            where $1 > 0 and (spent_usd > 0 or expected_usd > 0)
            order by coalesce(expected_usd, spent_usd) desc",
    },
    Table {
        about: "Cost anomalies (details: devart costs TASK)",
        columns: &["task", "kind", "USD", "usually"],
        amounts: &[2, 3],
        rows: "
            select array[
                task_id::text, kind, cost_usd::text, usual_usd::text]
            from devart.task_flags
            where project_id = (select devart.current_project())
              and ended_at is null and flagged_at > now() - $1 * interval '1 day'
            order by flagged_at desc",
    },
];

const OF_TASK: &str = "
    select coalesce(t.title::text, ''), c.kind, c.own_usd::text, c.children_usd::text,
           c.wasted_usd::text, devart.task_presumed_cost($1), c.attempts
    from devart.task_costs($1) c left join devart.tasks t on t.id = $1";
const FLAG: &str = "
    select format(
        case method
            when 'mean' then '%s USD is more than %s: the mean of %s tasks, %s, plus %s standard '
                || 'deviations of %s'
            else '%s USD is more than %s: the median of %s tasks, %s, plus %s deviations of %s'
        end,
        round(cost_usd, digits), round(most_usd, digits), tasks, round(usual_usd, digits),
        deviations, round(spread_usd, digits)),
        ended_at is null, reason
    from devart.task_flags,
        lateral (select case when usual_usd < 0.01 then 6 else 4 end as digits) d
    where task_id = $1";

/// An attempt as `devart.task_costs` returns it.
#[derive(serde::Deserialize)]
struct Attempt {
    attempt: Option<i32>,
    spent_usd: serde_json::Number,
    outcome: Option<String>,
    wasted_usd: serde_json::Number,
}

/// Prints the costs of one task, or an overview.
///
/// # Errors
/// When the task does not exist, is to be unflagged but is not flagged, or the database is
/// unavailable.
pub async fn run(it: &Costs) -> Result<()> {
    if it.report.is_wanted() {
        return it.report.run(it.days, it.format).await;
    }
    let remote = match it.format.json {
        true => Some(Remote::to_read().await?),
        false => Remote::instead_of_database(it.unflag.is_none())?,
    };
    if let Some(remote) = remote {
        return through_api::run(&remote, it).await;
    }
    let mut connection = super::connect_for(it.unflag.is_none()).await?;
    let task_id = match &it.task {
        Some(task) => Some(task.resolve(&mut connection, &["task"]).await?),
        None => None,
    };
    match (task_id, &it.unflag) {
        (Some(task_id), Some(reason)) => unflag(&mut connection, task_id, reason).await?,
        (Some(task_id), None) => tell_of(&mut connection, task_id).await?,
        (None, _) => overview(&mut connection, it.days).await?,
    }
    connection.close().await.context("closing the connection")
}

async fn overview(connection: &mut PgConnection, days: i32) -> Result<()> {
    let mut tables = Vec::new();
    for table in &TABLES {
        let rows: Vec<Vec<String>> = sqlx::query_scalar(table.rows)
            .bind(days)
            .fetch_all(&mut *connection)
            .await
            .map_err(database::explain)
            .context("reading the costs")?;
        tables.push(rows);
    }
    print_overview(tables, days);
    coverage::note_project_of_database(connection).await
}

/// Prints the rows of each of [`TABLES`].
fn print_overview(tables: Vec<Vec<Vec<String>>>, days: i32) {
    if tables.iter().all(Vec::is_empty) {
        say!("Nothing was spent in the last {days} days.");
    }
    for (table, rows) in TABLES.iter().zip(tables) {
        if !rows.is_empty() {
            table.print(rows);
        }
    }
}

impl Table {
    fn print(&self, rows: Vec<Vec<String>>) {
        let names = self.columns.iter().map(|name| (*name).to_owned());
        let mut cells = vec![names.collect::<Vec<_>>()];
        for row in &rows {
            let mut row: Vec<String> = row.iter().map(|cell| output::one_line(cell)).collect();
            for &column in self.amounts {
                row[column] = amount(&row[column]);
            }
            cells.push(row);
        }
        say!("{}", self.about);
        columns::aligned(&cells)
            .iter()
            .for_each(|line| say!("  {line}"));
        say!("");
    }
}

/// Rounds to cents, with up to six decimals for small amounts. Other text is unchanged.
fn amount(text: &str) -> String {
    let Ok(usd) = text.parse::<f64>() else {
        return text.to_owned();
    };
    let decimals: usize = if usd.abs() < 0.01 { 6 } else { 4 };
    let precise = format!("{usd:.decimals$}");
    let precise = precise.trim_end_matches('0');
    match usd.abs() < 1.0 && precise.trim_start_matches('-').len() > "0.00".len() {
        true => precise.to_owned(),
        false => format!("{usd:.2}"),
    }
}

async fn tell_of(connection: &mut PgConnection, task_id: Uuid) -> Result<()> {
    type Row = (
        String,
        String,
        String,
        String,
        String,
        Decimal,
        Json<Vec<Attempt>>,
    );
    let row: Option<Row> = sqlx::query_as(OF_TASK)
        .bind(task_id)
        .fetch_optional(&mut *connection)
        .await
        .map_err(database::explain)
        .context("reading the task's cost")?;
    let (title, kind, own, children, wasted, presumed, Json(attempts)) =
        row.with_context(|| format!("there is no task {task_id}"))?;
    say!("{title:?} ({kind:?}) has cost {own} USD, and its descendants {children}");
    for attempt in attempts {
        say!("  {}", attempt.line());
    }
    say!("  wasted on failed and recovered attempts: {wasted}");
    print_presumed(presumed);
    let flag: Option<(String, bool, Option<String>)> = sqlx::query_as(FLAG)
        .bind(task_id)
        .fetch_optional(connection)
        .await
        .context("reading the task's cost anomaly")?;
    match flag {
        Some((why, true, _)) => say!("It is flagged: {why}"),
        Some((why, false, Some(reason))) => say!("It was flagged: {why}\nuntil: {reason:?}"),
        _ => say!("It is not flagged"),
    }
    Ok(())
}

fn print_presumed(usd: Decimal) {
    if !usd.is_zero() {
        say!("  presumed, because a hold expired before its cost was reported: {usd}");
        say!("  an admin can correct that with `devart call correct`, or in the console's ledger");
    }
}

impl Attempt {
    fn line(&self) -> String {
        let which = match self.attempt {
            Some(number) => format!("attempt {number}"),
            None => "outside of any attempt".to_owned(),
        };
        let outcome = self.outcome.as_deref().unwrap_or("running");
        let wasted = match self.wasted_usd.as_f64() {
            Some(0.0) => String::new(),
            _ => format!(", {} of it wasted", self.wasted_usd),
        };
        format!("{which}: {} ({outcome}{wasted})", self.spent_usd)
    }
}

async fn unflag(connection: &mut PgConnection, task_id: Uuid, reason: &str) -> Result<()> {
    let unflagged = sqlx::query("select devart.unflag_task($1, $2)")
        .bind(task_id)
        .bind(reason)
        .execute(connection)
        .await;
    if let Err(error) = &unflagged {
        let refusal = error.as_database_error();
        ensure!(
            refusal.and_then(|it| it.code()).as_deref() != Some("55000"),
            "the task {task_id} is not flagged"
        );
    }
    unflagged.map_err(database::explain)?;
    say!("The task {task_id} is no longer flagged.");
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn small_amounts_keep_their_digits() {
        for (stored, shown) in [
            ("0.000001", "0.000001"),
            ("0.003000", "0.003"),
            ("0.123412", "0.1234"),
            ("0.500000", "0.50"),
            ("0", "0.00"),
            ("100.001000", "100.00"),
            ("-", "-"),
        ] {
            assert_eq!(amount(stored), shown);
        }
    }

    #[test]
    fn attempt_shows_its_cost_and_waste() {
        let line = |attempt| {
            let attempt: Attempt = serde_json::from_value(attempt).expect("an attempt");
            attempt.line()
        };
        let failed = json!({
            "attempt": 1, "spent_usd": 1.25, "outcome": "failed", "wasted_usd": 1.0,
        });
        assert_eq!(line(failed), "attempt 1: 1.25 (failed, 1.0 of it wasted)");
        let lasting = json!({"attempt": null, "spent_usd": 2, "outcome": null, "wasted_usd": 0});
        assert_eq!(line(lasting), "outside of any attempt: 2 (running)");
    }
}
