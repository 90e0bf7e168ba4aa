//! What is observed of items: the same as the ledger says, added by hand.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::{agent, install, publish, workflow};
use crate::support::Database;
use crate::support::budget::service;
use crate::support::queue::{claim, complete, create, end_runs, fail};

async fn figures(db: &Database, name: &str) -> Result<Value> {
    let figures = sqlx::query_scalar("select devart.item_figures($1)").bind(name);
    Ok(figures.fetch_one(&db.owner).await?)
}

/// Takes the next task, spends so much for it and ends it.
async fn work(db: &Database, agent_id: uuid::Uuid, usd: &str, succeeds: bool) -> Result<()> {
    let task = claim(&db.owner, agent_id).await?.context("a task")?;
    sqlx::query(
        "select devart.charge_service((select id from devart.service_registry), $1::numeric, $2)",
    )
    .bind(usd)
    .bind(task.task_id)
    .execute(&db.owner)
    .await?;
    match succeeds {
        true => drop(complete(&db.owner, &task).await?),
        false => drop(fail(&db.owner, &task, false).await?),
    }
    Ok(end_runs(&db.owner).await?)
}

/// Of ten uses the first fails; each costs 0.01 more than the one before.
const COSTS: [&str; 10] = [
    "0.01", "0.02", "0.03", "0.04", "0.05", "0.06", "0.07", "0.08", "0.09", "0.10",
];

fn expected() -> Value {
    json!({"uses": 10, "failure_rate": 0.1, "p50_cost_usd": 0.05, "p95_cost_usd": 0.1})
}

/// Numbers as numbers, whatever their zeros.
fn same(found: &Value, expected: &Value) -> bool {
    let members = expected.as_object().expect("an object");
    members
        .iter()
        .all(|(name, value)| found[name].as_f64() == value.as_f64())
}

#[tokio::test]
async fn runs_of_a_workflow_are_counted_with_what_they_cost() -> Result<()> {
    let db = Database::create().await?;
    service(&db.owner, "model", "100").await?;
    publish(&db.owner, ("acme/flow", "1.0.0", "WORKFLOW"), workflow("A")).await?;
    let unused = figures(&db, "acme/flow").await?;
    assert_eq!(
        unused,
        json!({"uses": 0, "failure_rate": null, "p50_cost_usd": null, "p95_cost_usd": null})
    );
    let installed = install(&db.owner, "acme/flow", None).await?;
    let worker = db.agent(&[]).await?;
    for (number, usd) in COSTS.into_iter().enumerate() {
        sqlx::query("select devart.trigger_workflow($1::text::uuid)")
            .bind(installed["workflow_id"].as_str())
            .execute(&db.owner)
            .await?;
        work(&db, worker.id, usd, number > 0).await?;
    }
    let found = figures(&db, "acme/flow").await?;
    assert!(same(&found, &expected()), "{found}");
    Ok(())
}

#[tokio::test]
async fn tasks_of_an_agent_are_counted_and_others_are_not() -> Result<()> {
    let db = Database::create().await?;
    service(&db.owner, "model", "100").await?;
    let manifest = agent(json!({"capabilities": []}));
    publish(&db.owner, ("acme/worker", "1.0.0", "AGENT"), manifest).await?;
    let installed = install(&db.owner, "acme/worker", None).await?;
    let worker = installed["agent_id"]
        .as_str()
        .context("an agent")?
        .parse()?;
    let other = db.agent(&[]).await?;
    for (number, usd) in COSTS.into_iter().enumerate() {
        create(&db.owner, json!({"title": "t"})).await?;
        work(&db, worker, usd, number > 0).await?;
    }
    create(&db.owner, json!({"title": "t"})).await?;
    work(&db, other.id, "5", false).await?;
    let found = figures(&db, "acme/worker").await?;
    assert!(same(&found, &expected()), "{found}");
    Ok(())
}

#[tokio::test]
async fn items_can_be_sorted_by_usage() -> Result<()> {
    let db = Database::create().await?;
    service(&db.owner, "model", "100").await?;
    for name in ["acme/a", "acme/b", "acme/c"] {
        publish(&db.owner, (name, "1.0.0", "WORKFLOW"), workflow(name)).await?;
    }
    let installed = install(&db.owner, "acme/b", None).await?;
    sqlx::query("select devart.trigger_workflow($1::text::uuid)")
        .bind(installed["workflow_id"].as_str())
        .execute(&db.owner)
        .await?;
    let worker = db.agent(&[]).await?;
    work(&db, worker.id, "0.5", true).await?;
    let names: Vec<String> = sqlx::query_scalar(
        "select m.name from devart.search_marketplace(by_use => true) s
         join devart.marketplace m on m.id = s.item_id order by s.place",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(names, ["acme/b", "acme/a", "acme/c"]);
    // Page by page, and with one that is installed and was never used.
    install(&db.owner, "acme/c", None).await?;
    let mut after: Option<String> = None;
    for name in names.into_iter().map(Some).chain([None]) {
        let page = "select place from devart.search_marketplace(
            by_use => true, after => $1, max_rows => 1)";
        let page = sqlx::query_scalar(page).bind(after);
        after = page.fetch_optional(&db.owner).await?;
        let found = after.as_deref().and_then(|place| place.split(' ').nth(1));
        assert_eq!(found, name.as_deref());
    }
    Ok(())
}

#[tokio::test]
async fn uses_stay_with_their_version_when_another_has_the_same_manifest() -> Result<()> {
    let db = Database::create().await?;
    service(&db.owner, "model", "100").await?;
    let worker = db.agent(&[]).await?;
    for version in ["1.0.0", "2.0.0"] {
        publish(&db.owner, ("acme/flow", version, "WORKFLOW"), workflow("A")).await?;
        let installed = install(&db.owner, "acme/flow", None).await?;
        assert_eq!(install(&db.owner, "acme/flow", None).await?, installed);
        sqlx::query("select devart.trigger_workflow($1::text::uuid)")
            .bind(installed["workflow_id"].as_str())
            .execute(&db.owner)
            .await?;
        work(&db, worker.id, "0.01", true).await?;
    }
    let uses: Vec<i32> = sqlx::query_scalar(
        "select (devart.item_figures(name, version) -> 'uses')::int from devart.marketplace_items",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(uses, [1, 1]);
    Ok(())
}
