//! The bridge's database calls, one method per SQL function
//! (sql/idempotent/knowledge/embeddings.sql). The database schedules the work and holds the budget.

use std::time::Duration;

use devart_kit::db::{OneTrip, Pool, is_connection_error};
use uuid::Uuid;

use crate::batch::{Batch, Claimed, Outcome, PutOff};

/// How long a batch may take before another bridge gets it.
const LEASE: &str = "5 minutes";

/// The shorter lease for search queries, where a user is waiting.
const LEASE_OF_QUERIES: &str = "15 seconds";

/// The retry interval when storing vectors fails.
const BETWEEN_ATTEMPTS: Duration = Duration::from_secs(1);

/// Transient SQLSTATEs: conflicts, timeouts and a read-only server.
const PASSING: [&str; 5] = ["40001", "40P01", "55P03", "57014", "25006"];

/// Calls the embedding functions of the database.
#[derive(Debug, Clone)]
pub struct Store {
    pool: Pool,
}

/// The models that this bridge supports.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Offer {
    pub model: String,
    /// All supported models, or `None` for any.
    pub models: Option<Vec<String>>,
    pub free_models: Vec<String>,
    pub service: String,
    pub usd_per_million_tokens: Option<String>,
    /// The models whose stored vectors it may replace, or `None` for any.
    pub replaces: Option<Vec<String>>,
}

type Result<T> = std::result::Result<T, sqlx::Error>;

impl Store {
    pub fn new(pool: Pool) -> Self {
        Self { pool }
    }

    /// Registers the offered model as the current one. Returns the model that is used.
    pub async fn use_embedder(&self, offer: &Offer) -> Result<String> {
        let sql = "select devart_private.use_embedder($1, $2, $3, $4, $5::numeric / 1000000, $6)";
        sqlx::query_scalar(sql)
            .bind(&offer.model)
            .bind(&offer.models)
            .bind(&offer.free_models)
            .bind(&offer.service)
            .bind(&offer.usd_per_million_tokens)
            .bind(&offer.replaces)
            .fetch_one(OneTrip::Alone(&self.pool))
            .await
    }

    /// Claims a batch of queries or passages. Returns `None` if none are waiting.
    pub async fn claim(&self, queries: bool, most: u16) -> Result<Option<Claimed>> {
        let claimed: Option<String> = sqlx::query_scalar(
            "select devart_private.claim_embeddings($1, $2, $3::interval)::text",
        )
        .bind(queries)
        .bind(i32::from(most))
        .bind(if queries { LEASE_OF_QUERIES } else { LEASE })
        .fetch_one(OneTrip::Alone(&self.pool))
        .await?;
        let read = |text: String| serde_json::from_str(&text);
        let claimed = claimed.map(read).transpose();
        claimed.map_err(|error| sqlx::Error::Decode(Box::new(error)))
    }

    /// Stores a batch's vectors, which it takes from `outcome`, and settles its cost.
    ///
    /// Retries while the database is unavailable, because discarded vectors would be paid for
    /// again. For the same reason it continues if this future is dropped, as happens when the
    /// outbox message's lease passes to another bridge.
    pub async fn store(&self, batch: &Batch, outcome: &mut Outcome) -> Result<()> {
        let embedded = std::mem::take(&mut outcome.embedded);
        let (digests, vectors): (Vec<String>, Vec<Vec<f32>>) = embedded.into_iter().unzip();
        let made = Made {
            model: batch.model.clone(),
            digests: bytes(&digests),
            vectors: vectors.concat(),
            hold_id: batch.hold_id,
            tokens: outcome.tokens.known(),
            is_replay: outcome.is_replay,
        };
        let storing = tokio::spawn(made.store(self.pool.clone()));
        let panicked = |panic: tokio::task::JoinError| sqlx::Error::Protocol(panic.to_string());
        storing.await.map_err(panicked)?
    }

    /// Marks a text as permanently failed.
    pub async fn refuse(&self, model: &str, digest: &str, reason: &str) -> Result<()> {
        sqlx::query("select devart_private.return_embeddings($1, $2, $3, true)")
            .bind(model)
            .bind(bytes(&[digest.to_owned()]))
            .bind(reason)
            .execute(OneTrip::Alone(&self.pool))
            .await
            .map(drop)
    }

    /// Requeues texts for a later attempt.
    pub async fn put_off(&self, model: &str, put_off: &PutOff) -> Result<()> {
        sqlx::query("select devart_private.return_embeddings($1, $2, $3, false, $4, $5, $6)")
            .bind(model)
            .bind(bytes(&put_off.digests))
            .bind(&put_off.reason)
            .bind(put_off.pause.map(|pause| pause.as_secs_f64()))
            .bind(put_off.is_busy)
            .bind(put_off.is_open)
            .execute(OneTrip::Alone(&self.pool))
            .await
            .map(drop)
    }
}

/// The arguments of `store_embeddings`.
struct Made {
    model: String,
    digests: Vec<Vec<u8>>,
    vectors: Vec<f32>,
    hold_id: Option<Uuid>,
    tokens: Option<i64>,
    is_replay: bool,
}

impl Made {
    async fn store(self, pool: Pool) -> Result<()> {
        loop {
            let stored = self.store_once(&pool).await;
            let Some(error) = stored.as_ref().err().filter(|error| is_passing(error)) else {
                return stored;
            };
            tracing::warn!(%error, "cannot store the vectors yet: {error}");
            tokio::time::sleep(BETWEEN_ATTEMPTS).await;
        }
    }

    /// Idempotent: storing a batch twice charges it once.
    async fn store_once(&self, pool: &Pool) -> Result<()> {
        sqlx::query("select devart_private.store_embeddings($1, $2, $3, $4, $5, $6)")
            .bind(&self.model)
            .bind(&self.digests)
            .bind(&self.vectors)
            .bind(self.hold_id)
            .bind(self.tokens)
            .bind(self.is_replay)
            .execute(OneTrip::Alone(pool))
            .await
            .map(drop)
    }
}

/// Whether a retry may succeed.
fn is_passing(error: &sqlx::Error) -> bool {
    let code = error.as_database_error().and_then(|error| error.code());
    let is_busy = |code: &str| code.starts_with("53") || PASSING.contains(&code);
    is_connection_error(error)
        || matches!(error, sqlx::Error::PoolTimedOut)
        || code.is_some_and(|code| is_busy(&code))
}

/// Decodes hex digests. They come from the database, so all are valid.
fn bytes(digests: &[String]) -> Vec<Vec<u8>> {
    let digests = digests.iter();
    digests.filter_map(|it| hex::decode(it).ok()).collect()
}
