//! Sends the routine requests of many agents to the database in one statement.
//!
//! Unlike model calls, they are not latency-sensitive, so a batch collects items for a fixed time.
//! A request to an idle API does not wait.

use std::time::Duration;

use devart_kit::db::Pool;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;

use crate::error::{ApiError, ApiResult};

/// The maximum batch size. Each item may use a subtransaction, and Postgres tracks only 64 of them
/// cheaply.
const LARGEST_BATCH: usize = 60;

/// The limit on concurrent batches, which leaves most connections to other requests.
const BATCHES_AT_ONCE: usize = 3;

/// The pause after a batch that was not full.
const PAUSE: Duration = Duration::from_millis(100);

/// The shorter pause after a batch of one item, when few others are likely to arrive.
const QUIET_PAUSE: Duration = Duration::from_millis(10);

type Queued<Item, Answer> = (Item, oneshot::Sender<ApiResult<Answer>>);

/// The queue of one statement.
pub struct Batches<Item, Answer>(mpsc::UnboundedSender<Queued<Item, Answer>>);

impl<Item: Send + 'static, Answer: Send + 'static> Batches<Item, Answer> {
    /// `run` returns one answer for each item, in the same order.
    pub fn start<F>(pool: Pool, run: fn(Pool, Vec<Item>) -> F) -> Self
    where
        F: Future<Output = sqlx::Result<Vec<Answer>>> + Send + 'static,
    {
        let (queue, mut queued) = mpsc::unbounded_channel::<Queued<Item, Answer>>();
        tokio::spawn(async move {
            let (mut batch, mut under_way) = (Vec::new(), JoinSet::new());
            while queued.recv_many(&mut batch, LARGEST_BATCH).await > 0 {
                let size = batch.len();
                // Dropping the items of disconnected clients keeps the queue bounded.
                batch.retain(|(_, sender)| !sender.is_closed());
                if batch.is_empty() {
                    continue;
                }
                let (items, senders): (Vec<_>, Vec<_>) = batch.drain(..).unzip();
                let running = run(pool.clone(), items);
                under_way.spawn(async move { answer(senders, running.await) });
                if under_way.len() == BATCHES_AT_ONCE {
                    under_way.join_next().await;
                }
                match size {
                    1 => tokio::time::sleep(QUIET_PAUSE).await,
                    LARGEST_BATCH => {}
                    _ => tokio::time::sleep(PAUSE).await,
                }
            }
        });
        Self(queue)
    }

    /// Runs the item with the next batch.
    ///
    /// # Errors
    /// The error of the batch's statement.
    pub async fn run(&self, item: Item) -> ApiResult<Answer> {
        let (sender, answer) = oneshot::channel();
        let _ = self.0.send((item, sender));
        answer.await.map_err(|_| ApiError::internal())?
    }
}

fn answer<T>(senders: Vec<oneshot::Sender<ApiResult<T>>>, answers: sqlx::Result<Vec<T>>) {
    match answers.map_err(ApiError::from) {
        Ok(answers) => {
            for (sender, answer) in senders.into_iter().zip(answers) {
                let _ = sender.send(Ok(answer));
            }
        }
        Err(error) => {
            for sender in senders {
                let _ = sender.send(Err(error.clone()));
            }
        }
    }
}
