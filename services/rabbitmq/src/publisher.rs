//! Publishing: persistent, mandatory, confirmed, with many messages in flight over few channels.

use std::collections::HashSet;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures::future::join_all;
use lapin::message::BasicReturnMessage;
use lapin::options::{BasicPublishOptions, ConfirmSelectOptions};
use lapin::{BasicProperties, Channel, Confirmation, Connection};
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

/// The number of channels. While one waits for its confirms, the next one publishes.
const CHANNELS: usize = 4;
/// The maximum number of unconfirmed messages per channel.
const BATCH: usize = 256;

/// The outcome of publishing a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// The broker has written the message to disk.
    Confirmed,
    /// No queue is bound to the message's exchange and routing key.
    Returned,
    /// The broker sent a nack.
    Refused,
    /// The confirm timed out while the broker was not blocked.
    Unconfirmed,
    /// The channel was closed first, because of this message or another in its batch.
    Doubtful,
    /// A permanent failure, with the reason.
    Impossible(String),
    /// A temporary failure, with the reason.
    Failed(String),
    /// The connection was lost first, so the outcome is unknown.
    Unknown,
}

/// A message and its destination.
#[derive(Debug, Clone)]
pub struct Publication {
    pub exchange: String,
    pub routing_key: String,
    pub properties: BasicProperties,
    pub body: Vec<u8>,
}

/// Publishes over one connection. Cheap to call from many tasks at once.
pub struct Publisher {
    channels: Vec<mpsc::Sender<Entry>>,
    next: AtomicUsize,
    waiter: ConfirmWaiter,
}

struct Entry {
    publication: Publication,
    outcome: oneshot::Sender<Outcome>,
}

impl Publisher {
    /// Opens the channels. Cancels `lost` when the connection breaks.
    ///
    /// # Errors
    /// When the broker refuses or is unavailable.
    pub async fn open(
        connection: &Arc<Connection>,
        confirm_timeout: Duration,
        lost: &CancellationToken,
    ) -> lapin::Result<Self> {
        let waiter = ConfirmWaiter {
            connection: Arc::clone(connection),
            confirm_timeout,
        };
        let mut channels = Vec::with_capacity(CHANNELS);
        for _ in 0..CHANNELS {
            let channel = confirming_channel(connection).await?;
            let (sender, entries) = mpsc::channel(BATCH);
            let (lost, waiter) = (lost.clone(), waiter.clone());
            tokio::spawn(async move {
                let _lost = lost.clone().drop_guard();
                lost.run_until_cancelled(serve_all(channel, entries, waiter))
                    .await
            });
            channels.push(sender);
        }
        Ok(Self {
            channels,
            next: AtomicUsize::new(0),
            waiter,
        })
    }

    /// Publishes a message and waits for its confirm.
    pub async fn publish(&self, publication: Publication) -> Outcome {
        let turn = self.next.fetch_add(1, Ordering::Relaxed);
        let (outcome, answer) = oneshot::channel();
        let entry = Entry {
            publication,
            outcome,
        };
        if self.channels[turn % CHANNELS].send(entry).await.is_err() {
            return Outcome::Unknown;
        }
        answer.await.unwrap_or(Outcome::Unknown)
    }

    /// Publishes on a dedicated channel. On a shared channel, a stuck queue delays the confirms of
    /// other queues.
    ///
    /// # Errors
    /// When the connection is lost.
    pub async fn publish_alone(&self, publication: &Publication) -> lapin::Result<Outcome> {
        let channel = confirming_channel(&self.waiter.connection).await?;
        let confirmation = self.waiter.wait(send(&channel, publication)).await?;
        if confirmation.is_some() {
            channel.close(200, "done".into()).await?;
        }
        let returned = returned_ids(confirmation.iter());
        Ok(outcome(publication, confirmation.as_ref(), &returned))
    }
}

async fn confirming_channel(connection: &Connection) -> lapin::Result<Channel> {
    let channel = connection.create_channel().await?;
    channel
        .confirm_select(ConfirmSelectOptions::default())
        .await?;
    Ok(channel)
}

/// How long to wait for a confirm.
#[derive(Clone)]
struct ConfirmWaiter {
    connection: Arc<Connection>,
    confirm_timeout: Duration,
}

impl ConfirmWaiter {
    /// Waits for a confirm. Returns `None` on a timeout.
    async fn wait(
        &self,
        confirmation: impl Future<Output = lapin::Result<Confirmation>>,
    ) -> lapin::Result<Option<Confirmation>> {
        let mut confirmation = pin!(confirmation);
        loop {
            match timeout(self.confirm_timeout, confirmation.as_mut()).await {
                Ok(confirmed) => return confirmed.map(Some),
                // Keep waiting: the broker blocks all publishers during a memory or disk alarm.
                Err(_) if self.connection.status().blocked() => {}
                Err(_) => return Ok(None),
            }
        }
    }
}

/// Publishes until the connection is lost. Opens a new channel whenever the broker closes one,
/// which a single bad message can cause.
async fn serve_all(
    mut channel: Channel,
    mut entries: mpsc::Receiver<Entry>,
    waiter: ConfirmWaiter,
) {
    loop {
        serve(&channel, &mut entries, &waiter).await;
        if entries.is_closed() || !waiter.connection.status().connected() {
            return;
        }
        metrics::counter!("devart_rabbitmq_channels_closed_total").increment(1);
        match confirming_channel(&waiter.connection).await {
            Ok(next) => channel = next,
            Err(_) => return,
        }
    }
}

/// Publishes the queued messages in batches and waits for their confirms. Returns when the channel
/// breaks, and then marks the whole batch as doubtful.
///
/// lapin attaches a returned message to the next confirm, not to its own. So the returned messages
/// of a batch are known only after its last confirm.
async fn serve(channel: &Channel, entries: &mut mpsc::Receiver<Entry>, waiter: &ConfirmWaiter) {
    let mut batch = Vec::with_capacity(BATCH);
    while entries.recv_many(&mut batch, BATCH).await > 0 {
        let sent = batch
            .iter()
            .map(|entry| waiter.wait(send(channel, &entry.publication)));
        let confirmations = join_all(sent).await;
        let is_broken = confirmations.iter().any(Result::is_err);
        if is_broken && !waiter.connection.status().connected() {
            return;
        }
        let returned = returned_ids(confirmations.iter().flatten().flatten());
        for (entry, confirmation) in batch.drain(..).zip(confirmations) {
            let outcome = match confirmation {
                Ok(confirmation) if !is_broken => {
                    outcome(&entry.publication, confirmation.as_ref(), &returned)
                }
                // This includes confirmed messages, whose return may have been attached to a lost
                // confirm.
                _ => Outcome::Doubtful,
            };
            // The caller may have stopped waiting.
            let _ = entry.outcome.send(outcome);
        }
        if is_broken {
            return;
        }
    }
}

async fn send(channel: &Channel, publication: &Publication) -> lapin::Result<Confirmation> {
    let options = BasicPublishOptions {
        mandatory: true,
        ..BasicPublishOptions::default()
    };
    channel
        .basic_publish(
            publication.exchange.as_str().into(),
            publication.routing_key.as_str().into(),
            options,
            &publication.body,
            publication.properties.clone(),
        )
        .await?
        .await
}

/// Identifies returned messages by exchange, routing key and message ID, because a task may have
/// several in flight.
fn returned_ids<'a>(
    confirmations: impl Iterator<Item = &'a Confirmation>,
) -> HashSet<(String, String, String)> {
    let messages = confirmations.filter_map(|confirmation| match confirmation {
        Confirmation::Ack(message) | Confirmation::Nack(message) => message.as_ref(),
        Confirmation::NotRequested => None,
    });
    messages.map(id_of_returned).collect()
}

fn id_of_returned(message: &BasicReturnMessage) -> (String, String, String) {
    let delivery = &message.delivery;
    (
        delivery.exchange.to_string(),
        delivery.routing_key.to_string(),
        message_id(&delivery.properties),
    )
}

fn outcome(
    publication: &Publication,
    confirmation: Option<&Confirmation>,
    returned: &HashSet<(String, String, String)>,
) -> Outcome {
    if !returned.is_empty() {
        let id = (
            publication.exchange.clone(),
            publication.routing_key.clone(),
            message_id(&publication.properties),
        );
        if returned.contains(&id) {
            return Outcome::Returned;
        }
    }
    match confirmation {
        None => Outcome::Unconfirmed,
        Some(confirmation) if confirmation.is_ack() => Outcome::Confirmed,
        Some(_) => Outcome::Refused,
    }
}

fn message_id(properties: &BasicProperties) -> String {
    properties
        .message_id()
        .as_ref()
        .map(ToString::to_string)
        .unwrap_or_default()
}
