//! The bridge's database calls, one method per SQL function.

mod polling;
mod pulls;
mod work;

use std::collections::HashMap;
use std::time::Duration;

use devart_kit::db::{OneTrip, Pool};
use devart_kit::outbox::HandlerError;
use serde_json::Value;

use crate::files::Changes;
use crate::pull::Place;
use crate::refusal::Refusal;
pub use devart_changes::store::TurnStart;
pub use polling::Polling;
pub use pulls::{Clearance, OpenPull, PullAction};
pub use work::GitSource;

/// The repositories that the bridge can reach.
pub struct RepositoryList {
    pub rows: Value,
    /// The installations that could not be listed.
    pub failed: Vec<u64>,
    /// How long it took to read.
    pub duration: Duration,
    pub needs_sso: bool,
}

/// Calls the GitHub functions of the database.
#[derive(Debug, Clone)]
pub struct Store(devart_changes::store::Store);

impl std::ops::Deref for Store {
    type Target = devart_changes::store::Store;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl Store {
    pub fn new(pool: Pool) -> Self {
        Self(devart_changes::store::Store { pool })
    }

    /// Stores the changed files of a pull request's commit, or the reason they are unavailable.
    pub async fn keep(
        &self,
        place: &Place,
        head_sha: &str,
        changes: Result<&Changes, &str>,
    ) -> Result<(), HandlerError> {
        let files: Option<Value> = changes.ok().map(|it| serde_json::json!(it.files));
        sqlx::query("select devart_private.store_github_files($1, $2, $3, $4, $5, $6)")
            .bind(place.repository.to_string())
            .bind(place.pull_number)
            .bind(head_sha)
            .bind(files)
            .bind(changes.is_ok_and(|it| it.is_truncated))
            .bind(changes.err())
            .execute(OneTrip::Alone(&self.pool))
            .await
            .map(drop)
            .map_err(failure)
    }

    /// Reports the GitHub permission of a user who requested a review, or why it is unavailable.
    pub async fn permitted(
        &self,
        delivery_id: &str,
        login: &str,
        permission: Result<&str, &str>,
    ) -> Result<(), HandlerError> {
        sqlx::query("select devart_private.answer_for_asker($1, $2, $3, $4)")
            .bind(delivery_id)
            .bind(login)
            .bind(permission.ok())
            .bind(permission.err())
            .execute(OneTrip::Alone(&self.pool))
            .await
            .map(drop)
            .map_err(failure)
    }

    /// Queues a redelivery of each failed event that was neither received nor requested before, and
    /// returns their GUIDs. `failed` maps event GUIDs to delivery attempt IDs.
    pub async fn missed(&self, failed: &HashMap<String, u64>) -> Result<Vec<String>, sqlx::Error> {
        let missed: Option<Vec<String>> =
            sqlx::query_scalar("select devart_private.github_missed($1)")
                .bind(serde_json::json!(failed))
                .fetch_one(OneTrip::Alone(&self.pool))
                .await?;
        Ok(missed.unwrap_or_default())
    }

    /// Replaces the list of repositories, except for those of the failed installations.
    pub async fn report_repositories(&self, list: &RepositoryList) -> sqlx::Result<()> {
        sqlx::query("select devart_private.report_repositories($1, $2, $3, $4)")
            .bind(&list.rows)
            .bind(Vec::from_iter(
                list.failed.iter().map(|it| it.cast_signed()),
            ))
            .bind(list.duration.as_secs_f64())
            .bind(list.needs_sso)
            .execute(OneTrip::Alone(&self.pool))
            .await
            .map(drop)
    }

    /// Records the start of an event's redelivery request. Returns true only the first time.
    pub async fn begin_redelivery(&self, guid: &str) -> Result<bool, HandlerError> {
        sqlx::query_scalar("select devart_private.begin_redelivery($1)")
            .bind(guid)
            .fetch_one(OneTrip::Alone(&self.pool))
            .await
            .map_err(failure)
    }
}

fn failure(error: sqlx::Error) -> HandlerError {
    Refusal::from(error).into()
}
