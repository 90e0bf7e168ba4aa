//! Grafana's dashboards: each query works as the role that Grafana uses, and shows what it says.

mod metrics;
mod panels;
mod permissions;
mod provisioning;
mod rules;

use anyhow::{Context, Result};
use serde_json::json;

use crate::money::costs;
use crate::support::Database;
use crate::support::budget::{budget, charge, service_with};
use crate::support::queue::{claim, complete, create, fail};

/// Two finished tasks that cost a dollar, a failed one, which is flagged, one in work, three that
/// wait; money spent without a task; a document without a vector; a sandbox that runs, and one that
/// has ended.
async fn world() -> Result<Database> {
    let db = Database::create().await?;
    let (agent, _other) = (db.agent(&[]).await?, db.agent(&[]).await?);
    let limited = json!({"name": "limited", "budget_usd": 10, "period": "day"});
    let limited = service_with(&db.owner, limited).await?;
    let unlimited = service_with(&db.owner, json!({"name": "unlimited"})).await?;
    budget(&db.owner, "agent", agent.id, "5").await?;
    for (service, dollars) in [(limited, "0.75"), (unlimited, "0.25")] {
        create(&db.owner, json!({"title": "t", "payload": {"secret": 1}})).await?;
        let claim = claim(&db.owner, agent.id).await?.context("a task")?;
        let mut session = db.session_as(agent.caller()).await?;
        sqlx::query("select devart.charge_service($1, $2::text::numeric, $3)")
            .bind(service)
            .bind(dollars)
            .bind(claim.task_id)
            .execute(&mut session)
            .await?;
        complete(&db.owner, &claim).await?;
    }
    charge(&db.owner, limited, "0.5", None).await?;
    create(&db.owner, json!({"title": "fails"})).await?;
    let failing = claim(&db.owner, agent.id).await?.context("a task")?;
    fail(&db.owner, &failing, false).await?;
    for priority in ["CRITICAL", "HIGH", "HIGH", "LOW"] {
        create(&db.owner, json!({"title": "t", "priority": priority})).await?;
    }
    claim(&db.owner, agent.id).await?.context("a task")?;
    costs::add_up(&db.owner).await;
    sqlx::query(
        "insert into devart.task_flags (
            task_id, kind, cost_usd, tasks, method, deviations, usual_usd, spread_usd, most_usd)
         values ($1, 'any', 9, 20, 'mean', 2, 0.5, 0.75, 2)",
    )
    .bind(failing.task_id)
    .execute(&db.owner)
    .await?;
    sqlx::query("select devart.add_knowledge('a title', 'some words')")
        .execute(&db.owner)
        .await?;
    sqlx::query(
        "insert into devart.agent_sandboxes (
            agent_id, status, image, resources, ttl_seconds, expires_at, runner, ended_at, cost_usd)
         select $1, status, 'host', '{}', 60, now(), 'local', ended_at, 0.5
         from (values ('RUNNING'::devart.sandbox_status, null), ('TERMINATED', now()))
             s (status, ended_at)",
    )
    .bind(agent.id)
    .execute(&db.owner)
    .await?;
    sqlx::query(
        r#"insert into devart.model_calls (
            agent_id, service_id, model_asked, model_used, route, streamed, outcome, replayed, usage,
            cost_usd, first_byte_ms, duration_ms)
         select $1, $2, 'm', 'm', 'chat', false, 'succeeded', c.*
         from (values (false, '{"input_token": 10, "output_token": 5}'::jsonb, 0.25, 100, 900),
                      (true, null, 0, 0, 0)) c"#,
    )
    .bind(agent.id)
    .bind(limited)
    .execute(&db.owner)
    .await?;
    Ok(db)
}
