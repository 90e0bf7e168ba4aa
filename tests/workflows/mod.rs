//! Workflows: what is refused before it runs, what runs when, and what people do with runs.

pub(crate) mod below;
mod campaign_commands;
mod commands;
mod costs;
mod failure;
mod fan_out;
mod files;
mod http;
mod limits;
mod model;
mod named_campaigns;
pub(crate) mod people;
mod portions;
mod progress;
pub(crate) mod races;
mod random_graphs;
mod run_row;
mod scheduled_versions;
pub(crate) mod schedules;
mod told;
pub(crate) mod turns;
pub(crate) mod versions;

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::queue::{Claim, claim, end_runs, fail};
use crate::support::wait::eventually;
use crate::support::{Agent, Database};

/// A database with an agent that can do everything.
pub struct World {
    pub db: Database,
    pub agent: Agent,
}

/// A template; its title is its key.
pub fn template(key: &str, more: Value) -> Value {
    let mut template = json!({"key": key, "title_template": key});
    let members = template.as_object_mut().expect("an object");
    members.extend(more.as_object().expect("an object").clone());
    template
}

impl World {
    pub async fn create() -> Result<Self> {
        Self::of(Database::create().await?).await
    }

    pub async fn of(db: Database) -> Result<Self> {
        let agent = db.agent(&[]).await?;
        Ok(Self { db, agent })
    }

    /// A workflow of these templates, which takes any variables.
    pub async fn workflow(&self, templates: Value) -> sqlx::Result<Uuid> {
        let name = format!("workflow {}", Uuid::now_v7());
        let schema = json!({"additionalProperties": true});
        self.apply(json!({"name": name, "variables_schema": schema, "templates": templates}))
            .await
    }

    pub async fn apply(&self, definition: Value) -> sqlx::Result<Uuid> {
        sqlx::query_scalar("select id from devart.create_workflow($1)")
            .bind(definition)
            .fetch_one(&self.db.owner)
            .await
    }

    pub async fn trigger(&self, workflow_id: Uuid, variables: Value) -> sqlx::Result<Uuid> {
        sqlx::query_scalar("select devart.trigger_workflow($1, $2)")
            .bind(workflow_id)
            .bind(variables)
            .fetch_one(&self.db.owner)
            .await
    }

    /// Starts a run of these templates without variables.
    pub async fn run(&self, templates: Value) -> Result<Uuid> {
        let workflow_id = self.workflow(templates).await?;
        Ok(self.trigger(workflow_id, json!({})).await?)
    }

    /// How the run stands, and why.
    pub async fn status(&self, run_id: Uuid) -> Result<(String, Option<String>)> {
        let sql = "select status::text, reason from devart.workflow_runs where id = $1";
        Ok(sqlx::query_as(sql)
            .bind(run_id)
            .fetch_one(&self.db.owner)
            .await?)
    }

    /// What became of each template.
    pub async fn templates(&self, run_id: Uuid) -> Result<BTreeMap<String, String>> {
        let sql = "select key, status::text from devart.run_templates($1)";
        let rows: Vec<(String, String)> = sqlx::query_as(sql)
            .bind(run_id)
            .fetch_all(&self.db.owner)
            .await?;
        Ok(rows.into_iter().collect())
    }

    /// Claims the next task, which must be there.
    pub async fn take(&self) -> Result<Claim> {
        let next = claim(&self.db.owner, self.agent.id).await?;
        next.context("there is a task")
    }

    /// Claims the next task, which must have this title, and completes it.
    pub async fn finish(&self, title: &str, result: Value) -> Result<()> {
        let next = self.take().await?;
        assert_eq!(next.title, title);
        self.complete(&next, result).await
    }

    /// Also does what a completion leaves to periodic work: the end of its run.
    pub async fn complete(&self, claim: &Claim, result: Value) -> Result<()> {
        let status: String =
            sqlx::query_scalar("select status from devart.complete_task($1, $2, $3)")
                .bind(claim.task_id)
                .bind(claim.lease_token)
                .bind(result)
                .fetch_one(&self.db.owner)
                .await?;
        assert_eq!(status, "DONE");
        Ok(end_runs(&self.db.owner).await?)
    }

    /// Claims the next task, which must have this title, and fails it for good.
    pub async fn lose(&self, title: &str) -> Result<()> {
        let next = self.take().await?;
        assert_eq!(next.title, title);
        fail(&self.db.owner, &next, false).await?;
        Ok(())
    }

    /// The titles of what is to be had, each completed with its title as the result.
    pub async fn finish_all(&self) -> Result<Vec<String>> {
        let mut titles = Vec::new();
        while let Some(next) = claim(&self.db.owner, self.agent.id).await? {
            self.complete(&next, json!(next.title)).await?;
            titles.push(next.title);
        }
        Ok(titles)
    }

    /// Repeats maintenance until the query returns true. A round does only two seconds of work.
    pub async fn maintain_until(&self, query: &'static str) {
        eventually(query, async || {
            self.db.maintain().await.expect("maintenance runs");
            let is_done = sqlx::query_scalar::<_, bool>(query).fetch_one(&self.db.owner);
            is_done.await.expect(query).then_some(())
        })
        .await;
    }

    /// A statement that gives one value.
    pub async fn value<T>(&self, sql: &'static str, run_id: Uuid) -> Result<T>
    where
        T: for<'r> sqlx::Decode<'r, sqlx::Postgres> + sqlx::Type<sqlx::Postgres> + Send + Unpin,
    {
        Ok(sqlx::query_scalar(sql)
            .bind(run_id)
            .fetch_one(&self.db.owner)
            .await?)
    }
}
