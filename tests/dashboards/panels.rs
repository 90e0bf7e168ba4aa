//! What the panels of tasks and money show, to the role that Grafana uses.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result};
use serde_json::Value;
use sqlx::{AssertSqlSafe, Column as _, Connection, PgConnection, Row};
use time::{Duration, OffsetDateTime};

use super::world;
use crate::support::Database;
use crate::support::grafana::{Dashboard, TimeRange, text};
use crate::support::projects::Project;

/// A column, and what its values add up to in the world below when that is known beforehand.
type Column = (&'static str, Option<f64>);

/// What each panel of `tasks.json` gets, by title.
const PANELS: &[(&str, &[Column])] = &[
    ("Finished", &[("finished", Some(2.0))]),
    ("Failed", &[("failed", Some(1.0))]),
    ("Average task cost", &[("average_usd", Some(0.5))]),
    ("Spent", &[("spent_usd", Some(1.5))]),
    ("Waiting now", &[("waiting", Some(3.0))]),
    ("Longest wait now", &[("waiting_seconds", None)]),
    (
        "Task throughput",
        &[
            ("time", None),
            ("finished", Some(2.0)),
            ("failed", Some(1.0)),
        ],
    ),
    ("Agent status", &[("status", None), ("agents", Some(2.0))]),
    (
        "Waiting tasks by priority",
        &[("priority", None), ("waiting", Some(3.0))],
    ),
    (
        "Open tasks by status",
        &[("status", None), ("tasks", Some(4.0))],
    ),
    (
        "Waiting time",
        &[("time", None), ("median", None), ("p95", None)],
    ),
    (
        "Money spent per service",
        &[("time", None), ("metric", None), ("usd", Some(1.5))],
    ),
    (
        "Budgets of services",
        &[
            ("service", None),
            ("status", None),
            ("period", None),
            ("budget", Some(10.0)),
            ("spent", Some(1.5)),
            ("held", Some(0.0)),
            ("remaining", Some(8.75)),
            ("used", Some(12.5)),
            ("window ends", None),
            ("deferred until", None),
        ],
    ),
    (
        "Other budgets",
        &[
            ("name", None),
            ("of", None),
            ("id", None),
            ("period", None),
            ("budget", Some(5.0)),
            ("spent", Some(1.0)),
            ("held", Some(0.0)),
            ("remaining", Some(4.0)),
            ("window ends", None),
        ],
    ),
    ("Cost by task kind", &[("kind", None), ("usd", Some(1.5))]),
    (
        "Forecast",
        &[
            ("service", None),
            ("budget", Some(10.0)),
            ("spent", Some(1.5)),
            ("expected", None),
            ("give or take", None),
            ("window ends", None),
            ("budget spent at", None),
        ],
    ),
    (
        "Outliers",
        &[
            ("task", None),
            ("kind", None),
            ("cost", Some(9.0)),
            ("usually", Some(0.5)),
            ("at most", Some(2.0)),
            ("flagged at", None),
        ],
    ),
    (
        "Knowledge backlog",
        &[("status", None), ("passages", Some(1.0))],
    ),
    (
        "Sandboxes by status",
        &[("status", None), ("sandboxes", Some(1.0))],
    ),
    (
        "Cost of sandboxes",
        &[("time", None), ("metric", None), ("usd", Some(0.5))],
    ),
    (
        "Model calls",
        &[
            ("model", None),
            ("calls", Some(2.0)),
            ("replayed", Some(1.0)),
            ("refused", Some(0.0)),
            ("failed", Some(0.0)),
            ("uncached input tokens", Some(10.0)),
            ("output tokens", Some(5.0)),
            ("cost", Some(0.25)),
            ("first byte p50", Some(100.0)),
            ("duration p95", Some(900.0)),
        ],
    ),
];

/// The last six hours.
fn range() -> TimeRange {
    let to = OffsetDateTime::now_utc();
    TimeRange {
        from: to - Duration::hours(6),
        to,
    }
}

/// What Grafana gets for a query.
async fn rows(session: &mut PgConnection, sql: &str) -> Result<Vec<Value>> {
    let sql = format!("select to_json(q) from ({sql}) q");
    sqlx::query_scalar(AssertSqlSafe(sql.clone()))
        .fetch_all(session)
        .await
        .with_context(|| format!("Grafana cannot run {sql}"))
}

fn total(rows: &[Value], column: &str) -> f64 {
    rows.iter().filter_map(|row| row[column].as_f64()).sum()
}

#[tokio::test]
async fn task_and_money_panels_show_correct_data_to_the_grafana_role() -> Result<()> {
    let db = world().await?;
    let mut grafana = PgConnection::connect(&db.grafana_url()).await?;
    let dashboard = Dashboard::named("tasks.json")?;
    let mut expected: BTreeMap<&str, &[Column]> = PANELS.iter().copied().collect();
    for query in dashboard.queries() {
        let sql = dashboard.expand(text(&query.target["rawSql"]), range())?;
        let rows = rows(&mut grafana, &sql).await?;
        assert!(!rows.is_empty(), "{} shows nothing", query.panel);
        let columns = expected.remove(query.panel);
        let columns = columns.with_context(|| format!("nobody expects {}", query.panel))?;
        let found: BTreeSet<&String> = rows[0].as_object().context("a row")?.keys().collect();
        let names: Vec<String> = columns.iter().map(|(name, _)| (*name).to_owned()).collect();
        assert_eq!(found, names.iter().collect(), "{}", query.panel);
        for (column, sum) in columns
            .iter()
            .filter_map(|(name, sum)| Some((name, (*sum)?)))
        {
            let found = total(&rows, column);
            assert!(
                (found - sum).abs() < 1e-9,
                "{}: {column} is {found}, not {sum}: {rows:#?}",
                query.panel
            );
        }
    }
    assert!(expected.is_empty(), "no panel shows {:?}", expected.keys());
    Ok(())
}

#[tokio::test]
async fn a_budget_table_starts_with_a_name_and_the_amounts() -> Result<()> {
    let db = world().await?;
    let mut grafana = PgConnection::connect(&db.grafana_url()).await?;
    let dashboard = Dashboard::named("tasks.json")?;
    let tables = dashboard
        .queries()
        .filter(|it| it.panel.to_lowercase().contains("budgets"));
    let mut names = Vec::new();
    for query in tables {
        let sql = dashboard.expand(text(&query.target["rawSql"]), range())?;
        let row = sqlx::query(AssertSqlSafe(sql))
            .fetch_one(&mut grafana)
            .await?;
        let columns: Vec<&str> = row.columns().iter().map(|it| it.name()).collect();
        assert_eq!(columns[1..5], ["budget", "spent", "held", "remaining"]);
        names.push(row.get::<String, _>(0));
    }
    let named = "select array[(select name from devart.service_registry where name = $1), a.name]
        from devart.budgets b join devart.agents a on a.id = b.scope_id";
    let expected: Vec<String> = sqlx::query_scalar(named)
        .bind(&names[0])
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(names, expected);
    Ok(())
}

#[tokio::test]
async fn each_panel_also_works_on_an_empty_database() -> Result<()> {
    let db = Database::create().await?;
    let mut grafana = PgConnection::connect(&db.grafana_url()).await?;
    let dashboard = Dashboard::named("tasks.json")?;
    for query in dashboard.queries() {
        let sql = dashboard.expand(text(&query.target["rawSql"]), range())?;
        rows(&mut grafana, &sql).await?;
    }
    Ok(())
}

#[tokio::test]
async fn the_project_filter_leaves_out_other_projects() -> Result<()> {
    let db = world().await?;
    let empty = Project::create(&db, "empty").await?;
    let mut grafana = PgConnection::connect(&db.grafana_url()).await?;
    let dashboard = Dashboard::named("tasks.json")?;
    let variable = dashboard.variables().last().context("the filter")?;
    let choices = rows(&mut grafana, text(&variable["query"])).await?;
    let names: Vec<&str> = choices.iter().map(|it| text(&it["__text"])).collect();
    assert_eq!(names, ["All", "default", empty.name.as_str()]);
    for query in dashboard.queries() {
        let mut shown: Vec<Vec<Value>> = Vec::new();
        for choice in &choices {
            let sql = text(&query.target["rawSql"]).replace("$project", text(&choice["__value"]));
            shown.push(rows(&mut grafana, &dashboard.expand(&sql, range())?).await?);
        }
        assert_eq!(shown[0].len(), shown[1].len(), "{}", query.panel);
        assert_ne!(shown[1], shown[2], "{}", query.panel);
    }
    Ok(())
}

#[tokio::test]
async fn no_panel_reads_all_finished_tasks() -> Result<()> {
    let db = Database::create().await?;
    let mut grafana = PgConnection::connect(&db.grafana_url()).await?;
    let dashboard = Dashboard::named("tasks.json")?;
    let mut by_id = 0;
    for query in dashboard.queries() {
        let sql = dashboard.expand(text(&query.target["rawSql"]), range())?;
        let plan: Vec<String> = sqlx::query_scalar(AssertSqlSafe(format!("explain {sql}")))
            .fetch_all(&mut grafana)
            .await?;
        let plan = plan.join("\n");
        let reads_all = plan.contains("Seq Scan on tasks");
        assert!(!reads_all, "{}: {plan}", query.panel);
        if sql.contains("t.finished_at") || sql.contains("t.claimed_at") {
            assert!(plan.contains("(id >= "), "{}: {plan}", query.panel);
            by_id += 1;
        } else {
            let reads_all = plan.contains("tasks_pkey");
            assert!(!reads_all, "{}: {plan}", query.panel);
        }
    }
    assert_eq!(by_id, 4);
    Ok(())
}

#[tokio::test]
async fn open_tasks_are_shown_in_every_open_status() -> Result<()> {
    let db = Database::create().await?;
    let dashboard = Dashboard::named("tasks.json")?;
    let mut queries = dashboard.queries();
    let query = queries.find(|it| it.panel == "Open tasks by status");
    let sql = dashboard.expand(text(&query.context("the panel")?.target["rawSql"]), range())?;
    let one_of_each = "(select unnest(enum_range(null::devart.task_status)) as status,
        devart.default_project() as project_id)";
    let mut session = db.session().await?;
    let mut shown = rows(&mut session, &sql.replace("devart.tasks", one_of_each)).await?;
    let open = format!(
        "select t.status, 1 as tasks from {one_of_each} t
         where t.status not in ('DONE', 'SKIPPED', 'FAILED', 'CANCELLED') order by t.status::text"
    );
    shown.sort_by_key(|it| it["status"].to_string());
    assert_eq!(shown, rows(&mut session, &open).await?);
    Ok(())
}
