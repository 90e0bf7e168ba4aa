//! Handles the messages of one WebSocket client.

mod admission;
mod rate;

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::ws::{CloseFrame, Message as Frame, WebSocket, close_code};
use devart_kit::auth::Verifier;
use devart_kit::db::Pool;
use futures::SinkExt;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, interval};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::followed::Catalog;
use crate::protocol::{Binding, Join, Message, Serializer};
use crate::queue::{Bounds, Queue};
use crate::registry::{Channel, Follows, Registry};
use crate::viewer::{NotLetIn, PUBLISHABLE, Viewer};
use crate::wal::Stream;
use admission::{Admitted, Known, admit};
use rate::Rate;

/// The channel limit per client, well above what a page needs.
const MOST_CHANNELS: usize = 100;

/// The limit per client on conditions that Postgres must evaluate, because all subscribers of a
/// table wait for the results.
const MOST_CONDITIONS: usize = 100;

/// The maximum topic length, which is limited because the topic is repeated in every message.
const MOST_TOPIC_BYTES: usize = 256;

/// The idle timeout. Clients send a heartbeat every 25 seconds.
const LONGEST_SILENCE: Duration = Duration::from_secs(75);

/// How often token expiry and the idle timeout are checked.
const LOOK_INTERVAL: Duration = Duration::from_secs(2);

/// State shared by all clients.
pub struct Shared {
    pub verifier: Verifier,
    pub pool: Pool,
    /// A separate pool for clients' filters, so that slow ones do not block other queries.
    pub filters: Pool,
    pub registry: Arc<Registry>,
    pub catalog: Catalog,
    pub stream: watch::Receiver<Stream>,
    pub bounds: Bounds,
    pub clients: TaskTracker,
    pub shutdown: CancellationToken,
}

/// A connected client.
pub struct Client {
    shared: Arc<Shared>,
    serializer: Serializer,
    /// The connection's key, used for channels that have no token.
    key: Arc<str>,
    /// The name of the project that all of the client's channels belong to.
    project: Option<Arc<str>>,
    queue: Arc<Queue>,
    /// The client's channels, by topic.
    channels: HashMap<String, Membership>,
    /// The viewer cached from the client's last join.
    known: Arc<Known>,
    /// Pending joins and token renewals, which query the database or an issuer.
    pending: JoinSet<Outcome>,
    rate: Rate,
}

/// A channel that the client has joined or is joining.
struct Membership {
    /// The reference of its join message, which distinguishes it from earlier joins of the topic.
    join: Option<String>,
    token: Arc<str>,
    /// See [`Join::wait`].
    wait: Option<Duration>,
    /// `None` until the join is admitted.
    channel: Option<Arc<Channel>>,
    /// A new token that arrived while the join was pending.
    next_token: Option<Arc<str>>,
}

/// The result of a pending join or token renewal.
enum Outcome {
    Joined(Message, Result<Admitted, String>),
    /// A renewal, with the channel's topic and join reference.
    Renewed(String, Option<String>, Result<Viewer, NotLetIn>),
}

/// The close code and reason for disconnecting a client.
struct Farewell {
    code: u16,
    reason: &'static str,
}

impl Client {
    pub fn new(
        shared: Arc<Shared>,
        serializer: Serializer,
        key: String,
        project: Option<String>,
    ) -> Self {
        Self {
            queue: Arc::new(Queue::new(shared.bounds)),
            shared,
            serializer,
            key: key.into(),
            project: project.map(Arc::from),
            channels: HashMap::new(),
            known: Arc::default(),
            pending: JoinSet::new(),
            rate: Rate::default(),
        }
    }

    /// Serves the client until it disconnects, times out or reads too slowly, or the process stops.
    pub async fn serve(mut self, mut socket: WebSocket) {
        let clients = self.shared.clients.clone();
        let _counted = clients.token();
        metrics::gauge!("devart_realtime_clients").increment(1);
        if let Some(farewell) = self.converse(&mut socket).await {
            let frame = CloseFrame {
                code: farewell.code,
                reason: farewell.reason.into(),
            };
            let _ = socket.send(Frame::Close(Some(frame))).await;
        }
        metrics::gauge!("devart_realtime_clients").decrement(1);
    }

    /// Runs the message loop. Returns the close frame to send, or `None` if the client is gone.
    async fn converse(&mut self, socket: &mut WebSocket) -> Option<Farewell> {
        let mut heard_at = Instant::now();
        let mut looks = interval(LOOK_INTERVAL);
        looks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                () = self.shared.shutdown.cancelled() => return Some(Farewell {
                    code: close_code::RESTART,
                    reason: "the service is stopping or restarting",
                }),
                frame = socket.recv() => {
                    heard_at = Instant::now();
                    match frame?.ok()? {
                        Frame::Text(text) => self.hear(&text),
                        Frame::Close(_) => return None,
                        _ => {}
                    }
                    if !self.rate.allows_one_more() {
                        return Some(Farewell {
                            code: close_code::POLICY,
                            reason: "too many messages; slow down",
                        });
                    }
                }
                frames = self.queue.next() => {
                    for frame in frames {
                        socket.feed(Frame::Text(frame.text())).await.ok()?;
                    }
                    socket.flush().await.ok()?;
                }
                Some(outcome) = self.pending.join_next() => {
                    // After a panic no reply is sent, and the client retries after its timeout.
                    if let Ok(outcome) = outcome {
                        self.conclude(outcome);
                    }
                }
                _ = looks.tick() => {
                    if heard_at.elapsed() >= LONGEST_SILENCE {
                        return None;
                    }
                    self.end_expired();
                }
            }
        }
    }
}

impl Client {
    fn hear(&mut self, text: &str) {
        let Ok(message) = self.serializer.read(text) else {
            tracing::debug!("a client sent what is no message");
            return;
        };
        match message.event.as_str() {
            "phx_join" => self.join(message),
            "phx_leave" => {
                self.leave(&message.topic);
                self.reply(&message, "ok", &json!({}));
                let (join_ref, reference) =
                    (message.join_ref.as_deref(), message.reference.as_deref());
                let close =
                    self.serializer
                        .write(join_ref, reference, &message.topic, "phx_close", "{}");
                self.queue.push(close);
            }
            "access_token" => {
                if let Some(token) = message.payload["access_token"].as_str() {
                    self.renew(&message.topic, token.into());
                }
            }
            "heartbeat" | "presence" => self.reply(&message, "ok", &json!({})),
            _ => {
                let reason = "only postgres_changes is supported";
                self.reply(&message, "error", &json!({ "reason": reason }));
            }
        }
    }

    fn reply(&self, to: &Message, status: &str, response: &Value) {
        self.queue.push(self.serializer.reply(to, status, response));
    }

    fn refuse(&self, join: &Message, reason: &str) {
        self.reply(join, "error", &json!({ "reason": reason }));
    }

    fn join(&mut self, message: Message) {
        self.leave(&message.topic);
        let join = match Join::read(&message.payload) {
            Ok(join) => join,
            Err(error) => return self.refuse(&message, &error.to_string()),
        };
        if !message.topic.starts_with("realtime:") || message.topic.len() > MOST_TOPIC_BYTES {
            return self.refuse(
                &message,
                "a channel's topic must begin with realtime: and fit the length limit",
            );
        }
        if self.channels.len() >= MOST_CHANNELS {
            return self.refuse(&message, "there are too many channels; leave some");
        }
        let token = match join.access_token {
            Some(token) => self.shared_token(token.into()),
            None => Arc::clone(&self.key),
        };
        let membership = Membership {
            join: message.reference.clone(),
            token,
            wait: join.wait,
            channel: None,
            next_token: None,
        };
        self.channels.insert(message.topic.clone(), membership);
        self.ask(message, join.bindings);
    }

    /// Starts the admission check for a join in the background.
    fn ask(&mut self, message: Message, bindings: Vec<Binding>) {
        let Some(membership) = self.channels.get(&message.topic) else {
            return;
        };
        let (token, wait) = (Arc::clone(&membership.token), membership.wait);
        let (shared, known) = (Arc::clone(&self.shared), Arc::clone(&self.known));
        let project = self.project.clone();
        self.pending.spawn(async move {
            let admitted = admit(&shared, &known, &token, project.as_deref(), bindings, wait).await;
            Outcome::Joined(message, admitted)
        });
    }

    /// Deduplicates a token, since a client's channels usually have the same one.
    fn shared_token(&self, token: Arc<str>) -> Arc<str> {
        let known = self.channels.values().map(|it| &it.token);
        let known = known.chain([&self.key]).find(|it| ***it == *token);
        known.cloned().unwrap_or(token)
    }

    fn leave(&mut self, topic: &str) {
        let left = self.channels.remove(topic);
        if let Some(channel) = left.and_then(|it| it.channel) {
            self.shared.registry.remove(&channel);
        }
    }

    /// Replaces a channel's token. Publishable keys are ignored.
    fn renew(&mut self, topic: &str, token: Arc<str>) {
        let token = self.shared_token(token);
        let Some(membership) = self.channels.get_mut(topic) else {
            return;
        };
        if *membership.token == *token || token.starts_with(PUBLISHABLE) {
            return;
        }
        if membership.channel.is_none() {
            membership.next_token = Some(token);
            return;
        }
        membership.token = Arc::clone(&token);
        let (topic, join) = (topic.to_owned(), membership.join.clone());
        let shared = Arc::clone(&self.shared);
        let project = self.project.clone();
        self.pending.spawn(async move {
            let viewer =
                Viewer::let_in(&token, project.as_deref(), &shared.verifier, &shared.pool).await;
            Outcome::Renewed(topic, join, viewer)
        });
    }

    fn conclude(&mut self, outcome: Outcome) {
        match outcome {
            Outcome::Joined(message, admitted) => self.conclude_join(message, admitted),
            Outcome::Renewed(topic, join, viewer) => {
                self.conclude_renewal(&topic, join.as_ref(), viewer);
            }
        }
    }

    fn conclude_join(&mut self, message: Message, admitted: Result<Admitted, String>) {
        let topic = &message.topic;
        let membership = self.channels.get(topic);
        // The client has left or rejoined in the meantime.
        if membership.is_none_or(|it| it.join != message.reference) {
            return;
        }
        let admitted = match admitted {
            Ok(admitted) => admitted,
            Err(reason) => {
                self.channels.remove(topic);
                return self.refuse(&message, &reason);
            }
        };
        let others = self.channels.values().filter_map(|it| it.channel.as_ref());
        let others = others.map(|it| conditions(&it.follows)).sum::<usize>();
        if others + conditions(&admitted.follows) > MOST_CONDITIONS {
            self.channels.remove(topic);
            let reason = format!(
                "a client may have at most {MOST_CONDITIONS} conditions other than eq and in"
            );
            return self.refuse(&message, &reason);
        }
        let channel = Arc::new(Channel::new(
            topic.clone(),
            self.serializer,
            admitted.follows,
            admitted.viewer,
            Arc::clone(&self.queue),
        ));
        let greet = || self.greet(&message, &admitted.response, admitted.said);
        if !self.shared.registry.add(&channel, admitted.epoch, greet) {
            // The epoch changed: changes were missed or a role changed, perhaps this user's. Check
            // again.
            return self.ask(message, admitted.bindings);
        }
        let Some(membership) = self.channels.get_mut(topic) else {
            return;
        };
        membership.channel = Some(channel);
        if let Some(token) = membership.next_token.take() {
            self.renew(topic, token);
        }
    }

    fn greet(&self, join: &Message, response: &Value, said: Option<(&str, String)>) {
        self.reply(join, "ok", response);
        if let Some((status, said)) = said {
            let extension = "postgres_changes";
            let said = self
                .serializer
                .system(&join.topic, extension, status, &said);
            self.queue.push(said);
        }
    }

    fn conclude_renewal(
        &mut self,
        topic: &str,
        join: Option<&String>,
        viewer: Result<Viewer, NotLetIn>,
    ) {
        let membership = self.channels.get(topic);
        let membership = membership.filter(|it| it.join.as_ref() == join);
        let Some(channel) = membership.and_then(|it| it.channel.clone()) else {
            return;
        };
        let registry = &self.shared.registry;
        match viewer {
            Ok(viewer) if viewer.is_like(&channel.viewer()) => channel.renew(Arc::new(viewer)),
            // The page must refetch as the new user.
            Ok(_) => registry.interrupt([&channel], "a different user is now signed in"),
            Err(NotLetIn::Refused(reason)) => registry.close([&channel], &reason),
            Err(error @ NotLetIn::Unknown) => registry.interrupt([&channel], &error.to_string()),
        }
    }

    fn end_expired(&mut self) {
        let channels = self.channels.values().filter_map(|it| it.channel.as_ref());
        let expired = channels.filter(|it| it.viewer().has_expired());
        self.shared
            .registry
            .close(expired, "the token has expired; sign in again");
    }
}

/// The number of conditions that Postgres must evaluate.
fn conditions(follows: &[Follows]) -> usize {
    let asked = follows.iter().map(|it| it.filter.asked().count());
    asked.sum()
}

impl Drop for Client {
    fn drop(&mut self) {
        let channels = self.channels.values().filter_map(|it| it.channel.as_ref());
        for channel in channels {
            self.shared.registry.remove(channel);
        }
    }
}
