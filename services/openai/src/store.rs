//! The database's side, one function per call (sql/idempotent/knowledge/embeddings.sql). It decides what
//! is embedded when, and holds the money.

use std::time::Duration;

use devart_kit::db::{OneTrip, Pool, is_connection_error};
use uuid::Uuid;

use crate::batch::{Batch, Claimed, Outcome, PutOff};

/// How long a batch may take before another bridge gets it.
const LEASE: &str = "5 minutes";

/// The same for what somebody searches for and waits for.
const LEASE_OF_QUERIES: &str = "15 seconds";

/// How long to leave a database alone that does not take vectors.
const BETWEEN_ATTEMPTS: Duration = Duration::from_secs(1);

/// What passes by itself, as SQLSTATE: conflicts, time that ran out, and a server that only reads.
const PASSING: [&str; 5] = ["40001", "40P01", "55P03", "57014", "25006"];

/// The door to what the database wants embedded.
#[derive(Debug, Clone)]
pub struct Store {
    pool: Pool,
}

/// What this bridge can do.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Offer {
    pub model: String,
    /// All that it can do; none for any.
    pub models: Option<Vec<String>>,
    pub free_models: Vec<String>,
    pub service: String,
    pub usd_per_million_tokens: Option<String>,
    /// The models whose stored vectors it may replace; none for any.
    pub replaces: Option<Vec<String>>,
}

type Result<T> = std::result::Result<T, sqlx::Error>;

impl Store {
    pub fn new(pool: Pool) -> Self {
        Self { pool }
    }

    /// Says what embeds from now on.
    pub async fn use_embedder(&self, offer: &Offer) -> Result<()> {
        sqlx::query("select devart_private.use_embedder($1, $2, $3, $4, $5::numeric / 1000000, $6)")
            .bind(&offer.model)
            .bind(&offer.models)
            .bind(&offer.free_models)
            .bind(&offer.service)
            .bind(&offer.usd_per_million_tokens)
            .bind(&offer.replaces)
            .execute(OneTrip::Alone(&self.pool))
            .await
            .map(drop)
    }

    /// Takes texts to embed, those of searches or those of passages; none when there are none.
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

    /// Stores the vectors of a batch, which it takes, and says what all of it cost.
    ///
    /// Tries again for as long as the database is away: what is thrown away here would be paid again.
    /// So it goes on when this future is dropped, as it is once the message that brought the work
    /// belongs to another bridge.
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

    /// Says that a text can never be embedded.
    pub async fn refuse(&self, model: &str, digest: &str, reason: &str) -> Result<()> {
        sqlx::query("select devart_private.return_embeddings($1, $2, $3, true)")
            .bind(model)
            .bind(bytes(&[digest.to_owned()]))
            .bind(reason)
            .execute(OneTrip::Alone(&self.pool))
            .await
            .map(drop)
    }

    /// Gives texts back for later.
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

/// What became of a batch, as the database takes it.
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

    /// Stored twice, they are paid once.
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

/// Whether the database may take it later.
fn is_passing(error: &sqlx::Error) -> bool {
    let code = error.as_database_error().and_then(|error| error.code());
    let is_busy = |code: &str| code.starts_with("53") || PASSING.contains(&code);
    is_connection_error(error)
        || matches!(error, sqlx::Error::PoolTimedOut)
        || code.is_some_and(|code| is_busy(&code))
}

/// Digests come from the database, so each is one.
fn bytes(digests: &[String]) -> Vec<Vec<u8>> {
    let digests = digests.iter();
    digests.filter_map(|it| hex::decode(it).ok()).collect()
}
