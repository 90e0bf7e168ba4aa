//! Polls tasks for all waiting requests of this process, with one query per round. A reader is
//! polled again only after it has sent its last update, so a stalled client costs nothing.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use devart_kit::db::Pool;
use tokio::sync::{Notify, oneshot};
use uuid::Uuid;

use crate::data::news::{self, News, Position};

const ROUND: Duration = Duration::from_millis(20);
/// The longest polling interval. A reader's interval grows while its task does not change.
const SLOWEST: Duration = Duration::from_millis(250);
/// Bounds the size of one response.
const READERS_PER_QUERY: usize = 250;

#[derive(Default)]
pub struct TaskWatch {
    readers: Mutex<Vec<Reader>>,
    joined: Notify,
}

struct Reader {
    position: Position,
    since: Instant,
    due: Instant,
    reply: oneshot::Sender<News>,
}

impl TaskWatch {
    /// Waits for the next update, even across a database outage. The caller must have checked
    /// access.
    pub async fn next(&self, position: Position) -> Option<News> {
        let (reply, news) = oneshot::channel();
        let since = Instant::now();
        self.readers().push(Reader {
            position,
            since,
            due: since,
            reply,
        });
        self.joined.notify_one();
        news.await.ok()
    }

    /// Waits until the task has ended. None if it is deleted.
    pub async fn ended(&self, task_id: Uuid) -> Option<()> {
        let mut position = Position {
            task_id,
            ..Position::default()
        };
        loop {
            let news = self.next(position.clone()).await?;
            if news.output().ok()??.status.has_ended() {
                return Some(());
            }
            position.state = news.state?;
        }
    }

    /// Polls while there are readers. Never returns.
    pub async fn serve(&self, pool: &Pool) {
        loop {
            if self.readers().is_empty() {
                self.joined.notified().await;
            }
            let began = Instant::now();
            let mut due: Vec<_> = self
                .readers()
                .extract_if(.., |it| it.due <= began)
                .collect();
            due.retain(|reader| !reader.reply.is_closed());
            while !due.is_empty() {
                let batch = due.split_off(due.len().saturating_sub(READERS_PER_QUERY));
                self.poll(pool, batch).await;
            }
            // Under load, rounds become larger instead of using a whole core.
            tokio::time::sleep(began.elapsed().clamp(ROUND, SLOWEST)).await;
        }
    }

    async fn poll(&self, pool: &Pool, batch: Vec<Reader>) {
        let positions: Vec<_> = batch.iter().map(|reader| &reader.position).collect();
        let found = news::poll(pool, &positions).await;
        if let Err(error) = &found {
            tracing::warn!(%error, "cannot read task streams: {error}");
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        let mut batch: Vec<_> = batch.into_iter().map(Some).collect();
        for news in found.unwrap_or_default() {
            if let Some(reader) = batch[news.place as usize - 1].take() {
                let _ = reader.reply.send(news);
            }
        }
        let now = Instant::now();
        let quiet = batch.into_iter().flatten().map(|reader| Reader {
            due: now + ((now - reader.since) / 50).min(SLOWEST),
            ..reader
        });
        self.readers().extend(quiet);
    }

    fn readers(&self) -> MutexGuard<'_, Vec<Reader>> {
        self.readers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
