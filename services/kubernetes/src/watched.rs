//! A cache of the sandbox objects of one kind.
//!
//! The objects are listed once and then watched. If the watch fails they are listed again, because
//! the resource version may have expired or the cluster may have been restored from a backup.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use devart_kit::reconnect::Pauses;
use futures::TryStreamExt;
use kube::Api;
use kube::runtime::watcher::{self, Event, watcher};
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};
use uuid::Uuid;

use crate::cluster::{Kind, OURS};
use crate::refusal::in_words;

const FIRST_PAUSE: Duration = Duration::from_millis(100);
const LONGEST_PAUSE: Duration = Duration::from_secs(5);

/// The timeout for each page of the list.
const ANSWER: Duration = Duration::from_secs(30);

/// The objects are listed again after this long without a change, in case the watch has hung.
const QUIET: Duration = Duration::from_secs(120);

/// The server-side timeout of each watch, in seconds.
const WATCH: u32 = 60;

/// The status for an expired resource version.
const GONE: u16 = 410;

/// The statuses for a kind that the bridge may not access or that the cluster does not have.
const NOT_SERVED: [u16; 2] = [403, 404];

/// The state of the watch.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Hearing {
    /// The cluster has not responded yet.
    NotYet,
    Good,
    /// The cluster does not serve this kind.
    NotServed,
    /// The watch failed, for this reason.
    Lost(String),
}

/// The objects of one kind, by the sandbox that they belong to.
pub struct Watched<T> {
    seen: Mutex<HashMap<Uuid, T>>,
    hearing: watch::Sender<Hearing>,
    /// Notified on each change.
    news: Arc<Notify>,
    /// Whether a cluster may lack this kind.
    is_optional: bool,
}

impl<T: Clone> Watched<T> {
    pub fn new(news: Arc<Notify>) -> Self {
        Self {
            seen: Mutex::new(HashMap::new()),
            hearing: watch::Sender::new(Hearing::NotYet),
            news,
            is_optional: false,
        }
    }

    /// Creates a cache for a kind that a cluster may lack.
    pub fn of_some_clusters(news: Arc<Notify>) -> Self {
        Self {
            is_optional: true,
            ..Self::new(news)
        }
    }

    /// Whether this cluster has the kind.
    pub fn is_served(&self) -> bool {
        *self.hearing.borrow() != Hearing::NotServed
    }

    /// Returns a sandbox's cached object.
    pub fn get(&self, id: Uuid) -> Option<T> {
        self.seen().get(&id).cloned()
    }

    /// Locks the cache. Other users block until the guard is dropped.
    pub fn seen(&self) -> MutexGuard<'_, HashMap<Uuid, T>> {
        // Poisoning is harmless, because no update can be left incomplete.
        self.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The reason why the cache is not current, or `None` if it is.
    pub fn silence(&self) -> Option<String> {
        match &*self.hearing.borrow() {
            Hearing::NotYet => Some("the cluster has not responded yet".to_owned()),
            Hearing::Good | Hearing::NotServed => None,
            Hearing::Lost(reason) => Some(reason.clone()),
        }
    }

    /// Waits for the first response or failure.
    pub async fn first_word(&self) {
        let mut hearing = self.hearing.subscribe();
        // Cannot fail, because `self` owns the sender.
        let _ = hearing.wait_for(|it| *it != Hearing::NotYet).await;
    }

    /// Watches the objects forever, reconnecting with a backoff.
    pub async fn follow<K: Kind>(&self, objects: Api<K>)
    where
        T: From<K>,
    {
        let mut pauses = Pauses::new(FIRST_PAUSE, LONGEST_PAUSE);
        loop {
            let began_at = Instant::now();
            if let Err(error) = self.listen(objects.clone()).await {
                self.note::<K>(error);
            }
            sleep(pauses.after(began_at.elapsed())).await;
        }
    }

    fn note<K: Kind>(&self, error: watcher::Error) {
        let error = match error {
            watcher::Error::InitialListFailed(error)
            | watcher::Error::WatchStartFailed(error)
            | watcher::Error::WatchFailed(error) => error,
            watcher::Error::WatchError(status) => kube::Error::Api(status),
            other => kube::Error::Service(other.into()),
        };
        let code = match &error {
            kube::Error::Api(status) => status.code,
            _ => 0,
        };
        if code == GONE {
            return;
        }
        if self.is_optional && NOT_SERVED.contains(&code) {
            self.seen().clear();
            self.hearing.send_replace(Hearing::NotServed);
            return;
        }
        let (plural, words) = (K::plural(&()), in_words(error).to_string());
        tracing::warn!("cannot watch the {plural} of the cluster: {words}");
        self.hearing.send_replace(Hearing::Lost(words));
    }

    /// Lists the objects, then applies each change until the first error.
    async fn listen<K: Kind>(&self, objects: Api<K>) -> Result<(), watcher::Error>
    where
        T: From<K>,
    {
        let wanted = watcher::Config::default().labels(OURS).timeout(WATCH);
        let mut events = std::pin::pin!(watcher(objects, wanted));
        let mut listed = HashMap::new();
        let mut limit = ANSWER;
        loop {
            let event = match timeout(limit, events.try_next()).await {
                Ok(Ok(Some(event))) => event,
                Ok(Err(error)) => return Err(error),
                Err(_) if limit == ANSWER => return Err(timed_out()),
                Ok(Ok(None)) | Err(_) => return Ok(()),
            };
            match event {
                Event::Init => listed.clear(),
                Event::InitApply(object) => listed.extend(part(object)),
                Event::InitDone => {
                    *self.seen() = std::mem::take(&mut listed);
                    self.hearing.send_replace(Hearing::Good);
                    limit = QUIET;
                }
                Event::Apply(object) => self.seen().extend(part(object)),
                Event::Delete(object) => {
                    if let Some((id, _)) = part::<K, T>(object) {
                        self.seen().remove(&id);
                    }
                }
            }
            self.news.notify_one();
        }
    }
}

/// Pairs an object with its sandbox ID. Ignores an object whose name is not a canonical UUID,
/// whatever its labels.
fn part<K: Kind, T: From<K>>(object: K) -> Option<(Uuid, T)> {
    let name = object.meta().name.as_ref()?;
    let id: Uuid = name.parse().ok()?;
    let is_ours = id.to_string() == *name;
    is_ours.then(|| (id, object.into()))
}

fn timed_out() -> watcher::Error {
    let error = std::io::Error::from(std::io::ErrorKind::TimedOut);
    watcher::Error::InitialListFailed(kube::Error::Service(error.into()))
}
