//! What the tests of steps share.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use sqlx::{PgExecutor, PgPool};
use uuid::Uuid;

use crate::support::queue::{Claim, claim, create};
use crate::support::{Agent, Database};

/// What `begin_step` answers.
#[derive(Debug, PartialEq, sqlx::FromRow)]
pub struct Begun {
    pub status: String,
    pub result: Option<Value>,
    pub tries: i32,
}

pub async fn begin(
    executor: impl PgExecutor<'_>,
    claim: &Claim,
    key: &str,
    effect: &str,
) -> sqlx::Result<Begun> {
    sqlx::query_as("select status, result, tries from devart.begin_step($1, $2, $3, $4)")
        .bind(claim.task_id)
        .bind(claim.lease_token)
        .bind(key)
        .bind(effect)
        .fetch_one(executor)
        .await
}

pub async fn complete(
    executor: impl PgExecutor<'_>,
    claim: &Claim,
    key: &str,
    result: Value,
) -> sqlx::Result<String> {
    sqlx::query_scalar("select status from devart.complete_step($1, $2, $3, $4)")
        .bind(claim.task_id)
        .bind(claim.lease_token)
        .bind(key)
        .bind(result)
        .fetch_one(executor)
        .await
}

/// Calls `await_event` and its like with these arguments after task and lease; null: it waits.
pub async fn wait_for(
    executor: impl PgExecutor<'_>,
    claim: &Claim,
    function: &str,
    arguments: &str,
) -> sqlx::Result<Option<Value>> {
    let sql = format!("select devart.{function}($1, $2, {arguments})");
    sqlx::query_scalar(sqlx::AssertSqlSafe(sql))
        .bind(claim.task_id)
        .bind(claim.lease_token)
        .fetch_one(executor)
        .await
}

pub async fn emit(
    executor: impl PgExecutor<'_>,
    name: &str,
    payload: Value,
) -> sqlx::Result<Value> {
    sqlx::query_scalar("select devart.emit_event($1, $2)")
        .bind(name)
        .bind(payload)
        .fetch_one(executor)
        .await
}

/// A database with an agent that has a task in hand.
pub async fn at_work() -> Result<(Database, Agent, Claim)> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    create(&db.owner, json!({"title": "t"})).await?;
    let held = next(&db, &agent).await?;
    Ok((db, agent, held))
}

/// The agent's next task.
pub async fn next(db: &Database, agent: &Agent) -> Result<Claim> {
    claim(&db.owner, agent.id).await?.context("a task")
}

/// A task from outside.
pub async fn create_outside(db: &Database) -> sqlx::Result<Uuid> {
    sqlx::query_scalar(
        "insert into devart.tasks (title, trust, repository)
         values ('outside', 'external', 'owner/name') returning id",
    )
    .fetch_one(&db.owner)
    .await
}

pub async fn wake_of(pool: &PgPool, task_id: Uuid) -> Result<Option<Value>> {
    Ok(
        sqlx::query_scalar("select wake from devart.tasks where id = $1")
            .bind(task_id)
            .fetch_one(pool)
            .await?,
    )
}
