//! The connection to the broker: re-established, with backoff, whenever it is lost.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use anyhow::Context;
use devart_kit::reconnect::Pauses;
use futures::StreamExt;
use lapin::options::BasicPublishOptions;
use lapin::uri::AMQPUri;
use lapin::{BasicProperties, Channel, Connection, ConnectionProperties};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::{interval, sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::publisher::Publisher;
use crate::queue_type::QueueType;
use crate::server_version;
use crate::topology::Topology;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);
const FIRST_BACKOFF: Duration = Duration::from_millis(100);
const LONGEST_BACKOFF: Duration = Duration::from_secs(5);
/// How often the connection's status is polled, because not every disconnect raises an event.
const STATUS_INTERVAL: Duration = Duration::from_secs(1);
/// The broker reports a memory or disk alarm only to publishers, so an unroutable message is
/// published at this interval.
const PROBE_INTERVAL: Duration = Duration::from_secs(5);
const PROBE: &str = "devart.probe";

/// One connection to the broker, usable until it is lost.
pub struct Broker {
    pub topology: Topology,
    pub publisher: Publisher,
    virtual_host: String,
    connection: Arc<Connection>,
    lost: CancellationToken,
    lane_error: Mutex<Option<String>>,
}

impl Broker {
    async fn connect(address: &AMQPUri, confirm_timeout: Duration) -> anyhow::Result<Self> {
        let version = server_version::version(address).await?;
        let properties =
            ConnectionProperties::default().with_connection_name("devart-rabbitmq".into());
        let connection = Arc::new(Connection::connect_uri(address.clone(), properties).await?);
        let lost = CancellationToken::new();
        let publisher = Publisher::open(&connection, confirm_timeout, &lost).await?;
        tokio::spawn(tell_loss(Arc::clone(&connection), lost.clone()));
        Ok(Self {
            topology: Topology::new(address.clone(), QueueType::of(version)),
            publisher,
            virtual_host: address.vhost.clone(),
            connection,
            lost,
            lane_error: Mutex::default(),
        })
    }

    /// Opens a new channel.
    ///
    /// # Errors
    /// When the broker refuses or is unavailable.
    pub async fn channel(&self) -> lapin::Result<Channel> {
        self.connection.create_channel().await
    }

    /// The connection's virtual host.
    pub fn virtual_host(&self) -> &str {
        &self.virtual_host
    }

    /// Whether the connection is known to be lost.
    pub fn is_lost(&self) -> bool {
        self.lost.is_cancelled()
    }

    /// Whether lapin reports the connection as open.
    pub fn is_connected(&self) -> bool {
        self.connection.status().connected()
    }

    /// Whether the broker is blocking publishers because of a memory or disk alarm.
    pub fn is_blocked(&self) -> bool {
        self.connection.status().blocked()
    }

    /// The broker's error, if no lane had a usable queue at the last check.
    pub fn lane_error(&self) -> Option<String> {
        self.lane_error
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }

    /// Records the result of a check of all lanes.
    pub fn set_lane_error(&self, error: Option<String>) {
        *self
            .lane_error
            .lock()
            .unwrap_or_else(PoisonError::into_inner) = error;
    }

    /// Marks the connection as lost, which triggers a reconnect.
    pub fn give_up(&self) {
        self.lost.cancel();
    }

    async fn close(&self) {
        self.lost.cancel();
        let closed = self.connection.close(200, "stopping".into());
        // An unresponsive broker will notice the closed connection by itself.
        let _ = timeout(CLOSE_TIMEOUT, closed).await;
    }
}

async fn tell_loss(connection: Arc<Connection>, lost: CancellationToken) {
    let mut events = connection.events_listener();
    let mut ticks = interval(STATUS_INTERVAL);
    let mut probe = Probe::default();
    while connection.status().connected() && !lost.is_cancelled() {
        tokio::select! {
            // Closed channels also raise events, so the loop checks the connection's status.
            _ = events.next() => {}
            _ = ticks.tick() => probe.send_when_due(&connection).await,
            () = lost.cancelled() => {}
        }
        let is_blocked = f64::from(u8::from(connection.status().blocked()));
        metrics::gauge!("devart_rabbitmq_blocked").set(is_blocked);
    }
    metrics::gauge!("devart_rabbitmq_blocked").set(0.0);
    lost.cancel();
}

/// Publishes probe messages, so that the broker reports its alarms.
#[derive(Default)]
struct Probe {
    channel: Option<Channel>,
    sent_at: Option<Instant>,
}

impl Probe {
    async fn send_when_due(&mut self, connection: &Connection) {
        let is_due = self.sent_at.is_none_or(|it| it.elapsed() >= PROBE_INTERVAL);
        if is_due && !connection.status().blocked() {
            self.sent_at = Some(Instant::now());
            // Connection errors are detected by the caller's loop.
            let _ = timeout(STATUS_INTERVAL, self.send(connection)).await;
        }
    }

    async fn send(&mut self, connection: &Connection) -> lapin::Result<()> {
        let is_open = |it: &Channel| it.status().connected();
        let channel = match self.channel.take().filter(is_open) {
            Some(channel) => channel,
            None => connection.create_channel().await?,
        };
        let (options, properties) = (BasicPublishOptions::default(), BasicProperties::default());
        let sent = channel.basic_publish("".into(), PROBE.into(), options, b"", properties);
        sent.await?;
        self.channel = Some(channel);
        Ok(())
    }
}

/// The current connection, or `None` while the broker is unavailable.
pub type BrokerWatch = watch::Receiver<Option<Arc<Broker>>>;

/// Maintains a connection until it is closed.
pub struct Keeper {
    brokers: BrokerWatch,
    stop: CancellationToken,
    task: JoinHandle<()>,
}

/// Connects, and reconnects whenever the connection is lost. A message counts as unconfirmed if the
/// broker is not blocking publishers and does not confirm it within `confirm_timeout`.
pub fn keep(address: AMQPUri, confirm_timeout: Duration) -> Keeper {
    let (sender, brokers) = watch::channel(None);
    let stop = CancellationToken::new();
    let task = tokio::spawn(run(address, confirm_timeout, sender, stop.clone()));
    Keeper {
        brokers,
        stop,
        task,
    }
}

impl Keeper {
    /// Subscribes to changes of the connection.
    pub fn subscribe(&self) -> BrokerWatch {
        self.brokers.clone()
    }

    /// Closes the connection gracefully.
    pub async fn close(self) {
        self.stop.cancel();
        let _ = self.task.await;
    }
}

async fn run(
    address: AMQPUri,
    confirm_timeout: Duration,
    brokers: watch::Sender<Option<Arc<Broker>>>,
    stop: CancellationToken,
) {
    let failures = metrics::counter!("devart_rabbitmq_connection_failures_total");
    let mut pauses = Pauses::new(FIRST_BACKOFF, LONGEST_BACKOFF);
    while !stop.is_cancelled() {
        let began_at = Instant::now();
        match connect(&address, confirm_timeout).await {
            Ok(broker) => serve(Arc::new(broker), &brokers, &stop).await,
            Err(error) => {
                failures.increment(1);
                tracing::warn!(
                    error = format!("{error:#}"),
                    "cannot connect to RabbitMQ, trying again: {error:#}"
                );
            }
        }
        let pause = pauses.after(began_at.elapsed());
        let jitter = rand::random_range(1.0..1.5);
        stop.run_until_cancelled(sleep(pause.mul_f64(jitter))).await;
    }
}

async fn connect(address: &AMQPUri, confirm_timeout: Duration) -> anyhow::Result<Broker> {
    timeout(CONNECT_TIMEOUT, Broker::connect(address, confirm_timeout))
        .await
        .context("no answer")?
}

/// Shares the connection with subscribers until it is lost.
async fn serve(
    broker: Arc<Broker>,
    brokers: &watch::Sender<Option<Arc<Broker>>>,
    stop: &CancellationToken,
) {
    tracing::info!(queues = ?broker.topology.queue_type(), "connected to RabbitMQ");
    metrics::counter!("devart_rabbitmq_connections_total").increment(1);
    metrics::gauge!("devart_rabbitmq_connected").set(1.0);
    brokers.send_replace(Some(Arc::clone(&broker)));
    tokio::select! {
        () = broker.lost.cancelled() => tracing::warn!("lost the connection to RabbitMQ"),
        () = stop.cancelled() => {}
    }
    metrics::gauge!("devart_rabbitmq_connected").set(0.0);
    brokers.send_replace(None);
    broker.close().await;
}
