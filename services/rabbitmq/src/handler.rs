//! The outbox handler that publishes each task message, and waits out broker outages.

use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context;
use devart_kit::outbox::{Delivery, HandlerError, OutboxHandler};
use time::OffsetDateTime;
use tokio::time::timeout;

use crate::connection::{Broker, BrokerWatch};
use crate::failure::{Harm, harm};
use crate::lanes::LostLanes;
use crate::message::TaskMessage;
use crate::publisher::{Outcome, Publication};
use crate::route::Route;

const AFTER_RETURN: Duration = Duration::from_millis(100);

/// If the broker is unresponsive for this long, the bridge reconnects.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(20);

/// An attempt fails once this many connections are lost with its message in flight, because the
/// message may be the cause.
const CONNECTIONS: u32 = 3;

/// Delivers messages about tasks.
pub struct TaskMessages {
    broker: BrokerWatch,
    lost_lanes: LostLanes,
    /// Serializes the recovery of unconfirmed messages, so that only the first one recreates a
    /// queue.
    unconfirmed: tokio::sync::Mutex<()>,
}

impl TaskMessages {
    pub fn new(broker: BrokerWatch, lost_lanes: LostLanes) -> Self {
        Self {
            broker,
            lost_lanes,
            unconfirmed: tokio::sync::Mutex::default(),
        }
    }

    /// Waits for a connection. The worker keeps renewing the message's lease meanwhile, so a long
    /// outage uses up no attempts.
    async fn broker(&self) -> Option<Arc<Broker>> {
        let mut brokers = self.broker.clone();
        let is_usable =
            |broker: &Option<Arc<Broker>>| broker.as_ref().is_some_and(|it| !it.is_lost());
        let broker = brokers.wait_for(is_usable).await.ok()?;
        broker.clone()
    }

    async fn deliver(&self, broker: &Broker, route: &Route, message: &TaskMessage) -> Outcome {
        if let Some(obstacle) = message.obstacle(route) {
            return Outcome::Impossible(obstacle);
        }
        if let Some(outcome) = self.ensure(broker, route, message).await {
            return outcome;
        }
        let publication = Publication {
            exchange: route.exchange(),
            routing_key: route.routing_key().to_owned(),
            properties: message.properties(),
            body: message.body(),
        };
        let published_at = Instant::now();
        match broker.publisher.publish(publication.clone()).await {
            Outcome::Unconfirmed => {
                self.try_again(broker, route, &publication, published_at)
                    .await
            }
            Outcome::Doubtful => {
                // An exchange may have been deleted, so declare the route again.
                broker.topology.doubt(route);
                match self.ensure(broker, route, message).await {
                    Some(outcome) => outcome,
                    None => self.publish_alone(broker, &publication).await,
                }
            }
            outcome => outcome,
        }
    }

    /// Declares the route's queues. Returns an outcome only if that fails.
    async fn ensure(
        &self,
        broker: &Broker,
        route: &Route,
        message: &TaskMessage,
    ) -> Option<Outcome> {
        match in_time(broker, broker.topology.ensure(route)).await {
            Some(Ok(false)) => None,
            Some(Ok(true)) => {
                self.lost_lanes.report(message.routing_key.clone());
                None
            }
            Some(Err(error)) => Some(failed(broker, &error)),
            None => Some(Outcome::Unknown),
        }
    }

    /// Publishes on a dedicated channel, so that a channel error identifies its message. Runs one
    /// at a time, because channels are limited.
    async fn publish_alone(&self, broker: &Broker, publication: &Publication) -> Outcome {
        let _one_at_a_time = self.unconfirmed.lock().await;
        let published = broker.publisher.publish_alone(publication).await;
        published.unwrap_or_else(|error| failed(broker, &error))
    }

    /// Republishes an unconfirmed message on a dedicated channel, and recreates the queue if it is
    /// again not confirmed.
    ///
    /// A quorum queue never gets a leader if its broker was killed while creating it
    /// (github.com/rabbitmq/rabbitmq-server/issues/15725).
    async fn try_again(
        &self,
        broker: &Broker,
        route: &Route,
        publication: &Publication,
        published_at: Instant,
    ) -> Outcome {
        let _one_at_a_time = self.unconfirmed.lock().await;
        if broker.is_lost() || broker.topology.was_made_after(route, published_at) {
            return Outcome::Unconfirmed;
        }
        let outcome = broker.publisher.publish_alone(publication).await;
        let outcome = outcome.unwrap_or_else(|error| failed(broker, &error));
        if outcome == Outcome::Unconfirmed {
            self.replace_queue(broker, route).await;
        }
        outcome
    }

    async fn replace_queue(&self, broker: &Broker, route: &Route) {
        let replaced = in_time(broker, broker.topology.replace(route)).await;
        let replaced = replaced.context("no answer").and_then(|it| Ok(it?));
        // Report the loss even after an error, because the queue may already have been deleted.
        match route {
            Route::Lane(lane) => self.lost_lanes.report(lane.clone()),
            // A delay queue holds messages of all lanes.
            Route::Delay { .. } => self.lost_lanes.report_all(),
            // The dead-letter queue holds no notifications for agents.
            Route::Dead => {}
        }
        if let Err(error) = replaced {
            let error = format!("{error:#}");
            let key = route.routing_key();
            tracing::warn!(error, "cannot recreate the queue of {key}: {error}");
            broker.give_up();
        }
    }
}

impl OutboxHandler for TaskMessages {
    const TOPIC: &'static str = "rabbitmq.task";
    type Message = TaskMessage;

    async fn handle(&self, delivery: Delivery<TaskMessage>) -> Result<(), HandlerError> {
        let message = delivery.message;
        let mut connections = 0;
        while let Some(broker) = self.broker().await {
            let route = message.route(OffsetDateTime::now_utc());
            match self.deliver(&broker, &route, &message).await {
                Outcome::Confirmed => return Ok(()),
                Outcome::Returned => {
                    broker.topology.doubt(&route);
                    return Err(returned(&route, delivery.attempt));
                }
                Outcome::Refused => return Err(refused(&route)),
                Outcome::Impossible(reason) => return Err(HandlerError::Permanent(reason)),
                Outcome::Failed(reason) => return Err(HandlerError::retry(reason)),
                // Retry: the queue was recreated, or the connection was dropped.
                Outcome::Unconfirmed | Outcome::Doubtful => {}
                // Resend on the next connection. A duplicate is harmless.
                Outcome::Unknown => {
                    broker.give_up();
                    connections += 1;
                    if connections == CONNECTIONS {
                        return Err(lost_with_it());
                    }
                }
            }
        }
        // The process is shutting down, and the worker will drop this future.
        std::future::pending().await
    }

    async fn trouble(&self) -> Option<String> {
        let trouble = match self.broker.borrow().as_ref() {
            Some(broker) if broker.is_lost() => "the connection to RabbitMQ was lost",
            Some(broker) if broker.is_blocked() => {
                "RabbitMQ is blocking publishers: it is short of memory or disk space"
            }
            Some(broker) => {
                let error = broker.lane_error()?;
                return Some(format!("no lane has a usable queue in RabbitMQ: {error}"));
            }
            None => "RabbitMQ cannot be reached",
        };
        Some(trouble.to_owned())
    }
}

/// Awaits `work`, and returns `None` if the broker is unresponsive. Keeps waiting while the broker
/// has a memory or disk alarm, or is busy responding to other requests.
async fn in_time<T>(
    broker: &Broker,
    work: impl Future<Output = lapin::Result<T>>,
) -> Option<lapin::Result<T>> {
    let mut work = pin!(work);
    loop {
        match timeout(QUEUE_TIMEOUT, work.as_mut()).await {
            Ok(done) => return Some(done),
            Err(_) if broker.is_lost() => return None,
            Err(_) if broker.is_blocked() => {}
            Err(_) if broker.topology.has_answered_within(QUEUE_TIMEOUT) => {}
            Err(_) => return None,
        }
    }
}

/// Maps an error to its message's outcome. Only a lost connection affects other messages.
fn failed(broker: &Broker, error: &lapin::Error) -> Outcome {
    let said = || format!("RabbitMQ: {error}");
    match harm(error, broker.is_connected()) {
        Harm::Message => Outcome::Impossible(said()),
        Harm::Attempt => Outcome::Failed(said()),
        Harm::Connection => Outcome::Unknown,
    }
}

fn lost_with_it() -> HandlerError {
    HandlerError::retry(format!(
        "{CONNECTIONS} connections to RabbitMQ were lost while the message was in flight"
    ))
}

/// The error for an unroutable message. The first retry comes quickly and redeclares the queue.
fn returned(route: &Route, attempt: u32) -> HandlerError {
    HandlerError::Retry {
        error: format!("no queue is bound to exchange {}", route.exchange()),
        after: (attempt == 1).then_some(AFTER_RETURN),
    }
}

fn refused(route: &Route) -> HandlerError {
    HandlerError::retry(format!(
        "the broker rejected the message for exchange {}",
        route.exchange()
    ))
}
