//! Caches the cluster objects of all sandboxes: pods, keepers, volume claims and network policies.

use std::collections::HashMap;
use std::sync::Arc;

use devart_kit::sandbox::{Observed, Phase, RunnerError};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use time::OffsetDateTime;
use tokio::sync::Notify;
use tokio_util::task::AbortOnDropHandle;
use uuid::Uuid;

use crate::agent_sandbox::{Keeper, SeenKeeper};
use crate::cluster::{Cluster, Kind, generation};
use crate::pod::SeenPod;
use crate::warnings::Warnings;
use crate::watched::Watched;

/// The cached objects, by kind.
pub struct Cache {
    pub pods: Arc<Watched<SeenPod>>,
    pub keepers: Arc<Watched<SeenKeeper>>,
    pub claims: Arc<Watched<Rest>>,
    pub policies: Arc<Watched<Rest>>,
    pub warnings: Arc<Warnings>,
    news: Arc<Notify>,
}

/// A sandbox's volume claim or network policy, which can exist without a pod.
#[derive(Debug, Clone, Copy)]
pub struct Rest {
    /// The generation at which the sandbox was suspended.
    generation: Option<i32>,
    /// Whether the object is being deleted.
    pub is_ending: bool,
}

impl From<PersistentVolumeClaim> for Rest {
    fn from(claim: PersistentVolumeClaim) -> Self {
        Self::of(&claim.metadata)
    }
}

impl From<NetworkPolicy> for Rest {
    fn from(policy: NetworkPolicy) -> Self {
        Self::of(&policy.metadata)
    }
}

impl Rest {
    fn of(meta: &ObjectMeta) -> Self {
        Self {
            generation: generation(meta),
            is_ending: meta.deletion_timestamp.is_some(),
        }
    }
}

impl Cache {
    pub fn new() -> Self {
        let news = Arc::new(Notify::new());
        Self {
            pods: Arc::new(Watched::new(Arc::clone(&news))),
            keepers: Arc::new(Watched::of_some_clusters(Arc::clone(&news))),
            claims: Arc::new(Watched::new(Arc::clone(&news))),
            policies: Arc::new(Watched::new(Arc::clone(&news))),
            warnings: Arc::default(),
            news,
        }
    }

    /// Watches the cluster until the handles are dropped.
    pub fn watch(&self, cluster: &Cluster) -> [AbortOnDropHandle<()>; 5] {
        let (warnings, pods) = (Arc::clone(&self.warnings), Arc::clone(&self.pods));
        let events = cluster.all();
        let explaining = tokio::spawn(async move { warnings.follow(&pods, events).await });
        [
            AbortOnDropHandle::new(explaining),
            follow::<_, Pod>(&self.pods, cluster),
            follow::<_, Keeper>(&self.keepers, cluster),
            follow::<_, PersistentVolumeClaim>(&self.claims, cluster),
            follow::<_, NetworkPolicy>(&self.policies, cluster),
        ]
    }

    /// Waits until the cache has changed since the previous call.
    pub async fn changed(&self) {
        self.news.notified().await;
    }

    /// Waits until the first listing of every kind has succeeded or failed.
    pub async fn first_word(&self) {
        self.pods.first_word().await;
        self.keepers.first_word().await;
        self.claims.first_word().await;
        self.policies.first_word().await;
    }

    /// The reason why the cache is not current, or `None` if it is.
    pub fn silence(&self) -> Option<String> {
        let silence = self.pods.silence().or_else(|| self.keepers.silence());
        let silence = silence.or_else(|| self.claims.silence());
        silence.or_else(|| self.policies.silence())
    }

    /// The image inspection pods.
    pub fn looks(&self) -> Vec<(Uuid, SeenPod)> {
        let pods = self.pods.seen();
        let looks = pods.iter().filter(|(_, pod)| pod.looks_at_image);
        looks.map(|(id, pod)| (*id, pod.clone())).collect()
    }

    /// Returns every sandbox that has at least one object.
    ///
    /// # Errors
    /// When the cache is not current, because unseen sandboxes would be reported as lost.
    pub fn all(&self, namespace: &str) -> Result<Vec<Observed>, RunnerError> {
        if let Some(silence) = self.silence() {
            return Err(RunnerError::Later(silence));
        }
        let now = OffsetDateTime::now_utc();
        let mut all: HashMap<Uuid, Observed> = HashMap::new();
        for (id, pod) in self.pods.seen().iter() {
            if !pod.looks_at_image {
                let pod = self.warnings.explain(pod.clone());
                all.insert(*id, pod.observed(*id, namespace, now));
            }
        }
        // Keepers take precedence: while one exists, a claim's generation must not mark the
        // suspension as complete.
        for id in self.keepers.seen().keys() {
            let nothing_runs = || Observed::new(*id, Phase::Suspended);
            all.entry(*id).or_insert_with(nothing_runs);
        }
        for rests in [&self.claims, &self.policies] {
            for (id, rest) in rests.seen().iter() {
                all.entry(*id).or_insert_with(|| without_pod(*id, *rest));
            }
        }
        Ok(all.into_values().collect())
    }
}

fn follow<T, K>(seen: &Arc<Watched<T>>, cluster: &Cluster) -> AbortOnDropHandle<()>
where
    T: From<K> + Clone + Send + 'static,
    K: Kind,
{
    let (seen, objects) = (Arc::clone(seen), cluster.all::<K>());
    AbortOnDropHandle::new(tokio::spawn(async move { seen.follow(objects).await }))
}

/// The state of a sandbox without a pod. It is suspended, or its creation was interrupted if no
/// generation is recorded.
pub fn without_pod(id: Uuid, rest: Rest) -> Observed {
    let phase = match rest.is_ending {
        true => Phase::Terminating,
        false => Phase::Suspended,
    };
    Observed {
        generation: rest.generation,
        ..Observed::new(id, phase)
    }
}
