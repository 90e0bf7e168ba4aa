//! The runner that creates and removes sandboxes as pods.

use std::sync::Arc;
use std::time::Duration;

use devart_kit::sandbox::{
    Command, Desired, Logs, LogsWanted, Observed, Phase, Runner, RunnerError, Running, Status,
};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::api::{DeleteParams, Preconditions};
use secrecy::SecretString;
use time::OffsetDateTime;
use tokio::time::{Instant, timeout};
use uuid::Uuid;

use crate::agent_sandbox::{Keeper, SeenKeeper};
use crate::cache::{Cache, without_pod};
use crate::cluster::{Cluster, Kind};
use crate::egress::Reach;
use crate::exec;
use crate::images::{self, Image, Looks};
use crate::logs;
use crate::manifest::Manifest;
use crate::ownership::Ownership;
use crate::pod::SeenPod;
use crate::prerequisites::{Found, Prerequisites, Volumes};
use crate::watched::Watched;

/// How long to wait for the cluster's first response at startup.
const FIRST_LOOK: Duration = Duration::from_secs(3);

/// The failure reason for a suspended sandbox without a volume, whose files are lost with its pod.
const FILES_ARE_GONE: &str = "it was suspended, and this cluster has no volumes to preserve \
     its files (KUBERNETES_STORAGE_CLASS)";

/// Runs sandboxes in one namespace.
pub struct Kubernetes {
    cluster: Cluster,
    ground: Arc<Prerequisites>,
    sight: Arc<Cache>,
    signature: Ownership,
    looks: Looks,
    longest_life: Duration,
}

impl Kubernetes {
    pub fn new(
        cluster: Cluster,
        ground: Arc<Prerequisites>,
        sight: Arc<Cache>,
        longest_life: Duration,
    ) -> Self {
        Self {
            signature: Ownership::new(cluster.clone()),
            looks: Looks::default(),
            cluster,
            ground,
            sight,
            longest_life,
        }
    }

    async fn make(&self, desired: &Desired) -> Result<Observed, RunnerError> {
        let found = self.ground.found();
        if let Some(trouble) = &found.trouble {
            return Err(RunnerError::Later(trouble.clone()));
        }
        if desired.image == "host" {
            let words = "the image host is not available in a cluster: specify a container image, \
                 or set sandbox_image to one";
            return Err(RunnerError::Refused(words.to_owned()));
        }
        let made = self.make_by_digest(desired, &found).await;
        made.map_err(|error| match desired.started_at {
            // Retry a failed resume: the cause may be temporary, and failing would lose the files.
            Some(_) => RunnerError::Later(error.to_string()),
            None => error,
        })
    }

    /// Creates the sandbox once its image is resolved.
    async fn make_by_digest(
        &self,
        desired: &Desired,
        found: &Found,
    ) -> Result<Observed, RunnerError> {
        let waits = Observed::new(desired.id, Phase::Provisioning);
        let image = match self.image(desired, found).await? {
            Image::Known(image) => image,
            Image::Awaited(reason) => return Ok(Observed { reason, ..waits }),
        };
        let desired = Desired {
            image,
            ..desired.clone()
        };
        self.make_objects(&desired, found).await?;
        Ok(Observed {
            generation: Some(desired.generation),
            ..waits
        })
    }

    /// Resolves the sandbox's image to a digest.
    async fn image(&self, desired: &Desired, found: &Found) -> Result<Image, RunnerError> {
        let name = &*desired.image;
        if name.contains('@') {
            return Ok(Image::Known(name.to_owned()));
        }
        let class = desired.runtime_class.as_deref();
        let (id, pod) = images::registry_look(name, class, found.has_own_users);
        let Some(mut look) = self.await_look(desired.id, id, &pod).await? else {
            return Ok(Image::Awaited(None));
        };
        if look.has_pull_error {
            let pod = images::look(name, class, found.has_own_users);
            let cached = self.await_look(desired.id, images::look_id(name, class), &pod);
            look = cached.await?.unwrap_or(look);
        }
        images::told(name, &look, OffsetDateTime::now_utc())
    }

    /// Returns an image inspection pod for a sandbox. If it is missing, creates it and returns
    /// `None`.
    async fn await_look(
        &self,
        sandbox: Uuid,
        id: Uuid,
        pod: &serde_json::Value,
    ) -> Result<Option<SeenPod>, RunnerError> {
        self.looks.wait(sandbox, id, Instant::now());
        let seen = self.sight.pods.get(id);
        if seen.is_none() {
            self.cluster.apply::<Pod>(id, pod).await?;
        }
        Ok(seen.map(|it| self.sight.warnings.explain(it)))
    }

    /// Deletes the image inspection pods that are not needed.
    async fn remove_old_looks(&self) {
        let outdated = self.looks.outdated(&self.sight.looks(), Instant::now());
        for id in outdated {
            let how = DeleteParams::default().grace_period(0);
            if let Err(error) = self.cluster.remove::<Pod>(&id.to_string(), &how).await {
                tracing::warn!("cannot delete an image inspection pod: {error}");
            }
        }
    }

    /// Creates the sandbox's objects. The pod comes last, because it depends on the others.
    async fn make_objects(&self, desired: &Desired, found: &Found) -> Result<(), RunnerError> {
        let id = desired.id;
        let reach = Reach::of(&self.cluster, &desired.egress, found.own.as_deref()).await?;
        let has_claim = self.sight.claims.get(id).is_some();
        let manifest = Manifest {
            desired,
            reach: &reach,
            has_volume: has_claim || found.volumes != Volumes::None,
            has_own_users: found.has_own_users,
            longest_life: self.longest_life,
        };
        // An existing volume claim is kept, even if the settings have changed.
        if let Volumes::Of(class) = &found.volumes
            && !has_claim
        {
            let claim = manifest.claim(class.as_deref());
            self.cluster
                .apply::<PersistentVolumeClaim>(id, &claim)
                .await?;
        }
        if !reach.rules.is_empty() {
            if self.pod(id).await?.is_some() || self.keeper(id).await?.is_some() {
                // Just created and not cached yet. Keep the policy, which matches its hosts file.
                return Ok(());
            }
            let policy = manifest.policy();
            self.cluster.apply::<NetworkPolicy>(id, &policy).await?;
        }
        if !self.sight.keepers.is_served() {
            return self.cluster.apply::<Pod>(id, &manifest.pod()).await;
        }
        // Dry-run the pod first, because the controller would retry a rejected pod forever.
        self.cluster.try_out::<Pod>(&manifest.pod()).await?;
        self.cluster.apply::<Keeper>(id, &manifest.keeper()).await
    }

    /// Finds a sandbox's object. A cache miss is confirmed with the API server, because absence has
    /// consequences and the cache may be stale after a partition or a change of leader.
    async fn look_for<K, T>(&self, seen: &Watched<T>, id: Uuid) -> Result<Option<T>, RunnerError>
    where
        K: Kind,
        T: From<K> + Clone,
    {
        match seen.get(id) {
            None if seen.is_served() => Ok(self.cluster.find::<K>(id).await?.map(T::from)),
            found => Ok(found),
        }
    }

    async fn pod(&self, id: Uuid) -> Result<Option<SeenPod>, RunnerError> {
        self.look_for::<Pod, _>(&self.sight.pods, id).await
    }

    async fn keeper(&self, id: Uuid) -> Result<Option<SeenKeeper>, RunnerError> {
        self.look_for::<Keeper, _>(&self.sight.keepers, id).await
    }

    fn observed(&self, id: Uuid, pod: &SeenPod) -> Observed {
        let pod = self.sight.warnings.explain(pod.clone());
        pod.observed(id, self.cluster.namespace(), OffsetDateTime::now_utc())
    }

    /// Records a new generation on an existing pod. Only the expiry can change, and the database
    /// enforces that.
    async fn follow(&self, pod: &SeenPod, desired: &Desired) -> Result<Observed, RunnerError> {
        let (id, generation) = (desired.id, desired.generation);
        self.cluster
            .note::<Pod>(&id.to_string(), generation)
            .await?;
        Ok(Observed {
            generation: Some(generation),
            ..self.observed(id, pod)
        })
    }

    /// Removes the scheduling gate of a keeper's pod. Deletes the pod instead if the keeper is
    /// stale.
    async fn begin(&self, pod: &SeenPod, desired: &Desired) -> Result<Observed, RunnerError> {
        let (id, generation) = (desired.id, desired.generation);
        let keeper = self.keeper(id).await?;
        if !keeper.is_some_and(|it| it.is_for(desired)) {
            return self.end_earlier(pod, desired).await;
        }
        self.cluster.begin(&id.to_string(), generation).await?;
        Ok(Observed {
            generation: Some(generation),
            ..Observed::new(id, Phase::Provisioning)
        })
    }

    /// Deletes a pod left over from an earlier start.
    async fn end_earlier(&self, pod: &SeenPod, desired: &Desired) -> Result<Observed, RunnerError> {
        self.end(desired.id, pod, desired.grace()).await?;
        let waits = Observed::new(desired.id, Phase::Provisioning);
        Ok(waits.because("its previous pod is still terminating"))
    }

    /// Waits for a keeper to create its pod. Deletes a keeper left over from an earlier start.
    async fn await_pod(
        &self,
        keeper: &SeenKeeper,
        desired: &Desired,
    ) -> Result<Observed, RunnerError> {
        if !keeper.is_for(desired) {
            self.remove_keeper(desired.id).await?;
        }
        let waits = Observed::new(desired.id, Phase::Provisioning);
        Ok(waits.because(&keeper.why_no_pod))
    }

    /// Deletes the pod and keeps its volume.
    async fn suspend(&self, desired: &Desired) -> Result<Observed, RunnerError> {
        let id = desired.id;
        let claim = self.look_for::<PersistentVolumeClaim, _>(&self.sight.claims, id);
        let has_claim = claim.await?.is_some();
        let pod = self.pod(id).await?;
        // The claim may reach the cache later than its pod.
        let has_volume = has_claim || pod.as_ref().is_some_and(|it| it.has_volume);
        let loses_files = desired.started_at.is_some() && !has_volume;
        if let Some(pod) = &pod {
            self.end(id, pod, desired.grace()).await?;
            if !loses_files {
                return Ok(Observed::new(id, Phase::Terminating));
            }
        }
        // The egress list is resolved again on resume.
        self.remove_keeper(id).await?;
        self.remove_policy(id).await?;
        if has_claim {
            // This comes last, because the annotation marks the suspension as complete.
            let (name, generation) = (id.to_string(), desired.generation);
            let noted = self
                .cluster
                .note::<PersistentVolumeClaim>(&name, generation);
            noted.await?;
        }
        let observed = match loses_files {
            true => Observed::new(id, Phase::Failed).because(FILES_ARE_GONE),
            false => Observed::new(id, Phase::Suspended),
        };
        Ok(Observed {
            generation: Some(desired.generation),
            ..observed
        })
    }

    /// Deletes a pod, unless it is already being deleted.
    async fn end(&self, id: Uuid, pod: &SeenPod, grace: Duration) -> Result<(), RunnerError> {
        // Delete the keeper first, or it would create a replacement pod.
        self.remove_keeper(id).await?;
        // A zero grace period would remove the pod object while its processes may still run.
        let mut grace = grace.max(Duration::from_secs(1));
        if let Some(ending) = pod.ending {
            if ending.is_forgotten(OffsetDateTime::now_utc()) {
                grace = Duration::ZERO;
            } else if ending.grace <= grace {
                return Ok(());
            }
        }
        let seconds = u32::try_from(grace.as_secs()).unwrap_or(u32::MAX);
        let this_one = Preconditions {
            uid: pod.uid.clone(),
            ..Preconditions::default()
        };
        let how = DeleteParams::default().grace_period(seconds);
        let how = how.preconditions(this_one);
        self.cluster.remove::<Pod>(&id.to_string(), &how).await
    }

    async fn remove_keeper(&self, id: Uuid) -> Result<(), RunnerError> {
        if self.sight.keepers.get(id).is_none_or(|it| it.is_ending) {
            return Ok(());
        }
        let how = DeleteParams::default();
        let name = id.to_string();
        self.cluster.remove::<Keeper>(&name, &how).await
    }

    async fn remove_policy(&self, id: Uuid) -> Result<(), RunnerError> {
        if self.sight.policies.get(id).is_none() {
            return Ok(());
        }
        let how = DeleteParams::default();
        let name = id.to_string();
        self.cluster.remove::<NetworkPolicy>(&name, &how).await
    }

    /// Fails unless the sandbox is running.
    async fn require_running(&self, id: Uuid) -> Result<(), RunnerError> {
        let is_running = |pod: &SeenPod| self.observed(id, pod).phase == Phase::Running;
        if self.sight.pods.get(id).as_ref().is_some_and(is_running) {
            return Ok(());
        }
        // The cache may lag behind the leader, which may already have seen the pod start.
        let pod = self.cluster.find::<Pod>(id).await?.map(SeenPod::from);
        let observed = self.observed(id, &pod.ok_or(RunnerError::NotFound)?);
        if observed.phase == Phase::Running {
            return Ok(());
        }
        let reason = observed.reason.as_ref().map(|it| it.as_str());
        let words = ["it is not running"].into_iter().chain(reason);
        let words: Vec<_> = words.collect();
        Err(RunnerError::WrongState(words.join(": ")))
    }
}

impl Runner for Kubernetes {
    const NAME: &'static str = "kubernetes";

    async fn trouble(&self) -> Option<String> {
        // Wait briefly, so that an empty cache at startup is not reported as a problem.
        let known = async { tokio::join!(self.ground.first_look(), self.sight.first_word()) };
        let _ = timeout(FIRST_LOOK, known).await;
        let trouble = self.ground.found().trouble;
        match trouble.or_else(|| self.sight.silence()) {
            None => self.signature.trouble().await,
            trouble => trouble,
        }
    }

    fn enforced(&self) -> String {
        self.ground.found().enforced()
    }

    async fn observe(&self) -> Result<Vec<Observed>, RunnerError> {
        let found = self.ground.found();
        if !found.is_ours {
            // Another database's sandboxes would be treated as orphans.
            return Err(RunnerError::Later(found.trouble.unwrap_or_default()));
        }
        let all = self.sight.all(self.cluster.namespace())?;
        self.signature.renew().await?;
        self.remove_old_looks().await;
        Ok(all)
    }

    async fn look(&self, id: Uuid) -> Result<Option<Observed>, RunnerError> {
        // This is never called for a sandbox that is still waiting to be created.
        self.looks.leave(id);
        if let Some(pod) = self.cluster.find::<Pod>(id).await? {
            return Ok(Some(self.observed(id, &SeenPod::from(pod))));
        }
        let claim = self.cluster.find::<PersistentVolumeClaim>(id).await?;
        Ok(claim.map(|it| without_pod(id, it.into())))
    }

    async fn apply(&self, desired: &Desired) -> Result<Observed, RunnerError> {
        let id = desired.id;
        let pod = match desired.status {
            Status::Suspended => return self.suspend(desired).await,
            // The cache suffices here, because creating an existing pod again has no effect.
            Status::Requested | Status::Provisioning => self.sight.pods.get(id),
            _ => self.pod(id).await?,
        };
        let is_running = desired.status == Status::Running;
        // A gated pod is a replacement, not the pod that ran.
        let pod = pod.filter(|it| !(is_running && it.waits_to_begin()));
        match pod {
            Some(pod) if pod.ending.is_some() || pod.has_ended() => {
                self.end_earlier(&pod, desired).await
            }
            Some(pod) if pod.waits_to_begin() => self.begin(&pod, desired).await,
            Some(pod) => self.follow(&pod, desired).await,
            // Never silently recreate a sandbox whose processes were lost.
            None if is_running => Ok(Observed::new(id, Phase::Missing)),
            None => match self.sight.keepers.get(id) {
                Some(keeper) => self.await_pod(&keeper, desired).await,
                None => self.make(desired).await,
            },
        }
    }

    async fn remove(&self, id: Uuid, grace: Duration) -> Result<Observed, RunnerError> {
        if let Some(pod) = self.pod(id).await? {
            self.end(id, &pod, grace).await?;
            return Ok(Observed::new(id, Phase::Terminating));
        }
        let claim = self.sight.claims.get(id);
        let has_keeper = self.sight.keepers.get(id).is_some();
        if claim.is_none() && !has_keeper && self.sight.policies.get(id).is_none() {
            return Ok(Observed::new(id, Phase::Terminated));
        }
        self.remove_keeper(id).await?;
        self.remove_policy(id).await?;
        if claim.is_some_and(|it| !it.is_ending) {
            let how = DeleteParams::default();
            let name = id.to_string();
            let removed = self.cluster.remove::<PersistentVolumeClaim>(&name, &how);
            removed.await?;
        }
        Ok(Observed::new(id, Phase::Terminating))
    }

    async fn changed(&self) {
        self.sight.changed().await;
    }

    async fn deliver(&self, id: Uuid, token: &SecretString) -> Result<(), RunnerError> {
        self.require_running(id).await?;
        exec::deliver(&self.cluster.all(), id, token).await
    }

    async fn exec(&self, id: Uuid, command: &Command) -> Result<Running, RunnerError> {
        self.require_running(id).await?;
        exec::run(&self.cluster.all(), id, command).await
    }

    async fn logs(&self, id: Uuid, wanted: LogsWanted) -> Result<Logs, RunnerError> {
        logs::read(&self.cluster.all(), id, wanted).await
    }
}
