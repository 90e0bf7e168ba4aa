//! The database's side of what the bridge learns, one function per call.

use std::collections::HashMap;

use devart_kit::db::{OneTrip, Pool};
use devart_kit::outbox::HandlerError;
use serde_json::Value;

use crate::files::Changes;
use crate::pull::Place;

/// The door to what the database knows of GitHub.
#[derive(Debug, Clone)]
pub struct Store {
    pool: Pool,
}

impl Store {
    pub fn new(pool: Pool) -> Self {
        Self { pool }
    }

    /// Keeps what a commit of a pull request changes, or why nobody can know.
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

    /// Tells what somebody who asks for a review may do, in GitHub's word, or why nobody can know.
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

    /// Has those events asked for again, by the number of an attempt to tell of each, that never
    /// arrived, and never were asked for. Gives which.
    pub async fn missed(&self, failed: &HashMap<String, u64>) -> Result<Vec<String>, sqlx::Error> {
        let missed: Option<Vec<String>> =
            sqlx::query_scalar("select devart_private.github_missed($1)")
                .bind(serde_json::json!(failed))
                .fetch_one(OneTrip::Alone(&self.pool))
                .await?;
        Ok(missed.unwrap_or_default())
    }

    /// Whether nobody has begun to ask for this event, which is asked for once.
    pub async fn begins_to_ask(&self, guid: &str) -> Result<bool, HandlerError> {
        sqlx::query_scalar("select devart_private.begin_redelivery($1)")
            .bind(guid)
            .fetch_one(OneTrip::Alone(&self.pool))
            .await
            .map_err(failure)
    }
}

/// What the database finds wrong with a value, it finds wrong with it the next time, too.
fn failure(error: sqlx::Error) -> HandlerError {
    let code = error.as_database_error().and_then(|error| error.code());
    match code.is_some_and(|code| code.starts_with("22")) {
        true => HandlerError::Permanent(error.to_string()),
        false => HandlerError::retry(error),
    }
}
