//! The database calls for turns and the git proxy that only GitHub has.

use serde::Deserialize;
use serde_json::Value;
use sqlx::query;

use super::Store;
use crate::refusal::Refusal;
use crate::repository::Repository;

#[derive(Deserialize)]
#[serde(untagged)]
pub enum GitSource {
    WithToken {
        repository: Repository,
    },
    /// A submodule of `parent`.
    Public {
        public_repository: Repository,
        parent: Option<Repository>,
    },
}

impl GitSource {
    pub fn repository(&self) -> &Repository {
        match self {
            Self::WithToken { repository } => repository,
            Self::Public {
                public_repository, ..
            } => public_repository,
        }
    }
}

impl Store {
    /// Stores an installation's permissions and events, for `devart doctor`.
    pub async fn record_grants(&self, installation: &Value) -> Result<(), Refusal> {
        let call = || query("select devart_private.record_github_grants($1)").bind(installation);
        self.call(&call).await.map(drop)
    }

    /// Starts a turn with a message, or records why none starts.
    pub async fn start_turn(
        &self,
        event: &Value,
        title: Option<&str>,
        message: Result<&str, &str>,
    ) -> Result<(), Refusal> {
        let call = || {
            query("select devart_private.start_issue_turn($1, $2, $3, $4)")
                .bind(event)
                .bind(title)
                .bind(message.ok())
                .bind(message.err())
        };
        self.call(&call).await.map(drop)
    }
}
