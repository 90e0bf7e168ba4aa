//! What work costs, over HTTP.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::charge;
use crate::support::Database;
use crate::support::api::Api;
use crate::support::budget::service;
use crate::support::http::Http;
use crate::support::queue::{claim, complete, create, fail};

/// One task that succeeded for 1.5 dollars, and one that failed for 0.5.
async fn world() -> Result<(Database, Api)> {
    let db = Database::create().await?;
    let agent = db.agent(&["review"]).await?;
    let model = service(&db.owner, "model", "10").await?;
    for cost in ["1.5", "0.5"] {
        let task = json!({"title": cost, "required_capabilities": ["review"]});
        create(&db.owner, task).await?;
        let claim = claim(&db.owner, agent.id).await?.context("a task")?;
        charge(&db, &agent, model, cost, &claim).await?;
        match cost {
            "1.5" => drop(complete(&db.owner, &claim).await?),
            _ => drop(fail(&db.owner, &claim, false).await?),
        }
    }
    let api = Api::start(&db).await?;
    Ok((db, api))
}

/// The rows of a list that has one page.
async fn items(http: &Http, path: &str) -> Result<Vec<Value>> {
    let page = http.get(path).await?.expect(200);
    assert_eq!(page["next_cursor"], Value::Null, "{page}");
    Ok(page["items"].as_array().context("a list")?.clone())
}

#[tokio::test]
async fn viewer_sees_cost_and_waste_by_task_kind() -> Result<()> {
    let (db, api) = world().await?;
    let viewer = api.client(db.person("viewer").await?);
    let costs = items(&viewer, "/api/analytics/task-costs").await?;
    let expected = json!({
        "kind": "review", "tasks": 2, "total_usd": 2.0, "average_usd": 1.0, "p50_usd": 0.5,
        "p95_usd": 1.5, "failed_percent": 50.0, "wasted_usd": 0.5,
    });
    assert!(is_same(&costs[0], &expected), "{:#}", costs[0]);
    let waste = items(&viewer, "/api/analytics/waste").await?;
    let expected = json!({
        "kind": "review", "tasks": 2, "total_usd": 2.0, "wasted_usd": 0.5, "wasted_percent": 25.0,
    });
    assert!(is_same(&waste[0], &expected), "{:#}", waste[0]);
    let before = "/api/analytics/task-costs?until=2026-01-01";
    assert!(items(&viewer, before).await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn usage_is_grouped_as_asked_for_and_paged() -> Result<()> {
    let (db, api) = world().await?;
    let viewer = api.client(db.person("viewer").await?);
    let usage = items(&viewer, "/api/analytics/service-usage").await?;
    assert_eq!((usage.len(), &usage[0]["service"]), (1, &json!("model")));
    assert_eq!(usage[0]["day"], Value::Null);
    let path = "/api/analytics/service-usage?by=day,kind,agent";
    let usage = items(&viewer, path).await?;
    assert_eq!((usage.len(), &usage[0]["kind"]), (1, &json!("review")));
    assert!(usage[0]["day"].is_string() && usage[0]["agent"].is_string());
    assert_eq!(
        (usage[0]["spent_usd"].as_f64(), &usage[0]["calls"]),
        (Some(2.0), &json!(2))
    );

    service(&db.owner, "other", "10").await?;
    let first = viewer
        .get("/api/analytics/forecast?limit=1")
        .await?
        .expect(200);
    assert_eq!(first["items"][0]["service"], "model");
    let cursor = first["next_cursor"].as_str().context("another page")?;
    let path = format!("/api/analytics/forecast?limit=1&cursor={cursor}");
    assert_eq!(items(&viewer, &path).await?[0]["service"], "other");
    Ok(())
}

#[tokio::test]
async fn invalid_parameter_is_refused_by_name() -> Result<()> {
    let (db, api) = world().await?;
    let viewer = api.client(db.person("viewer").await?);
    for (path, field) in [
        ("task-costs?since=yesterday", "since"),
        ("task-costs?until=0001-01-01", "until"),
        ("task-costs?since=%2Binfinity", "since"),
        ("service-usage?by=colour", "by"),
        ("service-usage?by=", "by"),
        ("waste?limit=0", "limit"),
        ("forecast?since=2026-01-01", "since"),
    ] {
        let answer = viewer.get(&format!("/api/analytics/{path}")).await?;
        answer.problem(400);
        assert_eq!(answer.body["field"], field, "{path}: {}", answer.text);
    }
    Ok(())
}

#[tokio::test]
async fn a_task_says_what_each_attempt_cost_and_a_supervisor_unflags_it() -> Result<()> {
    let (db, api) = world().await?;
    let supervisor = api.client(db.person("supervisor").await?);
    let id: uuid::Uuid = sqlx::query_scalar("select id from devart.tasks where title = '0.5'")
        .fetch_one(&db.owner)
        .await?;
    let path = format!("/api/tasks/{id}/costs");
    let costs = supervisor.get(&path).await?.expect(200);
    assert_eq!(
        (costs["own_usd"].as_f64(), &costs["flag"]),
        (Some(0.5), &Value::Null)
    );
    let attempt = &costs["attempts"][0];
    assert_eq!(
        (&attempt["attempt"], &attempt["outcome"]),
        (&json!(1), &json!("failed"))
    );

    let unflag = format!("/api/tasks/{id}/unflag");
    let reason = json!({"reason": "as it should be"});
    let refused = supervisor.post(&unflag, reason.clone()).await?;
    refused.problem(409);
    sqlx::query("update devart.tasks set is_flagged = true where id = $1")
        .bind(id)
        .execute(&db.owner)
        .await?;
    let task = supervisor.post(&unflag, reason).await?.expect(200);
    assert_eq!(task["is_flagged"], false);
    let nobody = format!("/api/tasks/{}/costs", uuid::Uuid::nil());
    supervisor.get(&nobody).await?.problem(404);
    Ok(())
}

/// Whether members are equal, numbers by their value.
fn is_same(found: &Value, expected: &Value) -> bool {
    let (Some(found), Some(expected)) = (found.as_object(), expected.as_object()) else {
        return false;
    };
    found.len() == expected.len()
        && expected.iter().all(|(name, value)| match value.as_f64() {
            Some(number) => found[name].as_f64() == Some(number),
            None => found[name] == *value,
        })
}
