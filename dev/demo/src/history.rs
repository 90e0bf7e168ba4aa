//! Two weeks of work, so that there is something to look at from the beginning.

use std::fmt::{self, Display};

use anyhow::{Context, Result};
use sqlx::types::Decimal;
use sqlx::{Connection, PgConnection};

const HISTORY: &str = include_str!("history.sql");

/// What was made.
#[derive(Debug, sqlx::FromRow)]
pub struct History {
    /// How many tasks have ended.
    pub tasks: i64,
    /// What they cost.
    pub spent_usd: Decimal,
    /// How many of them stand out.
    pub flagged: i64,
}

/// Makes it where nobody has registered an agent or a service yet; else gives none. The service that
/// pays for embeddings does not count: its bridge makes it. Nor does the unused mock model.
///
/// # Errors
/// When the database refuses it.
pub async fn make(connection: &mut PgConnection) -> Result<Option<History>> {
    let is_used: bool = sqlx::query_scalar(
        "select exists (select from devart.agents) or exists (
             select from devart.service_registry s
             where s.id not in (
                 select e.service_id from devart_private.embedder e where e.service_id is not null)
               and (s.name <> $1 or s.spent_usd > 0))",
    )
    .bind(devart_stack::gateway::MOCK_MODEL)
    .fetch_one(&mut *connection)
    .await
    .context("looking for agents and services")?;
    if is_used {
        return Ok(None);
    }
    let mut transaction = connection.begin().await.context("beginning")?;
    sqlx::raw_sql(HISTORY)
        .execute(&mut *transaction)
        .await
        .context("creating a history of two weeks")?;
    let history = sqlx::query_as(
        "select count(*) as tasks, count(*) filter (where is_flagged) as flagged,
                (select round(sum(spent_usd), 2) from devart.service_registry) as spent_usd
         from devart.tasks",
    )
    .fetch_one(&mut *transaction)
    .await
    .context("reading the history")?;
    transaction
        .commit()
        .await
        .context("committing the history")?;
    Ok(Some(history))
}

impl Display for History {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        let (tasks, spent, flagged) = (self.tasks, self.spent_usd, self.flagged);
        write!(
            f,
            "Sample data: two weeks of history, {tasks} tasks, {spent} USD, {flagged} \
             flagged as unusually expensive. See: devart costs"
        )
    }
}
