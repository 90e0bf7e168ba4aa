//! The database calls for following, merging and closing the pull requests of assignments.

use std::time::Duration;

use devart_kit::db::OneTrip;
use serde::Deserialize;
use sqlx::types::Json;
use sqlx::{query, query_scalar};
use time::OffsetDateTime;

use super::Store;
use crate::commit_checks::Checks;
use crate::pull_facts::Facts;
use crate::refusal::Refusal;

/// The pull request of an assignment, which is open, can be reopened, or was just merged by devart.
#[derive(sqlx::FromRow)]
pub struct OpenPull {
    /// The id of its conversation.
    pub id: String,
    pub repository: String,
    /// The id of the repository that has the pull request.
    pub repository_key: String,
    pub installation_id: Option<i64>,
    pub pull_number: i32,
}

#[derive(Deserialize)]
pub struct PullAction {
    /// Ready, merge or close.
    pub action: String,
    pub issue_id: String,
    pub repository_key: String,
    pub pull_number: Option<i32>,
    pub branch: String,
    /// The commits at which the branch has only devart's work.
    pub own_heads: Vec<String>,
    /// Whether a user has retried the assignment since it was closed.
    pub is_resumed: bool,
    pub awaits_publication: bool,
}

/// The database's permission to send a request.
#[derive(Deserialize)]
pub struct Clearance {
    pub head: Option<String>,
    pub method: Option<String>,
}

impl Store {
    /// Takes pull requests that no bridge has looked at for this long.
    pub async fn pulls_to_check(&self, age: Duration, most: u16) -> sqlx::Result<Vec<OpenPull>> {
        sqlx::query_as(
            "select id::text, repository, repository_key, installation_id, pull_number
             from devart_private.pulls_to_check($1, $2)",
        )
        .bind(age.as_secs_f64())
        .bind(i32::from(most))
        .fetch_all(OneTrip::Alone(&self.pool))
        .await
    }

    pub async fn report_missing_pull(&self, id: &str) -> Result<(), Refusal> {
        self.report_state(id, "missing", None).await
    }

    /// Returns the commit whose checks the database wants.
    pub async fn report_pull(&self, id: &str, facts: &Facts) -> Result<Option<String>, Refusal> {
        let state = match facts.state.as_str() {
            "open" if facts.is_archived => "archived",
            state => state,
        };
        self.report_state(id, state, Some(facts.updated_at)).await?;
        let call = query_scalar("select devart_private.report_pull_facts($1::uuid, $2)")
            .bind(id)
            .bind(Json(facts));
        Ok(call.fetch_one(OneTrip::Alone(&self.pool)).await?)
    }

    async fn report_state(
        &self,
        id: &str,
        state: &str,
        updated_at: Option<OffsetDateTime>,
    ) -> Result<(), Refusal> {
        query("select devart_private.report_pull($1::uuid, $2, $3)")
            .bind(id)
            .bind(state)
            .bind(updated_at)
            .execute(OneTrip::Alone(&self.pool))
            .await?;
        Ok(())
    }

    pub async fn report_checks(
        &self,
        id: &str,
        commit: &str,
        checks: &Checks,
    ) -> Result<(), Refusal> {
        query("select devart_private.report_pull_checks($1::uuid, $2, $3)")
            .bind(id)
            .bind(commit)
            .bind(Json(checks))
            .execute(OneTrip::Alone(&self.pool))
            .await?;
        Ok(())
    }

    /// `None` if there is nothing to do.
    pub async fn pull_action(&self, id: &str) -> Result<Option<PullAction>, Refusal> {
        let call = query_scalar("select devart_private.pull_action_for_bridge($1::uuid)").bind(id);
        let found: Option<Json<PullAction>> = call.fetch_one(OneTrip::Alone(&self.pool)).await?;
        Ok(found.map(|it| it.0))
    }

    /// `None` if the database has ended the action instead.
    pub async fn begin_pull_action(
        &self,
        id: &str,
        facts: &Facts,
        checks: Option<&Checks>,
    ) -> Result<Option<Clearance>, Refusal> {
        let call = query_scalar("select devart_private.begin_pull_action($1::uuid, $2, $3)")
            .bind(id)
            .bind(Json(facts))
            .bind(checks.map(Json));
        let found: Option<Json<Clearance>> = call.fetch_one(OneTrip::Alone(&self.pool)).await?;
        Ok(found.map(|it| it.0))
    }
}
