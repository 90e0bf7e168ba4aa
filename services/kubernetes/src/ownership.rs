//! A lease in the cluster that allows only one bridge to manage the namespace.
//!
//! The database elects a leader among its own bridges, but cannot see a physical copy of itself: a
//! restored disk, or a replica promoted while the primary still runs. The bridge of each copy would
//! treat the other's sandboxes as orphans. So the leader regularly writes a signature to the
//! namespace, and no bridge acts while another one's signature keeps changing.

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

/// The ConfigMap key of the signature: a process ID and a counter.
const SIGNED_BY: &str = "signed-by";

/// How often the leader renews its signature.
const INTERVAL: Duration = Duration::from_secs(4);

/// A signature expires after this time without a change. The database uses the same timeout.
const SILENCE: Duration = Duration::from_secs(15);

/// The timeout for reading and writing the signature, which blocks the reconcile loop.
const TIMEOUT: Duration = Duration::from_secs(5);

/// The signature of this process.
pub struct Ownership {
    cluster: Cluster,
    own: String,
    seen: Mutex<Seen>,
}

#[derive(Default)]
struct Seen {
    /// Another process's signature, and when it was first seen.
    other: Option<(String, Instant)>,
    /// When this process last signed.
    signed_at: Option<Instant>,
    /// How many times this process has signed.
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

    /// A user-facing reason why this process may not act, or `None` if it may. Call this regularly,
    /// because it is how an expired signature is detected.
    pub async fn trouble(&self) -> Option<String> {
        let looked = in_time(async { self.look().await.map(drop) }).await;
        looked.err().map(|error| error.to_string())
    }

    /// Renews the signature if that is due. Always checks the current one first, because this
    /// process or its machine may have been paused without noticing.
    ///
    /// # Errors
    /// When another bridge holds the lease or the cluster does not respond. The caller must not
    /// act.
    pub async fn renew(&self) -> Result<(), RunnerError> {
        in_time(async {
            // If the ConfigMap is missing, the prerequisites check recreates it.
            let version = self.look().await?;
            let signed_at = self.seen().signed_at;
            match version.filter(|_| signed_at.is_none_or(|it| it.elapsed() >= INTERVAL)) {
                Some(version) => self.sign(&version).await,
                None => Ok(()),
            }
        })
        .await
    }

    /// Returns the ConfigMap's resource version, if it exists. Fails if another bridge holds the
    /// lease.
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

    /// Whether another process's signature has expired.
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

    /// Writes the signature. Fails if the ConfigMap has changed since `version`.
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
        // Poisoning is harmless, because no update can be left incomplete.
        self.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn in_time<T>(work: impl Future<Output = Result<T, RunnerError>>) -> Result<T, RunnerError> {
    timeout(TIMEOUT, work).await.unwrap_or_else(|_| {
        let words = "timed out checking which bridge manages the namespace";
        Err(RunnerError::Later(words.to_owned()))
    })
}
