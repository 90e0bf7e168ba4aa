//! Tracks which channels subscribe to which tables.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use crate::filter::Filter;
use crate::protocol::{Binding, Serializer};
use crate::queue::Queue;
use crate::viewer::Viewer;

/// A channel that a client has joined.
#[derive(Debug)]
pub struct Channel {
    pub topic: String,
    pub serializer: Serializer,
    pub follows: Vec<Follows>,
    pub queue: Arc<Queue>,
    viewer: RwLock<Arc<Viewer>>,
    is_open: AtomicBool,
}

/// One subscription of a channel.
#[derive(Debug, Clone)]
pub struct Follows {
    pub binding: Binding,
    pub filter: Filter,
}

impl Channel {
    pub fn new(
        topic: String,
        serializer: Serializer,
        follows: Vec<Follows>,
        viewer: Arc<Viewer>,
        queue: Arc<Queue>,
    ) -> Self {
        Self {
            topic,
            serializer,
            follows,
            viewer: RwLock::new(viewer),
            queue,
            is_open: AtomicBool::new(true),
        }
    }

    /// The authenticated recipient.
    pub fn viewer(&self) -> Arc<Viewer> {
        Arc::clone(&self.viewer.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// Replaces the viewer with an equivalent one that has a new token.
    pub fn renew(&self, viewer: Arc<Viewer>) {
        *self.viewer.write().unwrap_or_else(PoisonError::into_inner) = viewer;
    }

    /// Sends the client the reason for closing the channel, and then `phx_close`.
    pub fn say_goodbye(&self, reason: &str) {
        let (serializer, topic) = (self.serializer, &self.topic);
        self.queue
            .push(serializer.system(topic, "system", "error", reason));
        self.queue
            .push(serializer.write(None, None, topic, "phx_close", "{}"));
    }

    /// Whether the channel is open: the client has not left it and the server has not closed it.
    pub fn is_open(&self) -> bool {
        self.is_open.load(SeqCst)
    }
}

/// Channels by schema, table and the channel's memory address. `*` matches all schemas or all
/// tables of a schema.
type Followers = HashMap<String, HashMap<String, HashMap<usize, Arc<Channel>>>>;

/// The channels of all clients.
#[derive(Debug, Default)]
pub struct Registry(RwLock<Channels>);

#[derive(Debug, Default)]
struct Channels {
    followers: Followers,
    /// Incremented when all channels are interrupted, a role changes or a session ends.
    epoch: u64,
}

impl Registry {
    /// The current epoch. Read it before admitting a join and pass it to `add`, so that events in
    /// between are detected.
    pub fn epoch(&self) -> u64 {
        self.read().epoch
    }

    /// Starts a new epoch. Call this before scanning the channels.
    pub fn begin_epoch(&self) {
        self.write().epoch += 1;
    }

    /// Adds a channel and returns true, unless the epoch has changed. `greet` runs before any
    /// change is sent to the channel.
    pub fn add(&self, channel: &Arc<Channel>, epoch: u64, greet: impl FnOnce()) -> bool {
        let mut channels = self.write();
        if channels.epoch != epoch {
            return false;
        }
        greet();
        for follows in &channel.follows {
            let (schema, table) = (&follows.binding.schema, &follows.binding.table);
            let schema = channels.followers.entry(schema.clone()).or_default();
            let table = schema.entry(table.clone()).or_default();
            table.insert(key(channel), Arc::clone(channel));
        }
        true
    }

    /// Removes a channel. Returns whether it was still open.
    pub fn remove(&self, channel: &Arc<Channel>) -> bool {
        self.write().remove(channel)
    }

    /// Removes channels and notifies them of missed changes, so that their clients rejoin.
    pub fn interrupt<'a>(
        &self,
        channels: impl IntoIterator<Item = &'a Arc<Channel>>,
        reason: &str,
    ) {
        for channel in channels {
            if self.remove(channel) {
                metrics::counter!("devart_realtime_interruptions_total").increment(1);
                let error = channel.serializer.error(&channel.topic, reason);
                channel.queue.push(error);
            }
        }
    }

    /// Closes channels permanently, with a reason.
    pub fn close<'a>(&self, channels: impl IntoIterator<Item = &'a Arc<Channel>>, reason: &str) {
        for channel in channels {
            if self.remove(channel) {
                channel.say_goodbye(reason);
            }
        }
    }

    /// Interrupts every channel.
    pub fn interrupt_all(&self, reason: &str) {
        self.begin_epoch();
        self.interrupt(&self.all(), reason);
    }

    /// All channels, without duplicates.
    pub fn all(&self) -> Vec<Arc<Channel>> {
        let channels = self.read();
        let tables = channels.followers.values().flat_map(HashMap::values);
        once(tables)
    }

    /// The channels that subscribe to a table.
    pub fn followers(&self, schema: &str, table: &str) -> Vec<Arc<Channel>> {
        once(self.read().of(schema, table))
    }

    /// Whether any channel subscribes to a table.
    pub fn is_followed(&self, schema: &str, table: &str) -> bool {
        self.read().of(schema, table).next().is_some()
    }

    fn read(&self) -> RwLockReadGuard<'_, Channels> {
        self.0.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self) -> RwLockWriteGuard<'_, Channels> {
        self.0.write().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Channels {
    fn of<'a>(
        &'a self,
        schema: &'a str,
        table: &'a str,
    ) -> impl Iterator<Item = &'a HashMap<usize, Arc<Channel>>> {
        let schemas = [schema, "*"].into_iter();
        let schemas = schemas.filter_map(|schema| self.followers.get(schema));
        schemas.flat_map(move |schema| [table, "*"].into_iter().filter_map(|it| schema.get(it)))
    }

    fn remove(&mut self, channel: &Arc<Channel>) -> bool {
        for follows in &channel.follows {
            let (schema, table) = (&follows.binding.schema, &follows.binding.table);
            let Some(tables) = self.followers.get_mut(schema) else {
                continue;
            };
            if let Some(channels) = tables.get_mut(table) {
                channels.remove(&key(channel));
                if channels.is_empty() {
                    tables.remove(table);
                }
            }
            if tables.is_empty() {
                self.followers.remove(schema);
            }
        }
        channel.is_open.swap(false, SeqCst)
    }
}

fn key(channel: &Arc<Channel>) -> usize {
    Arc::as_ptr(channel) as usize
}

fn once<'a>(tables: impl Iterator<Item = &'a HashMap<usize, Arc<Channel>>>) -> Vec<Arc<Channel>> {
    let mut tables: Vec<_> = tables.collect();
    match tables[..] {
        [only] => only.values().cloned().collect(),
        _ => {
            let all = tables.drain(..).flatten();
            let all: HashMap<_, _> = all.map(|(key, channel)| (*key, channel)).collect();
            all.into_values().cloned().collect()
        }
    }
}
