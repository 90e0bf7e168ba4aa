//! The outbox handler for embeddings. A message only signals that there is work, and the handler
//! then claims the texts from the database.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use devart_kit::outbox::{Delivery, HandlerError, OutboxHandler};
use serde::Deserialize;
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;

use crate::batch::{Batch, Claimed};
use crate::embedder::Embedder;
use crate::store::Store;

/// The number of concurrent batches, for passages and for queries. With the in-process model, more
/// would only compete for CPUs.
const BATCHES_AT_ONCE: usize = 2;

/// Deferred texts are announced again at most this long after their pause (return_embeddings). If
/// not, they were deleted or embedded by another bridge, and the error is stale.
const LONGEST_WAIT: Duration = Duration::from_secs(660);

/// Embeds the texts that are queued in the database.
pub struct Embeddings {
    embedder: Arc<Embedder>,
    store: Store,
    /// Queries have their own limit and never queue behind passages, because a user is waiting.
    queries: Semaphore,
    passages: Semaphore,
    /// The last error, and when it expires.
    trouble: Mutex<Option<(String, Instant)>>,
    /// Cancelled when the process is asked to stop.
    shutdown: CancellationToken,
}

/// A signal that texts are waiting.
#[derive(Debug, Deserialize)]
pub struct Work {
    /// True for search queries, false for passages.
    queries: bool,
}

impl Embeddings {
    pub fn new(embedder: Arc<Embedder>, store: Store, shutdown: CancellationToken) -> Self {
        Self {
            embedder,
            store,
            queries: Semaphore::new(BATCHES_AT_ONCE),
            passages: Semaphore::new(BATCHES_AT_ONCE),
            trouble: Mutex::default(),
            shutdown,
        }
    }

    /// Embeds batches until none is left or the rest must wait. Claims no new batch after shutdown
    /// begins, because an interrupted batch would be paid for twice.
    async fn work(&self, queries: bool) -> Result<(), sqlx::Error> {
        let most = self.embedder.batch_size();
        while !self.shutdown.is_cancelled()
            && let Some(claimed) = self.store.claim(queries, most).await?
        {
            match claimed {
                Claimed::Batch(batch) => {
                    if !self.embed(batch).await? {
                        break;
                    }
                    *self.lock_trouble() = None;
                }
                Claimed::Refused { refused } => {
                    let reason = format!("embedding is waiting for budget: {refused}");
                    self.note(reason, Duration::ZERO);
                    break;
                }
            }
        }
        Ok(())
    }

    /// Embeds and stores one batch. Returns false if the remaining texts must wait.
    async fn embed(&self, mut batch: Batch) -> Result<bool, sqlx::Error> {
        let inputs = std::mem::take(&mut batch.inputs);
        let mut outcome = self.embedder.embed(&batch, inputs).await;
        let count = outcome.embedded.len() as u64;
        self.store.store(&batch, &mut outcome).await?;
        metrics::counter!("devart_openai_texts_total").increment(count);
        for (digest, reason) in &outcome.refused {
            tracing::warn!(digest, "a text cannot be embedded: {reason}");
            self.store.refuse(&batch.model, digest, reason).await?;
        }
        let Some(put_off) = outcome.put_off else {
            return Ok(count > 0 || !outcome.refused.is_empty());
        };
        self.store.put_off(&batch.model, &put_off).await?;
        let Some(pause) = put_off.pause else {
            return Ok(true);
        };
        tracing::warn!("embedding is deferred: {}", put_off.reason);
        self.note(put_off.reason, pause);
        Ok(false)
    }

    fn note(&self, reason: String, pause: Duration) {
        *self.lock_trouble() = Some((reason, Instant::now() + pause + LONGEST_WAIT));
    }

    fn lock_trouble(&self) -> MutexGuard<'_, Option<(String, Instant)>> {
        self.trouble.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl OutboxHandler for Embeddings {
    const TOPIC: &'static str = "openai.embedding";
    type Message = Work;

    async fn handle(&self, delivery: Delivery<Work>) -> Result<(), HandlerError> {
        let queries = delivery.message.queries;
        let _place = if queries {
            self.queries.acquire().await.ok()
        } else {
            // The running handlers continue until the queue is empty, and the database announces
            // any texts that they just miss.
            match self.passages.try_acquire() {
                Ok(place) => Some(place),
                Err(_) => return Ok(()),
            }
        };
        self.work(queries).await.map_err(HandlerError::retry)
    }

    async fn trouble(&self) -> Option<String> {
        let trouble = self.lock_trouble().clone();
        trouble.and_then(|(reason, until)| (Instant::now() < until).then_some(reason))
    }
}
