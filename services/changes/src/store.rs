//! The database calls for turns, proposals and the git proxy.

use std::time::Duration;

use devart_kit::db::{OneTrip, Pool};
use serde::de::DeserializeOwned;
use sqlx::postgres::{PgArguments, PgRow};
use sqlx::types::Json;
use sqlx::{Postgres, Row, query};

use crate::base_branch::{BaseBranch, InvalidFile};
use crate::conflicts::Merge;
use crate::proposal::Proposal;
use crate::proposal::diff::DiffFile;
use crate::refusal::Refusal;

/// The SQLSTATE of a stop or pause.
const STOPPED: &str = "55000";
const LONGEST_DELAY: Duration = Duration::from_secs(10);

pub type Query = sqlx::query::Query<'static, Postgres, PgArguments>;

/// Calls the functions of the database that both bridges have.
#[derive(Debug, Clone)]
pub struct Store {
    pub pool: Pool,
}

/// The facts with which a turn starts.
pub struct TurnStart<'a> {
    pub repository_id: Option<i64>,
    /// The current name, which differs from the message's after a rename or transfer.
    pub repository_name: Option<&'a str>,
    /// The head of the conversation's branch, if it exists.
    pub head: Option<String>,
    pub base: BaseBranch,
    pub merge: Option<Merge>,
    pub pull_title: Option<&'a str>,
    /// The pull request's base and its head, if that is another branch than `base`.
    pub pull_base: Option<(&'a str, String)>,
}

impl Store {
    pub async fn git_source<T: DeserializeOwned + Send + Unpin + 'static>(
        &self,
        ticket: &str,
    ) -> sqlx::Result<Option<T>> {
        let source: Option<Json<T>> = sqlx::query_scalar("select devart_private.git_source($1)")
            .bind(ticket)
            .fetch_one(OneTrip::Alone(&self.pool))
            .await?;
        Ok(source.map(|it| it.0))
    }

    pub async fn set_turn_commit(&self, task: &str, start: &TurnStart<'_>) -> Result<(), Refusal> {
        const SQL: &str = "select devart_private.set_turn_commit(
            $1::uuid, $2, $3, $4, null, false, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14)";
        let (head, base, merge) = (start.head.as_deref(), &start.base, start.merge.as_ref());
        let call = || {
            query(SQL)
                .bind(task)
                .bind(head.unwrap_or(&base.commit))
                .bind(&base.name)
                .bind(head.is_some())
                .bind(&base.commit)
                .bind(base.environment.iter().flatten().next().map(Json))
                .bind(Json(&base.submodules))
                .bind(merge.and_then(|it| it.as_deref().ok()))
                .bind(merge.and_then(|it| it.as_ref().err().copied()))
                .bind(start.pull_title)
                .bind(start.repository_id)
                .bind(start.repository_name)
                .bind(start.pull_base.as_ref().map(|it| it.0))
                .bind(start.pull_base.as_ref().map(|it| &it.1))
        };
        self.call(&call).await.map(drop)
    }

    pub async fn refuse_checkout(
        &self,
        task: &str,
        problem: &str,
        is_closed: bool,
    ) -> Result<(), Refusal> {
        let call = || {
            query("select devart_private.set_turn_commit($1::uuid, null, null, false, $2, $3)")
                .bind(task)
                .bind(problem)
                .bind(is_closed)
        };
        self.call(&call).await.map(drop)
    }

    pub async fn refuse_file(&self, task: &str, file: &InvalidFile) -> Result<(), Refusal> {
        const SQL: &str = "select devart_private.set_turn_commit(
            $1::uuid, null, null, false, $2, false, cause => $3 #>> '{}', line => $4)";
        let call = || {
            query(SQL)
                .bind(task)
                .bind(&file.words)
                .bind(Json(file.cause))
                .bind(file.line)
        };
        self.call(&call).await.map(drop)
    }

    /// `None` if there is nothing to do.
    pub async fn proposal(&self, id: &str) -> Result<Option<Proposal>, Refusal> {
        let call = || {
            query("select proposal, blobs from devart_private.proposal_for_bridge($1::uuid)")
                .bind(id)
        };
        let Some(row) = self.call(&call).await? else {
            return Ok(None);
        };
        let Json::<Proposal>(mut proposal) = row.try_get(0)?;
        proposal.blobs = row.try_get::<Option<_>, _>(1)?.unwrap_or_default();
        Ok(Some(proposal))
    }

    pub async fn store_proposal_diff(
        &self,
        id: &str,
        files: &[DiffFile],
        dropped_paths: &[String],
        lacks_signature: bool,
    ) -> Result<(), Refusal> {
        let call = || {
            query("select devart_private.store_proposal_diff($1::uuid, $2, $3, $4)")
                .bind(id)
                .bind(Json(files))
                .bind(dropped_paths)
                .bind(lacks_signature)
        };
        self.call(&call).await.map(drop)
    }

    /// Returns why the proposal must not go to this repository.
    pub async fn confirm_repository(
        &self,
        id: &str,
        repository_id: i64,
        name: &str,
    ) -> Result<Option<String>, Refusal> {
        let call = || {
            query("select devart_private.confirm_repository($1::uuid, $2, $3)")
                .bind(id)
                .bind(repository_id)
                .bind(name)
        };
        let row = self.call(&call).await?;
        Ok(row.ok_or(sqlx::Error::RowNotFound)?.try_get(0)?)
    }

    /// Stores the pull request from a branch of the proposal's repository, and its state.
    pub async fn record_pull(
        &self,
        id: &str,
        branch: &str,
        (number, url): (i32, &str),
        state: &str,
    ) -> Result<(), Refusal> {
        let call = || {
            query("select devart_private.record_pull($1::uuid, $2, $3, $4, $5)")
                .bind(id)
                .bind(branch)
                .bind(number)
                .bind(url)
                .bind(state)
        };
        self.call(&call).await.map(drop)
    }

    /// Returns the first commit that was stored, or `None` if the branch must not move.
    pub async fn keep_commit(&self, id: &str, commit: &str) -> Result<Option<String>, Refusal> {
        let row = self.call(&|| keep_commit(id, commit)).await?;
        Ok(row.ok_or(sqlx::Error::RowNotFound)?.try_get(0)?)
    }

    /// Whether the branch may move to the commit now. Fails during a stop, instead of waiting.
    pub async fn may_push(&self, id: &str, commit: &str) -> Result<bool, Refusal> {
        let row = keep_commit(id, commit)
            .fetch_one(OneTrip::Alone(&self.pool))
            .await?;
        Ok(row.try_get::<Option<&str>, _>(0)? == Some(commit))
    }

    pub async fn finish_proposal(
        &self,
        id: &str,
        commit: &str,
        number: Option<i32>,
        url: Option<&str>,
    ) -> Result<(), Refusal> {
        let call = || {
            query("select devart_private.finish_proposal($1::uuid, $2, $3, $4)")
                .bind(id)
                .bind(commit)
                .bind(number)
                .bind(url)
        };
        self.call(&call).await.map(drop)
    }

    pub async fn abandon_proposal(
        &self,
        id: &str,
        outcome: &str,
        problem: &str,
        is_pushed: Option<bool>,
    ) -> Result<(), Refusal> {
        let call = || {
            query("select devart_private.abandon_proposal($1::uuid, $2, $3, $4)")
                .bind(id)
                .bind(outcome)
                .bind(problem)
                .bind(is_pushed)
        };
        self.call(&call).await.map(drop)
    }

    /// `outcome` is done, enqueued, refused or failed. `pull` has a number and a URL.
    pub async fn finish_pull_action(
        &self,
        id: &str,
        outcome: &str,
        problem: Option<&str>,
        pull: Option<(i32, &str)>,
    ) -> Result<(), Refusal> {
        let (number, url) = pull.unzip();
        query("select devart_private.finish_pull_action($1::uuid, $2, $3, $4, $5)")
            .bind(id)
            .bind(outcome)
            .bind(problem)
            .bind(number)
            .bind(url)
            .execute(OneTrip::Alone(&self.pool))
            .await?;
        Ok(())
    }

    /// Waits for the end of a stop or pause, which could outlast the message's attempts.
    pub async fn call(&self, query: &(dyn Fn() -> Query + Sync)) -> Result<Option<PgRow>, Refusal> {
        let mut delay = Duration::from_millis(100);
        loop {
            match query().fetch_optional(OneTrip::Alone(&self.pool)).await {
                Err(sqlx::Error::Database(it)) if it.code().as_deref() == Some(STOPPED) => {}
                outcome => return Ok(outcome?),
            }
            tokio::time::sleep(delay).await;
            delay = LONGEST_DELAY.min(delay * 2);
        }
    }
}

fn keep_commit(id: &str, commit: &str) -> Query {
    query("select devart_private.keep_proposal_commit($1::uuid, $2)")
        .bind(id)
        .bind(commit)
}
