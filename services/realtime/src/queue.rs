//! The send queue of one client. It is bounded by bytes and age, not by count, because a burst of
//! small changes does not indicate a slow client.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use axum::extract::ws::Utf8Bytes;
use tokio::sync::Notify;

/// The bytes queued for all clients. A shared message counts once.
static ALL: AtomicUsize = AtomicUsize::new(0);
const MOST_BYTES_OF_ALL: usize = 512 * 1024 * 1024;
/// The bytes that each client may queue even when the total is over its limit.
const LEAST_SHARE: usize = 256 * 1024;

/// How many messages are taken at once.
const BATCH: usize = 256;

/// The limits on how far a client may fall behind.
#[derive(Debug, Clone, Copy)]
pub struct Bounds {
    pub bytes: usize,
    pub age: Duration,
}

/// A message, shared by all its recipients.
#[derive(Debug, Clone)]
pub struct Frame(Arc<Weighed>);

#[derive(Debug)]
struct Weighed(Utf8Bytes);

impl Drop for Weighed {
    fn drop(&mut self) {
        ALL.fetch_sub(self.0.len(), Relaxed);
    }
}

impl Frame {
    pub fn new(text: String) -> Self {
        ALL.fetch_add(text.len(), Relaxed);
        Self(Arc::new(Weighed(text.into())))
    }

    /// The serialized message.
    pub fn text(&self) -> Utf8Bytes {
        self.0.0.clone()
    }

    fn len(&self) -> usize {
        self.0.0.len()
    }
}

/// The client has fallen too far behind.
#[derive(Debug, PartialEq, Eq)]
pub struct Overrun;

/// The messages waiting to be sent to a client.
#[derive(Debug)]
pub struct Queue {
    waiting: Mutex<Waiting>,
    is_new: Notify,
    bounds: Bounds,
}

#[derive(Debug, Default)]
struct Waiting {
    items: VecDeque<Item>,
    bytes: usize,
}

#[derive(Debug)]
struct Item {
    frame: Frame,
    since: Instant,
    is_change: bool,
}

impl Queue {
    pub fn new(bounds: Bounds) -> Self {
        Self {
            waiting: Mutex::default(),
            is_new: Notify::new(),
            bounds,
        }
    }

    /// Adds a message that is never dropped, such as a reply or a notice of missed changes.
    pub fn push(&self, text: String) {
        self.add(&mut self.lock(), Frame::new(text), false);
    }

    /// Adds a change.
    ///
    /// # Errors
    /// [`Overrun`] when the client is too far behind. All queued changes are then dropped, and the
    /// caller must notify the client.
    pub fn push_change(&self, frame: Frame) -> Result<(), Overrun> {
        let mut waiting = self.lock();
        let eldest = waiting.items.front().map(|item| item.since.elapsed());
        let is_over = waiting.bytes + frame.len() > self.bounds.bytes
            || eldest.is_some_and(|age| age > self.bounds.age)
            || (ALL.load(Relaxed) > MOST_BYTES_OF_ALL && waiting.bytes > LEAST_SHARE);
        // An empty queue always accepts a message, however large.
        if is_over && !waiting.items.is_empty() {
            waiting.items.retain(|item| !item.is_change);
            waiting.bytes = waiting.items.iter().map(|item| item.frame.len()).sum();
            return Err(Overrun);
        }
        self.add(&mut waiting, frame, true);
        Ok(())
    }

    fn add(&self, waiting: &mut Waiting, frame: Frame, is_change: bool) {
        waiting.bytes += frame.len();
        waiting.items.push_back(Item {
            frame,
            since: Instant::now(),
            is_change,
        });
        self.is_new.notify_one();
    }

    /// Waits for messages and returns the next batch.
    pub async fn next(&self) -> Vec<Frame> {
        loop {
            let frames = self.take();
            if !frames.is_empty() {
                return frames;
            }
            self.is_new.notified().await;
        }
    }

    fn take(&self) -> Vec<Frame> {
        let mut waiting = self.lock();
        let count = waiting.items.len().min(BATCH);
        let frames: Vec<_> = waiting.items.drain(..count).map(|it| it.frame).collect();
        waiting.bytes -= frames.iter().map(Frame::len).sum::<usize>();
        if waiting.items.is_empty() {
            // Release the capacity left by a burst.
            waiting.items.shrink_to(BATCH);
        }
        frames
    }

    /// Ignores poisoning, because the queue is consistent between any two statements.
    fn lock(&self) -> MutexGuard<'_, Waiting> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn queue(bytes: usize, age: Duration) -> Queue {
        Queue::new(Bounds { bytes, age })
    }

    fn frame(length: usize) -> Frame {
        Frame::new("x".repeat(length))
    }

    fn waiting(queue: &Queue) -> Vec<usize> {
        queue.take().iter().map(Frame::len).collect()
    }

    #[test]
    fn queue_overruns_by_bytes_not_by_change_count() {
        let queue = queue(100_000, Duration::from_secs(60));
        for _ in 0..10_000 {
            assert_eq!(queue.push_change(frame(10)), Ok(()));
        }
        assert_eq!(queue.push_change(frame(1)), Err(Overrun));
        assert!(waiting(&queue).is_empty());
    }

    #[test]
    fn lagging_client_still_gets_replies() {
        let queue = queue(10, Duration::ZERO);
        queue.push("ok".to_owned());
        std::thread::sleep(Duration::from_millis(2));
        assert_eq!(queue.push_change(frame(1)), Err(Overrun), "by age");
        queue.push("refetch".to_owned());
        assert_eq!(waiting(&queue), [2, 7]);
        assert_eq!(queue.push_change(frame(1_000)), Ok(()), "alone");
    }

    #[tokio::test]
    async fn waiting_reader_is_woken() {
        let queue = Arc::new(queue(10, Duration::from_secs(60)));
        let waiter = Arc::clone(&queue);
        let waiter = tokio::spawn(async move { waiter.next().await.len() });
        queue.push("a".to_owned());
        assert_eq!(waiter.await.expect("ends"), 1);
    }
}
