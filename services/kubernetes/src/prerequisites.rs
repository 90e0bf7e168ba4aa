//! Checks the objects that the namespace needs before any pod, and the cluster's features. The
//! check repeats, because operators change clusters.
//!
//! The bridge creates none of these objects: the component that creates sandboxes must not control
//! their safeguards. They are defined in `services/deploy/kubernetes`.

use std::sync::Arc;
use std::time::Duration;

use devart_kit::db::Pool;
use devart_kit::sandbox::{Network, RunnerError};
use k8s_openapi::api::core::v1::{LimitRange, Namespace, Node, ResourceQuota};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::storage::v1::StorageClass;
use kube::Api;
use kube::api::ListParams;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::cluster::{COMPONENT, Cluster, Kind};
use crate::cluster_addresses;
use crate::config::Config;
use crate::network_probe::{Enforcement, probe};
use crate::notes::Notes;
use crate::policies;
use crate::refusal::{if_allowed, in_words};
use crate::user_namespaces::UserNamespaces;

const WHILE_GOOD: Duration = Duration::from_secs(60);
const WHILE_BAD: Duration = Duration::from_secs(3);

/// The timeouts for one check and for the probe, in case a network partition hangs a request. The
/// probe has its own shorter timeout while the cluster responds.
const LOOK: Duration = Duration::from_secs(60);
const PROBE: Duration = Duration::from_secs(400);

/// An inconclusive probe is repeated after this time. Its image pull may have failed, for example.
const BETWEEN_PROBES: Duration = Duration::from_secs(600);

/// The advice shown for any missing prerequisite.
const REMEDY: &str =
    "to create the required resources, run kubectl apply -k services/deploy/kubernetes";

const POD_SECURITY: &str = "pod-security.kubernetes.io/enforce";

/// The annotation that marks the default storage class.
const DEFAULT_CLASS: &str = "storageclass.kubernetes.io/is-default-class";

/// Provisioners that ignore the size of a claim: static volumes, and those of kind, k3s, minikube,
/// Docker Desktop and MicroK8s.
const WITHOUT_SIZE: [&str; 5] = [
    "kubernetes.io/no-provisioner",
    "rancher.io/local-path",
    "k8s.io/minikube-hostpath",
    "docker.io/hostpath",
    "microk8s.io/hostpath",
];

/// Monitors the prerequisites.
pub struct Prerequisites {
    cluster: Cluster,
    pool: Pool,
    storage_class: Option<String>,
    probe_image: Option<String>,
    user_namespaces: UserNamespaces,
    /// `None` before the first check.
    found: watch::Sender<Option<Found>>,
}

/// The result of a check.
#[derive(Debug, Clone)]
pub struct Found {
    /// The reason why no sandbox can be created, if any.
    pub trouble: Option<String>,
    /// Whether this database owns the namespace.
    pub is_ours: bool,
    pub volumes: Volumes,
    /// The provisioner of those volumes, if it is known.
    pub provisioner: Option<String>,
    /// Whether pods get their own user namespaces.
    pub has_own_users: bool,
    /// Whether the cluster enforces network policies.
    pub policies: Enforcement,
    /// Operators' policies that allow more traffic than the sandboxes' egress lists.
    pub openings: Vec<String>,
    /// The cluster's own networks. `None` if the bridge may not list them.
    pub own: Option<Arc<[Network]>>,
}

/// Where a sandbox's files are stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Volumes {
    /// In the pod, so they are lost with it.
    None,
    /// On volumes of this class, or of the cluster's default one.
    Of(Option<String>),
}

impl Prerequisites {
    pub fn new(cluster: Cluster, pool: Pool, config: &Config) -> Self {
        Self {
            cluster,
            pool,
            storage_class: config.storage_class().map(str::to_owned),
            probe_image: config.probe_image().map(str::to_owned),
            user_namespaces: config.kubernetes_user_namespaces,
            found: watch::Sender::new(None),
        }
    }

    /// The result of the last check.
    pub fn found(&self) -> Found {
        self.found.borrow().clone().unwrap_or_default()
    }

    /// Waits for the first check.
    pub async fn first_look(&self) {
        // Cannot fail, because `self` owns the sender.
        let _ = self.found.subscribe().wait_for(Option::is_some).await;
    }

    /// Runs the checks and the network probe forever.
    pub async fn tend(self: Arc<Self>) {
        tokio::join!(self.look_again_and_again(), self.find_out());
    }

    async fn look_again_and_again(&self) {
        loop {
            let before = self.found();
            let look = timeout(LOOK, self.look()).await;
            let look = look.unwrap_or_else(|_| Err(too_slow()));
            let found = look.unwrap_or_else(|error| Found {
                trouble: Some(error.to_string()),
                policies: Enforcement::Untried,
                ..before.clone()
            });
            let is_good = found.trouble.is_none();
            if let Some(trouble) = &found.trouble
                && found.trouble != before.trouble
            {
                tracing::warn!("cannot create sandboxes: {trouble}");
            }
            self.keep(found);
            sleep(if is_good { WHILE_GOOD } else { WHILE_BAD }).await;
        }
    }

    /// Stores a check's result. Keeps the last probe result if the check found none.
    fn keep(&self, found: Found) {
        self.found.send_modify(|last| {
            let policies = match found.policies {
                Enforcement::Untried => last.take().unwrap_or_default().policies,
                noted => noted,
            };
            *last = Some(Found { policies, ..found });
        });
    }

    async fn look(&self) -> Result<Found, RunnerError> {
        let policies = self.list::<NetworkPolicy>().await?;
        let missing = self.missing(&policies).await?;
        let nodes = self.nodes().await?;
        let own = match &nodes {
            Some(nodes) => cluster_addresses::look(&self.cluster, nodes).await?,
            None => None,
        };
        let notes = match &missing {
            None => Some(Notes::read(&self.cluster, &self.pool).await?),
            Some(_) => None,
        };
        let foreign = notes.as_ref().and_then(|it| it.foreign.clone());
        let (volumes, provisioner) = self.volumes().await?;
        Ok(Found {
            is_ours: foreign.is_none() && (notes.is_some() || self.found().is_ours),
            trouble: missing.or(foreign),
            volumes,
            provisioner,
            has_own_users: self.user_namespaces.are_used_on(&nodes.unwrap_or_default()),
            policies: notes.map(|it| it.policies).unwrap_or_default(),
            openings: policies::openings(&policies),
            own: own.map(Into::into),
        })
    }

    /// Describes the first missing prerequisite, if any.
    async fn missing(&self, policies: &[NetworkPolicy]) -> Result<Option<String>, RunnerError> {
        let name = self.cluster.namespace();
        let lacks = |what: &str| Ok(Some(format!("the namespace {name} {what} ({REMEDY})")));
        let namespaces: Api<Namespace> = Api::all(self.cluster.client());
        let Some(namespace) = namespaces.get_opt(name).await.map_err(in_words)? else {
            return lacks("does not exist");
        };
        let labels = namespace.metadata.labels.unwrap_or_default();
        if labels.get(POD_SECURITY).is_none_or(|it| it != "restricted") {
            return lacks("does not enforce the Pod Security standard restricted");
        }
        if self.list::<ResourceQuota>().await?.is_empty() {
            return lacks("has no ResourceQuota");
        }
        if self.list::<LimitRange>().await?.is_empty() {
            return lacks("has no LimitRange");
        }
        if !policies.iter().any(policies::denies_all) {
            return lacks("has no NetworkPolicy that denies all ingress and egress for all pods");
        }
        Ok(None)
    }

    async fn list<K: Kind>(&self) -> Result<Vec<K>, RunnerError> {
        // Skip the sandboxes' own objects, which are numerous and irrelevant here.
        let wanted = ListParams::default().labels(&format!("{COMPONENT}!=sandbox"));
        let found = self.cluster.all::<K>().list(&wanted).await;
        found.map(|it| it.items).map_err(in_words)
    }

    /// Where files are kept, and the provisioner of those volumes if it is known.
    async fn volumes(&self) -> Result<(Volumes, Option<String>), RunnerError> {
        let chosen = self.storage_class.as_deref();
        if chosen == Some("none") {
            return Ok((Volumes::None, None));
        }
        let classes: Api<StorageClass> = Api::all(self.cluster.client());
        let classes = if_allowed(classes.list(&ListParams::default()).await)?;
        let is_used = |class: &StorageClass| match chosen {
            Some(_) => class.metadata.name.as_deref() == chosen,
            None => {
                let notes = class.metadata.annotations.as_ref();
                notes.is_some_and(|it| it.get(DEFAULT_CLASS).is_some_and(|it| it == "true"))
            }
        };
        // Of several default classes, the cluster uses the newest.
        let class = classes.into_iter().flatten().filter(is_used);
        let class = class.max_by_key(|it| it.metadata.creation_timestamp.as_ref().map(|it| it.0));
        let volumes = match chosen.is_some() || class.is_some() {
            true => Volumes::Of(chosen.map(str::to_owned)),
            false => Volumes::None,
        };
        Ok((volumes, class.map(|it| it.provisioner)))
    }

    /// Lists the cluster's nodes. `None` if the bridge may not list them.
    async fn nodes(&self) -> Result<Option<Vec<Node>>, RunnerError> {
        let nodes: Api<Node> = Api::all(self.cluster.client());
        let nodes = if_allowed(nodes.list(&ListParams::default()).await)?;
        Ok(nodes.map(|it| it.items))
    }

    /// Probes network policy enforcement until the result is conclusive.
    async fn find_out(&self) {
        let Some(image) = &self.probe_image else {
            return;
        };
        let mut found = self.found.subscribe();
        loop {
            let is_good = |it: &Option<Found>| it.as_ref().is_some_and(|it| it.trouble.is_none());
            // Cannot fail, because `self` owns the sender.
            let _ = found.wait_for(is_good).await;
            if self.found().policies.is_known() {
                return;
            }
            let tried = timeout(PROBE, probe(&self.cluster, image)).await;
            match tried.unwrap_or_else(|_| Err(too_slow())) {
                Ok(Some(policies)) => self.note(policies).await,
                // The bridge that finished the probe records the result.
                Ok(None) => {}
                Err(error) => self.note(Enforcement::Unclear(error.to_string())).await,
            }
            sleep(BETWEEN_PROBES).await;
        }
    }

    /// Stores the probe's result, and records it in the cluster if it is conclusive.
    async fn note(&self, policies: Enforcement) {
        if let Err(error) = Notes::write(&self.cluster, &policies).await {
            tracing::warn!(%error, "cannot record which restrictions the cluster enforces: {error}");
        }
        self.found.send_modify(|last| {
            let found = last.take().unwrap_or_default();
            *last = Some(Found { policies, ..found });
        });
        let found = self.found();
        if found.policies != Enforcement::Enforced {
            tracing::warn!("{}", found.network());
        }
    }
}

fn too_slow() -> RunnerError {
    let words = "timed out waiting for the cluster or the database";
    RunnerError::Later(words.to_owned())
}

impl Default for Found {
    fn default() -> Self {
        Self {
            trouble: Some("the cluster has not responded yet".to_owned()),
            is_ours: false,
            volumes: Volumes::None,
            provisioner: None,
            has_own_users: false,
            policies: Enforcement::Untried,
            openings: Vec::new(),
            own: None,
        }
    }
}

impl Found {
    /// A user-facing description of the sandbox isolation, and of which parts were verified.
    pub fn enforced(&self) -> String {
        let users = match self.has_own_users {
            true => ", in its own user namespace unless it requests a runtime class",
            false => "",
        };
        let openings = match &*self.openings {
            [] => String::new(),
            names => format!(
                ". Other policies in the namespace allow additional traffic: {}",
                names.join(", ")
            ),
        };
        format!(
            "an unprivileged pod{users}; runtime class isolation was not verified. {}. {}{openings}",
            self.disk(),
            self.network()
        )
    }

    fn disk(&self) -> String {
        match (&self.volumes, self.provisioner.as_deref()) {
            (Volumes::None, _) => {
                "The disk limit is checked periodically, and a pod that exceeds it is evicted"
                    .to_owned()
            }
            (_, Some(name)) if WITHOUT_SIZE.contains(&name) => format!(
                "The disk limit is not enforced in /work: volumes of {name} ignore the requested \
                 size"
            ),
            (_, name) => format!(
                "The disk limit was not verified for /work: it is the size requested from {}, \
                 which may round it up or ignore it",
                name.unwrap_or("the storage class")
            ),
        }
    }

    fn network(&self) -> String {
        match &self.policies {
            Enforcement::Enforced => {
                "Network policies are enforced: of two probe pods, only the one allowed by a \
                 policy reached the cluster's API"
                    .to_owned()
            }
            Enforcement::Ignored => {
                "THIS CLUSTER DOES NOT ENFORCE NETWORK POLICIES: a probe pod with all egress \
                 denied reached its API, so sandboxes have unrestricted network access"
                    .to_owned()
            }
            Enforcement::Untried => {
                "It has not been tested whether this cluster enforces network policies".to_owned()
            }
            Enforcement::Unclear(reason) => {
                format!("It is unknown whether this cluster enforces network policies: {reason}")
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disk_limit_is_reported_only_where_enforced() {
        let enforced = |volumes, provisioner: Option<&str>| {
            let found = Found {
                volumes,
                provisioner: provisioner.map(str::to_owned),
                ..Found::default()
            };
            found.enforced()
        };
        assert!(enforced(Volumes::None, None).contains("is evicted"));
        for (provisioner, words) in [
            (Some("rancher.io/local-path"), "limit is not enforced"),
            (Some("ebs.csi.aws.com"), "limit was not verified"),
            (None, "limit was not verified"),
        ] {
            let enforced = enforced(Volumes::Of(None), provisioner);
            assert!(enforced.contains(words), "{enforced}");
        }
    }

    #[test]
    fn untested_network_policies_are_not_reported_as_enforced() {
        let found = |policies| Found {
            policies,
            ..Found::default()
        };
        let untried = found(Enforcement::Untried).enforced();
        assert!(untried.contains("It has not been tested"), "{untried}");
        let unclear = found(Enforcement::Unclear("why".to_owned())).enforced();
        assert!(
            unclear.ends_with("enforces network policies: why"),
            "{unclear}"
        );
        let opened = Found {
            openings: vec!["for-debugging".to_owned()],
            ..found(Enforcement::Enforced)
        };
        let opened = opened.enforced();
        assert!(opened.contains("are enforced"), "{opened}");
        assert!(
            opened.ends_with("in the namespace allow additional traffic: for-debugging"),
            "{opened}"
        );
    }
}
