//! `devart costs` for a user who is logged in.

use anyhow::Result;
use serde_json::{Map, Value, json};
use time::{Duration, OffsetDateTime};
use uuid::Uuid;

use super::{Attempt, Costs, TABLES, print_overview, print_presumed};
use crate::remote::Remote;
use crate::table::{self, decimal, plain};

/// For each of [`TABLES`]: its name in JSON, and the members in its columns.
const MEMBERS: [(&str, &str); 4] = [
    ("days", "day spent_usd calls"),
    (
        "kinds",
        "kind tasks total_usd average_usd p95_usd failed_percent wasted_usd",
    ),
    (
        "services",
        "service spent_usd budget_usd expected_usd give_or_take_usd window_end",
    ),
    ("anomalies", "task_id kind cost_usd usual_usd"),
];

pub(super) async fn run(remote: &Remote, it: &Costs) -> Result<()> {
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
            let lists = overview(remote, it.days).await?.into_iter().zip(MEMBERS);
            if it.format.json {
                let named = lists.map(|(items, (name, _))| (name.to_owned(), items.into()));
                table::print_json(&named.collect::<Map<_, _>>().into());
            } else {
                let tables = lists.map(|(items, (_, members))| rows(&items, members));
                print_overview(tables.collect(), it.days);
            }
            crate::coverage::note_project(remote).await?;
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
        "expected_usd" if item["days_known"].as_f64() < Some(1.0) => "-".to_owned(),
        _ if text.is_empty() => "-".to_owned(),
        "failed_percent" => format!("{text} %"),
        _ => text,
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
    let usd = |member: &str| decimal(&flag[member]).unwrap_or_default().round_dp(6);
    let (cost, most, usual) = (usd("cost_usd"), usd("most_usd"), usd("usual_usd"));
    let why = format!("{cost} USD is more than {most}; the usual cost is {usual}");
    match flag["reason"].as_str() {
        _ if flag.is_object() && flag["ended_at"].is_null() => say!("It is flagged: {why}"),
        Some(reason) => say!("It was flagged: {why}\nuntil: {reason:?}"),
        None => say!("It is not flagged"),
    }
    Ok(())
}
