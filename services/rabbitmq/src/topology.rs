//! Ensures that exchanges and queues exist.
//!
//! An existing queue is used as it is, so that an operator can configure it differently and an
//! upgraded broker keeps its queues. A known queue is therefore checked passively and declared only
//! if it is missing. An unknown queue is declared first and checked only if its arguments conflict,
//! because thousands of new lanes can arrive together and each "not found" costs a channel. The
//! queue is always bound, because a crashed broker may keep a queue and lose its binding.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use lapin::Channel;
use lapin::options::{
    ExchangeDeclareOptions, QueueBindOptions, QueueDeclareOptions, QueueDeleteOptions,
};
use lapin::protocol::{AMQPErrorKind, AMQPSoftError};
use lapin::types::FieldTable;
use lapin::uri::AMQPUri;

use crate::failure::is_not_found;
use crate::probe_channel::ProbeChannel;
use crate::queue_type::QueueType;
use crate::route::Route;

/// The result of checking a queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Found {
    /// The queue existed, with this many ready messages.
    Existing { messages: u32 },
    /// The queue was missing and has been declared.
    Missing,
}

/// The cached state of a queue that has existed.
#[derive(Debug, Clone, Copy, Default)]
struct Known {
    /// Whether the queue is assumed to still exist.
    certain: bool,
    /// When the queue was declared, if that was on this connection.
    made_at: Option<Instant>,
}

/// The queues of one connection's broker.
pub struct Topology {
    queues: QueueType,
    /// The queues that have existed.
    known: Mutex<HashMap<String, Known>>,
    /// Held during a check, so that only the first of many messages for a queue performs it.
    looking: tokio::sync::Mutex<ProbeChannel>,
    /// When the broker last responded to a check or declaration.
    answered_at: Mutex<Instant>,
}

impl Topology {
    pub fn new(address: AMQPUri, queues: QueueType) -> Self {
        Self {
            queues,
            known: Mutex::default(),
            looking: tokio::sync::Mutex::new(ProbeChannel::to(address)),
            answered_at: Mutex::new(Instant::now()),
        }
    }

    /// The type of this broker's queues.
    pub fn queue_type(&self) -> QueueType {
        self.queues
    }

    /// Declares the route's queues unless they are known to exist. Returns true if the lane's queue
    /// existed before and was lost with its messages.
    ///
    /// # Errors
    /// When the broker refuses or is unavailable.
    pub async fn ensure(&self, route: &Route) -> lapin::Result<bool> {
        match route {
            Route::Lane(_) => self.ensure_queue(route).await,
            Route::Delay { lane, .. } => {
                self.ensure_queue(route).await?;
                self.ensure_queue(&Route::Lane(lane.clone())).await
            }
            Route::Dead => self.ensure_queue(route).await.map(|_| false),
        }
    }

    async fn ensure_queue(&self, route: &Route) -> lapin::Result<bool> {
        if self.is_certain(route) {
            return Ok(false);
        }
        let mut looking = self.looking.lock().await;
        if self.is_certain(route) {
            return Ok(false);
        }
        let was_there = self.known().contains_key(&route.queue());
        if !was_there && self.make_unseen(&mut looking, route).await? {
            return Ok(false);
        }
        let found = self.look(&mut looking, route).await?;
        Ok(was_there && found == Found::Missing)
    }

    /// Declares the route's queue. Returns false if it exists with different arguments.
    async fn make_unseen(&self, looking: &mut ProbeChannel, route: &Route) -> lapin::Result<bool> {
        match self.declare(looking, route).await {
            Ok(()) => {
                self.known().entry(route.queue()).or_default().certain = true;
                Ok(true)
            }
            Err(error) if is_otherwise(&error) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Checks whether the route's queue exists, and declares it if not.
    ///
    /// # Errors
    /// When the broker refuses or is unavailable.
    pub async fn look_at(&self, route: &Route) -> lapin::Result<Found> {
        let mut looking = self.looking.lock().await;
        self.look(&mut looking, route).await
    }

    async fn look(&self, looking: &mut ProbeChannel, route: &Route) -> lapin::Result<Found> {
        let found = match self.find(looking, route).await? {
            Some(messages) => Found::Existing { messages },
            None => {
                self.declare(looking, route).await?;
                tracing::info!(queue = route.queue(), "made the queue {}", route.queue());
                Found::Missing
            }
        };
        self.known().entry(route.queue()).or_default().certain = true;
        Ok(found)
    }

    /// Whether the route's queue was declared on this connection after `time`.
    pub fn was_made_after(&self, route: &Route, time: Instant) -> bool {
        let made_at = self.known().get(&route.queue()).and_then(|it| it.made_at);
        made_at.is_some_and(|made_at| made_at > time)
    }

    /// Deletes the route's queue with its messages, and declares it again.
    ///
    /// # Errors
    /// When the broker refuses or is unavailable. Some brokers close all connections that are
    /// waiting for the queue's confirms.
    pub async fn replace(&self, route: &Route) -> lapin::Result<()> {
        let mut looking = self.looking.lock().await;
        let queue = route.queue();
        tracing::warn!(
            queue,
            "recreating the queue {queue}, which rejects messages"
        );
        metrics::counter!("devart_rabbitmq_queues_replaced_total").increment(1);
        let channel = looking.take().await?;
        channel
            .queue_delete(queue.into(), QueueDeleteOptions::default())
            .await?;
        looking.put_back(channel);
        self.declare(&mut looking, route).await
    }

    /// Deletes the lane's queue unless it has messages or consumers. Returns whether it is gone.
    ///
    /// Quorum queues respond to `if-unused` and `if-empty` by closing the connection, so this
    /// checks first and then deletes unconditionally. A message that arrives in between is lost.
    ///
    /// # Errors
    /// When the broker refuses for another reason, or is unavailable.
    pub async fn remove_unused(&self, lane: &str) -> lapin::Result<bool> {
        let mut looking = self.looking.lock().await;
        let queue = Route::Lane(lane.to_owned()).queue();
        // If the lane comes back, its queue is declared again.
        self.known().remove(&queue);
        let passive = QueueDeclareOptions {
            passive: true,
            ..QueueDeclareOptions::default()
        };
        let channel = looking.take().await?;
        let found = channel.queue_declare(queue.clone().into(), passive, FieldTable::default());
        let is_unused = match found.await {
            Ok(found) => found.message_count() == 0 && found.consumer_count() == 0,
            Err(error) if is_not_found(&error) => return Ok(true),
            Err(error) if is_soft(&error, &AMQPSoftError::RESOURCELOCKED) => return Ok(false),
            Err(error) => return Err(error),
        };
        if is_unused {
            channel
                .queue_delete(queue.clone().into(), QueueDeleteOptions::default())
                .await?;
            tracing::info!(queue, "deleted the unused queue {queue}");
        }
        looking.put_back(channel);
        Ok(is_unused)
    }

    /// Records that the route's queues may be missing.
    pub fn doubt(&self, route: &Route) {
        let mut known = self.known();
        known.entry(route.queue()).or_default().certain = false;
        if let Route::Delay { lane, .. } = route {
            let lane = Route::Lane(lane.clone());
            known.entry(lane.queue()).or_default().certain = false;
        }
    }

    /// The number of ready messages in the queue, or `None` if it or its exchange is missing.
    async fn find(&self, looking: &mut ProbeChannel, route: &Route) -> lapin::Result<Option<u32>> {
        let channel = looking.take().await?;
        let peeked = Self::peek(&channel, route).await;
        *self.answered_at() = Instant::now();
        match peeked {
            Ok(messages) => {
                looking.put_back(channel);
                Ok(Some(messages))
            }
            Err(error) if is_not_found(&error) => Ok(None),
            Err(error) => Err(error),
        }
    }

    async fn peek(channel: &Channel, route: &Route) -> lapin::Result<u32> {
        let queue = QueueDeclareOptions {
            passive: true,
            ..QueueDeclareOptions::default()
        };
        let exchange = ExchangeDeclareOptions {
            passive: true,
            ..ExchangeDeclareOptions::default()
        };
        establish(channel, route, exchange, queue, FieldTable::default()).await
    }

    async fn declare(&self, looking: &mut ProbeChannel, route: &Route) -> lapin::Result<()> {
        let channel = looking.take().await?;
        let queue = QueueDeclareOptions {
            durable: true,
            ..QueueDeclareOptions::default()
        };
        let exchange = ExchangeDeclareOptions {
            durable: true,
            ..ExchangeDeclareOptions::default()
        };
        let arguments = self.queues.arguments(route);
        let established = establish(&channel, route, exchange, queue, arguments).await;
        *self.answered_at() = Instant::now();
        established?;
        self.known().entry(route.queue()).or_default().made_at = Some(Instant::now());
        looking.put_back(channel);
        Ok(())
    }

    fn is_certain(&self, route: &Route) -> bool {
        self.known()
            .get(&route.queue())
            .is_some_and(|known| known.certain)
    }

    /// Whether the broker has responded to any request within this time. This distinguishes a long
    /// backlog of requests from an unresponsive broker.
    pub fn has_answered_within(&self, time: Duration) -> bool {
        self.answered_at().elapsed() < time
    }

    fn answered_at(&self) -> MutexGuard<'_, Instant> {
        self.answered_at
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    fn known(&self) -> MutexGuard<'_, HashMap<String, Known>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Declares or checks the exchange and queue, and binds them. Returns the number of ready messages.
async fn establish(
    channel: &Channel,
    route: &Route,
    exchange: ExchangeDeclareOptions,
    queue: QueueDeclareOptions,
    arguments: FieldTable,
) -> lapin::Result<u32> {
    channel
        .exchange_declare(
            route.exchange().into(),
            route.exchange_kind(),
            exchange,
            FieldTable::default(),
        )
        .await?;
    let queue = channel
        .queue_declare(route.queue().into(), queue, arguments)
        .await?;
    bind(channel, route).await?;
    Ok(queue.message_count())
}

async fn bind(channel: &Channel, route: &Route) -> lapin::Result<()> {
    channel
        .queue_bind(
            route.queue().into(),
            route.exchange().into(),
            route.routing_key().into(),
            QueueBindOptions::default(),
            FieldTable::default(),
        )
        .await
}

/// Whether a declaration failed because the object exists with different arguments.
fn is_otherwise(error: &lapin::Error) -> bool {
    is_soft(error, &AMQPSoftError::PRECONDITIONFAILED)
}

fn is_soft(error: &lapin::Error, what: &AMQPSoftError) -> bool {
    matches!(error.kind(), lapin::ErrorKind::ProtocolError(error)
        if matches!(error.kind(), AMQPErrorKind::Soft(it) if it == what))
}
