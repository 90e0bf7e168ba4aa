//! `devart costs`: spending, forecasts, and the reasons why a task is flagged.

mod report;

use anyhow::Result;
use clap::Args;
use devart_common::output;
use rust_decimal::Decimal;
use serde_json::{Map, Value, json};
use time::{Duration, OffsetDateTime};
use uuid::Uuid;

use crate::ids::GivenId;
use crate::remote::Remote;
use crate::table::{self, Format, decimal, plain};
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

/// A part of the overview: a heading and its columns.
struct Table {
    /// Its name in JSON.
    name: &'static str,
    about: &'static str,
    columns: &'static [&'static str],
    /// The indexes of the columns that are amounts of money.
    amounts: &'static [usize],
    /// The member in each column.
    members: &'static str,
}

const TABLES: [Table; 4] = [
    Table {
        name: "days",
        about: "Spent, day by day (UTC)",
        columns: &["day", "USD", "calls"],
        amounts: &[1],
        members: "day spent_usd calls",
    },
    Table {
        name: "kinds",
        about: "Tasks, by kind",
        columns: &["kind", "tasks", "USD", "average", "p95", "failed", "wasted"],
        amounts: &[2, 3, 4, 6],
        members: "kind tasks total_usd average_usd p95_usd failed_percent wasted_usd",
    },
    Table {
        name: "services",
        about: "Services, with projected spend at the end of the budget window",
        columns: &["service", "spent", "limit", "expected", "±", "window ends"],
        amounts: &[1, 2, 3, 4],
        members: "service spent_usd budget_usd expected_usd give_or_take_usd window_end",
    },
    Table {
        name: "anomalies",
        about: "Cost anomalies (details: devart costs TASK)",
        columns: &["task", "kind", "USD", "usually"],
        amounts: &[2, 3],
        members: "task_id kind cost_usd usual_usd",
    },
];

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
/// When the task does not exist, is to be unflagged but is not flagged, or the API is
/// unavailable.
pub async fn run(it: &Costs) -> Result<()> {
    if it.report.is_wanted() {
        return it.report.run(it.days, it.format).await;
    }
    let remote = &Remote::to_operate(it.unflag.is_none()).await?;
    let task_id = remote.resolve_option(it.task.as_ref(), "task").await?;
    match (task_id, &it.unflag) {
        (Some(id), Some(reason)) => {
            let path = format!("/api/tasks/{id}/unflag");
            remote.post(&path, &json!({"reason": reason})).await?;
            say!("The task {id} is no longer flagged.");
        }
        (Some(id), None) if it.format.json => {
            table::print_json(&remote.get(&format!("/api/tasks/{id}/costs")).await?);
        }
        (Some(id), None) => tell_of(remote, id).await?,
        (None, _) => {
            let lists = overview(remote, it.days).await?.into_iter().zip(&TABLES);
            if it.format.json {
                let named = lists.map(|(items, it)| (it.name.to_owned(), items.into()));
                table::print_json(&named.collect::<Map<_, _>>().into());
            } else {
                let tables = lists.map(|(items, it)| rows(&items, it.members));
                print_overview(tables.collect(), it.days);
            }
            coverage::note_project(remote).await?;
        }
    }
    Ok(())
}

async fn overview(remote: &Remote, days: i32) -> Result<[Vec<Value>; TABLES.len()]> {
    let today = OffsetDateTime::now_utc().date();
    let since = (today - Duration::days(i64::from(days) - 1)).to_string();
    let filter = json!({"by": "day", "since": since});
    let mut by_day = remote.list("/api/analytics/service-usage", &filter).await?;
    by_day.sort_by_key(|it| std::cmp::Reverse(plain(&it["day"])));
    let filter = json!({"since": since});
    let kinds = remote.list("/api/analytics/task-costs", &filter).await?;
    let mut services = remote.all("/api/analytics/forecast").await?;
    let is_positive = |usd: &Value| usd.as_f64().is_some_and(|it| it > 0.0);
    services.retain(|it| is_positive(&it["spent_usd"]) || is_positive(&it["expected_usd"]));
    let mut flags = remote.all("/api/analytics/outliers").await?;
    flags.retain(|it| it["ended_at"].is_null() && plain(&it["flagged_at"]) >= since);
    Ok([by_day, kinds, services, flags])
}

fn rows(items: &[Value], members: &str) -> Vec<Vec<String>> {
    let row = |item| members.split(' ').map(|it| cell(item, it)).collect();
    items.iter().map(row).collect()
}

fn cell(item: &Value, member: &str) -> String {
    let text = plain(&item[member]);
    match member {
        "window_end" => text.get(..16).unwrap_or("never").replace('T', " "),
        _ if text.is_empty() => "-".to_owned(),
        "failed_percent" => format!("{text} %"),
        _ => text,
    }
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

async fn tell_of(remote: &Remote, id: Uuid) -> Result<()> {
    let title = plain(&remote.get(&format!("/api/tasks/{id}")).await?["title"]);
    let mut costs = remote.get(&format!("/api/tasks/{id}/costs")).await?;
    let (own, children) = (&costs["own_usd"], &costs["children_usd"]);
    let kind = plain(&costs["kind"]);
    say!("{title:?} ({kind:?}) has cost {own} USD, and its descendants {children}");
    let attempts: Vec<Attempt> = serde_json::from_value(costs["attempts"].take())?;
    attempts.iter().for_each(|it| say!("  {}", it.line()));
    let (wasted, flag) = (&costs["wasted_usd"], &costs["flag"]);
    say!("  wasted on failed and recovered attempts: {wasted}");
    print_presumed(decimal(&costs["presumed_usd"]).unwrap_or_default());
    let why = why_flagged(flag);
    match flag["reason"].as_str() {
        _ if flag.is_object() && flag["ended_at"].is_null() => say!("It is flagged: {why}"),
        Some(reason) => say!("It was flagged: {why}\nuntil: {reason:?}"),
        None => say!("It is not flagged"),
    }
    Ok(())
}

fn why_flagged(flag: &Value) -> String {
    let exact = |member: &str| decimal(&flag[member]).unwrap_or_default();
    let digits: u32 = if exact("usual_usd") < Decimal::new(1, 2) {
        6
    } else {
        4
    };
    let [cost, most, usual, spread] =
        ["cost_usd", "most_usd", "usual_usd", "spread_usd"].map(|it| {
            let mut usd = exact(it);
            usd.rescale(digits);
            usd
        });
    let (average, kind) = match flag["method"] == "mean" {
        true => ("mean", "standard deviations"),
        false => ("median", "deviations"),
    };
    let (tasks, deviations) = (&flag["tasks"], &flag["deviations"]);
    format!(
        "{cost} USD is more than {most}: the {average} of {tasks} tasks, {usual}, plus \
         {deviations} {kind} of {spread}"
    )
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
