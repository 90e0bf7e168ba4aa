//! Who looks after the sandboxes of the namespace, as the cluster itself knows it.
//!
//! The database says which bridge acts, of those that ask it. It knows nothing of a copy of itself: a
//! disk that was restored beside the first, or a replica that was promoted while that still ran. The
//! bridge of each would take the sandboxes of the other for orphans. So whoever acts signs in the
//! namespace again and again, and nobody acts where somebody else does.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use devart_kit::sandbox::RunnerError;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Patch, PatchParams};
use serde_json::json;
use tokio::time::{Instant, timeout};
use uuid::Uuid;

use crate::cluster::Cluster;
use crate::notes;
use crate::refusal::in_words;

/// Where it stands among the notes: who, and a number that changes each time.
const SIGNED_BY: &str = "signed-by";

/// How often whoever acts signs.
const INTERVAL: Duration = Duration::from_secs(4);

/// Who has not signed for so long is gone. It is the database's measure, too.
const SILENCE: Duration = Duration::from_secs(15);

/// For the cluster to show and to take one. All else waits meanwhile.
const PATIENCE: Duration = Duration::from_secs(5);

/// The signature of this process.
pub struct Ownership {
    cluster: Cluster,
    own: String,
    seen: Mutex<Seen>,
}

#[derive(Default)]
struct Seen {
    /// Somebody else's, and since when it stands there.
    other: Option<(String, Instant)>,
    /// When this process has signed.
    signed_at: Option<Instant>,
    /// How often.
    count: u64,
}

impl Ownership {
    pub fn new(cluster: Cluster) -> Self {
        Self {
            cluster,
            own: Uuid::new_v4().to_string(),
            seen: Mutex::default(),
        }
    }

    /// Why this process may not act, in words for people; none when it may. To be asked again and
    /// again: that is how the silence of others is noticed.
    pub async fn trouble(&self) -> Option<String> {
        let looked = in_time(async { self.look().await.map(drop) }).await;
        looked.err().map(|error| error.to_string())
    }

    /// Signs, unless that was done a moment ago, and looks in any case: this process may have been
    /// away since, with its machine, and would not notice.
    ///
    /// # Errors
    /// When somebody else signs, or the cluster does not answer: then nothing may be done.
    pub async fn renew(&self) -> Result<(), RunnerError> {
        in_time(async {
            // Without notes: whoever looks after them recreates them.
            let version = self.look().await?;
            let signed_at = self.seen().signed_at;
            match version.filter(|_| signed_at.is_none_or(|it| it.elapsed() >= INTERVAL)) {
                Some(version) => self.sign(&version).await,
                None => Ok(()),
            }
        })
        .await
    }

    /// The version of the notes, if there are any, when nobody else signs them.
    async fn look(&self) -> Result<Option<String>, RunnerError> {
        let notes = self.cluster.all::<ConfigMap>();
        let Some(notes) = notes.get_opt(notes::NAME).await.map_err(in_words)? else {
            return Ok(None);
        };
        let signed = notes.data.and_then(|mut it| it.remove(SIGNED_BY));
        let signed = signed.unwrap_or_default();
        if signed.is_empty() || signed.starts_with(&self.own) || self.is_silent(signed) {
            return Ok(notes.metadata.resource_version);
        }
        let namespace = self.cluster.namespace();
        Err(RunnerError::Later(format!(
            "another bridge manages the sandboxes of the namespace {namespace}. A copy of this \
             database needs its own namespace (KUBERNETES_NAMESPACE)"
        )))
    }

    /// Whether somebody else's signature has not changed for long.
    fn is_silent(&self, signed: String) -> bool {
        let mut seen = self.seen();
        match &seen.other {
            Some((other, since)) if *other == signed => since.elapsed() >= SILENCE,
            _ => {
                seen.other = Some((signed, Instant::now()));
                false
            }
        }
    }

    /// Nobody else may have written there since that version.
    async fn sign(&self, version: &str) -> Result<(), RunnerError> {
        let (began_at, count) = (Instant::now(), self.seen().count + 1);
        let signature = json!({
            "metadata": {"resourceVersion": version},
            "data": {SIGNED_BY: format!("{} {count}", self.own)},
        });
        let notes = self.cluster.all::<ConfigMap>();
        let (as_usual, signature) = (PatchParams::default(), Patch::Merge(signature));
        let signed = notes.patch(notes::NAME, &as_usual, &signature).await;
        signed.map_err(in_words)?;
        let mut seen = self.seen();
        seen.signed_at = Some(began_at);
        seen.count = count;
        Ok(())
    }

    fn seen(&self) -> MutexGuard<'_, Seen> {
        // Nothing is left half written.
        self.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn in_time<T>(work: impl Future<Output = Result<T, RunnerError>>) -> Result<T, RunnerError> {
    timeout(PATIENCE, work).await.unwrap_or_else(|_| {
        let words = "timed out checking which bridge manages the namespace";
        Err(RunnerError::Later(words.to_owned()))
    })
}
