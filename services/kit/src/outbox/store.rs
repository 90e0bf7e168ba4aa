//! The outbox worker's database calls, one method per SQL function.

use std::time::Duration;

use sqlx::postgres::types::PgInterval;
use time::OffsetDateTime;
use uuid::Uuid;

use crate::db::{OneTrip, Pool};

const NOT_ALLOWED: &str = "42501";

/// A leased row.
#[derive(Debug, sqlx::FromRow)]
pub(super) struct Row {
    pub id: i64,
    pub key: Option<String>,
    /// JSON text.
    pub payload: String,
    /// The number of failed attempts.
    pub attempt: i32,
    pub created_at: OffsetDateTime,
    pub due_at: OffsetDateTime,
    pub lease_token: Uuid,
}

/// A row and the lease under which it is held.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Lease {
    pub id: i64,
    pub token: Uuid,
}

/// A failed attempt. The row is dead-lettered if `delay` is `None`.
#[derive(Debug)]
pub(super) struct Failure {
    pub lease: Lease,
    pub error: String,
    pub delay: Option<Duration>,
}

/// A topic's queue depth.
#[derive(Debug, sqlx::FromRow)]
pub(super) struct Depth {
    pub waiting: i64,
    pub leased: i64,
    pub buried: i64,
    pub oldest_seconds: f64,
}

/// The outbox of one topic.
#[derive(Debug, Clone)]
pub(super) struct Store {
    pool: Pool,
    topic: &'static str,
}

type Result<T> = std::result::Result<T, sqlx::Error>;

impl Store {
    pub fn new(pool: Pool, topic: &'static str) -> Self {
        Self { pool, topic }
    }

    pub fn topic(&self) -> &'static str {
        self.topic
    }

    /// Leases up to `limit` due rows. If `since` is set, skips rows that were due before it. Fewer
    /// than `limit` rows means that no more are due.
    pub async fn claim(
        &self,
        limit: u32,
        lease: Duration,
        since: Option<OffsetDateTime>,
    ) -> Result<Vec<Row>> {
        sqlx::query_as(
            "select id, key, payload::text, attempt, created_at, due_at, lease_token
             from devart_private.claim_outbox($1, $2, $3, $4)",
        )
        .bind(self.topic)
        .bind(i32::try_from(limit).unwrap_or(i32::MAX))
        .bind(interval(lease))
        .bind(since)
        .fetch_all(OneTrip::Alone(&self.pool))
        .await
    }

    /// Deletes delivered rows. Returns the IDs of those whose leases were still held.
    pub async fn acknowledge(&self, leases: &[Lease]) -> Result<Vec<i64>> {
        let (ids, tokens) = columns(leases);
        sqlx::query_scalar("select devart_private.acknowledge_outbox($1, $2, $3)")
            .bind(self.topic)
            .bind(ids)
            .bind(tokens)
            .fetch_all(OneTrip::Alone(&self.pool))
            .await
    }

    /// Records failures. Returns the rows whose leases were still held, and whether each was
    /// dead-lettered.
    pub async fn fail(&self, failures: &[Failure], max_attempts: u32) -> Result<Vec<(i64, bool)>> {
        let (ids, tokens) = columns(failures.iter().map(|failure| &failure.lease));
        let (errors, delays) = errors_and_delays(failures);
        sqlx::query_as("select id, buried from devart_private.fail_outbox($1, $2, $3, $4, $5, $6)")
            .bind(self.topic)
            .bind(ids)
            .bind(tokens)
            .bind(errors)
            .bind(delays)
            .bind(i32::try_from(max_attempts).unwrap_or(i32::MAX))
            .fetch_all(OneTrip::Alone(&self.pool))
            .await
    }

    /// Extends leases. Returns the IDs of the rows whose leases were still held.
    pub async fn extend(&self, leases: &[Lease], lease: Duration) -> Result<Vec<i64>> {
        let (ids, tokens) = columns(leases);
        sqlx::query_scalar("select devart_private.extend_outbox($1, $2, $3, $4)")
            .bind(self.topic)
            .bind(ids)
            .bind(tokens)
            .bind(interval(lease))
            .fetch_all(OneTrip::Alone(&self.pool))
            .await
    }

    /// Releases leases without counting an attempt.
    pub async fn give_back(&self, leases: &[Lease]) -> Result<()> {
        let (ids, tokens) = columns(leases);
        sqlx::query("select devart_private.return_outbox($1, $2, $3)")
            .bind(self.topic)
            .bind(ids)
            .bind(tokens)
            .execute(OneTrip::Alone(&self.pool))
            .await
            .map(drop)
    }

    /// As [`Self::give_back`], for rows that become due after their delays.
    pub async fn defer(&self, deferrals: &[Failure]) -> Result<()> {
        let (ids, tokens) = columns(deferrals.iter().map(|it| &it.lease));
        let (reasons, delays) = errors_and_delays(deferrals);
        sqlx::query("select devart_private.return_outbox($1, $2, $3, $4, $5)")
            .bind(self.topic)
            .bind(ids)
            .bind(tokens)
            .bind(reasons)
            .bind(delays)
            .execute(OneTrip::Alone(&self.pool))
            .await
            .map(drop)
    }

    pub async fn depth(&self) -> Result<Depth> {
        sqlx::query_as("select * from devart_private.outbox_depth($1)")
            .bind(self.topic)
            .fetch_one(OneTrip::Alone(&self.pool))
            .await
    }
}

/// Whether the error is a permission error, which retrying cannot fix.
pub(super) fn is_refusal(error: &sqlx::Error) -> bool {
    matches!(error, sqlx::Error::Database(error) if error.code().as_deref() == Some(NOT_ALLOWED))
}

fn columns<'a>(leases: impl IntoIterator<Item = &'a Lease>) -> (Vec<i64>, Vec<Uuid>) {
    leases
        .into_iter()
        .map(|lease| (lease.id, lease.token))
        .unzip()
}

fn errors_and_delays(failures: &[Failure]) -> (Vec<&str>, Vec<Option<f64>>) {
    failures
        .iter()
        .map(|it| (it.error.as_str(), it.delay.map(|it| it.as_secs_f64())))
        .unzip()
}

fn interval(duration: Duration) -> PgInterval {
    PgInterval {
        months: 0,
        days: 0,
        microseconds: i64::try_from(duration.as_micros()).unwrap_or(i64::MAX),
    }
}
