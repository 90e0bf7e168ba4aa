//! The trait that a bridge implements to deliver one topic to an external system.

use std::sync::Arc;
use std::time::Duration;

use serde::de::DeserializeOwned;
use time::OffsetDateTime;

/// Delivers the messages of one topic.
pub trait OutboxHandler: Send + Sync + 'static {
    /// The topic, `<bridge>.<name>`. The process logs in as `devart_bridge_<bridge>`. The API
    /// delivers `api.<name>`.
    const TOPIC: &'static str;

    /// The topic's payload type. A payload that does not parse is dead-lettered.
    type Message: DeserializeOwned + Send;

    /// Delivers one message. Called concurrently, but never for two messages with the same key.
    ///
    /// Delivery is at least once: a message may be repeated after a crash, so use its
    /// [`Delivery::id`] as an idempotency key where the external system supports one. The future is
    /// dropped when the lease is lost (the database was unavailable for too long) and when the
    /// process must stop. A panic counts as [`HandlerError::Retry`].
    fn handle(
        &self,
        delivery: Delivery<Self::Message>,
    ) -> impl Future<Output = Result<(), HandlerError>> + Send;

    /// The reason why deliveries are failing, if they are, for `/readyz`.
    fn trouble(&self) -> impl Future<Output = Option<String>> + Send {
        async { None }
    }
}

/// A message being delivered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Delivery<M> {
    /// The message ID, which is the same on every attempt.
    pub id: i64,
    /// Messages with the same key are delivered serially, in order.
    pub key: Option<String>,
    /// 1 for the first attempt; counts failures, not crashes.
    pub attempt: u32,
    /// When the message was written.
    pub created_at: OffsetDateTime,
    /// The parsed payload.
    pub message: M,
}

/// Why a message was not delivered.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum HandlerError {
    /// A temporary failure. Retried after `after` plus jitter if that is set, or else after a
    /// backoff.
    #[error("{error}")]
    Retry {
        /// The error message.
        error: String,
        /// The delay that the external system requested.
        after: Option<Duration>,
    },
    /// The message must wait, which does not count as an attempt.
    #[error("{reason}")]
    Deferred {
        /// Shown in place of the message's last error.
        reason: String,
        /// The delay, to which a few seconds of jitter can be added.
        after: Duration,
    },
    /// A permanent failure. The message is dead-lettered, and later messages with its key proceed.
    #[error("{0}")]
    Permanent(String),
}

impl HandlerError {
    /// A failure that is tried again after a backoff.
    pub fn retry(error: impl ToString) -> Self {
        Self::Retry {
            error: error.to_string(),
            after: None,
        }
    }
}

impl<H: OutboxHandler> OutboxHandler for Arc<H> {
    const TOPIC: &'static str = H::TOPIC;
    type Message = H::Message;

    fn handle(
        &self,
        delivery: Delivery<Self::Message>,
    ) -> impl Future<Output = Result<(), HandlerError>> + Send {
        H::handle(self, delivery)
    }

    fn trouble(&self) -> impl Future<Output = Option<String>> + Send {
        H::trouble(self)
    }
}
