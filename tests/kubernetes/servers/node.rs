//! A node that there is not: it takes all pods, says that they run, and lets commands run in them
//! as processes of this machine. It enforces network policies as far as all or nothing.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use futures::TryStreamExt;
use k8s_openapi::api::core::v1::{Event, Node as NodeObject, Pod};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::api::{
    DeleteParams, ListParams, Patch, PatchParams, PostParams, Preconditions, WatchEvent,
    WatchParams,
};
use kube::{Api, Client};
use serde_json::{Value, json};
use tokio::sync::{OnceCell, Semaphore};
use tokio::time::sleep;
use tokio_util::task::AbortOnDropHandle;

use super::container::Container;
use super::{Kubernetes, kubelet, names};

const NAME: &str = "node";

/// A pod whose image has this name never starts: the image cannot be pulled.
pub const MISSING_IMAGE: &str = "tests/missing";

/// The node cannot create a pod whose image begins like this, and says why only in an event.
pub const UNCREATED_IMAGE: &str = "tests/uncreated";

/// An image that is in the node's cache and in no registry.
pub const CACHED_IMAGE: &str = "tests/cached:1";

/// Pods of these images that look whether they reach somebody (`network-probe`) find this network cut
/// for everybody, or without anybody who enforces policies.
pub const CUT_OFF_IMAGE: &str = "tests/cut-off";
pub const UNGUARDED_IMAGE: &str = "tests/unguarded";

/// What it says of all images.
pub const DIGEST: &str = "sha256:0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a";

/// An address of the node that everybody could have.
pub const PUBLIC_ADDRESS: &str = "203.0.113.50";

/// For so many pods it does something at the same time.
const HANDS: usize = 32;

/// The node. Its pods stay as they are when it is dropped.
pub struct Node {
    inner: Arc<Inner>,
    _tasks: [AbortOnDropHandle<()>; 2],
}

pub(super) struct Inner {
    client: Client,
    dir: PathBuf,
    /// Pods that have been begun, and those that have been ended.
    begun: Mutex<HashSet<String>>,
    ended: Mutex<HashSet<String>>,
    containers: Mutex<Containers>,
    hands: Semaphore,
}

/// By namespace and name. They start when somebody wants something of them.
type Containers = HashMap<(String, String), Arc<OnceCell<Container>>>;

impl Node {
    /// The one node of a cluster.
    pub async fn join(cluster: &Kubernetes) -> Result<Self> {
        let client = cluster.client().await?;
        let dir = cluster.dir.join("node");
        std::fs::create_dir_all(&dir)?;
        let inner = Arc::new(Inner {
            client,
            dir,
            begun: Mutex::default(),
            ended: Mutex::default(),
            containers: Mutex::default(),
            hands: Semaphore::new(HANDS),
        });
        let (port, serving) = kubelet::serve(&cluster.certificate, Arc::clone(&inner)).await?;
        inner.register(port).await?;
        let watching = tokio::spawn(Arc::clone(&inner).watch());
        Ok(Self {
            inner,
            _tasks: [serving, AbortOnDropHandle::new(watching)],
        })
    }

    /// Says of a pod that it has failed, as a node does.
    pub async fn fail(&self, namespace: &str, pod: &str, reason: &str) -> Result<()> {
        let terminated = json!({"exitCode": 137, "reason": reason, "startedAt": now()});
        let status = status("Failed", json!({"terminated": terminated}));
        self.inner.say(namespace, pod, status).await
    }
}

impl Inner {
    async fn register(&self, port: u16) -> Result<()> {
        let nodes: Api<NodeObject> = Api::all(self.client.clone());
        let node = json!({"metadata": {"name": NAME}});
        let node: NodeObject = serde_json::from_value(node)?;
        match nodes.create(&PostParams::default(), &node).await {
            Err(kube::Error::Api(status)) if status.is_already_exists() => {}
            made => drop(made?),
        }
        let status = json!({"status": {
            "addresses": [
                {"type": "InternalIP", "address": "127.0.0.1"},
                {"type": "ExternalIP", "address": PUBLIC_ADDRESS},
            ],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": port}},
            "conditions": [{"type": "Ready", "status": "True"}],
            "runtimeHandlers": [{"name": "", "features": {"userNamespaces": true}}],
        }});
        let (as_usual, patch) = (PatchParams::default(), Patch::Merge(status));
        nodes.patch_status(NAME, &as_usual, &patch).await?;
        Ok(())
    }

    async fn watch(self: Arc<Self>) {
        loop {
            // The API server may be away.
            let _ = self.watch_once().await;
            sleep(Duration::from_millis(100)).await;
        }
    }

    async fn watch_once(self: &Arc<Self>) -> Result<()> {
        let pods: Api<Pod> = Api::all(self.client.clone());
        let all = pods.list(&ListParams::default()).await?;
        let version = all.metadata.resource_version.context("a version")?;
        for pod in all.items {
            self.tend_soon(pod);
        }
        let changes = pods.watch(&WatchParams::default(), &version).await?;
        let mut changes = std::pin::pin!(changes);
        while let Some(change) = changes.try_next().await? {
            match change {
                WatchEvent::Added(pod) | WatchEvent::Modified(pod) => self.tend_soon(pod),
                WatchEvent::Error(status) => bail!("{status}"),
                WatchEvent::Deleted(_) | WatchEvent::Bookmark(_) => {}
            }
        }
        Ok(())
    }

    /// Each pod begins once and ends once.
    fn tend_soon(self: &Arc<Self>, pod: Pod) {
        let uid = pod.metadata.uid.clone().unwrap_or_default();
        let is_ending = pod.metadata.deletion_timestamp.is_some();
        let mut gates = pod
            .spec
            .iter()
            .flat_map(|it| &it.scheduling_gates)
            .flatten();
        if !is_ending && gates.next().is_some() {
            // No node gets it before they are open.
            return;
        }
        let list = if is_ending { &self.ended } else { &self.begun };
        if !list.lock().expect("no panic").insert(uid.clone()) {
            return;
        }
        let node = Arc::clone(self);
        tokio::spawn(async move {
            loop {
                let done = match is_ending {
                    true => node.end(&pod).await,
                    false => node.begin(&pod).await,
                };
                match done {
                    // The API server may be away, and nobody tells of the pod again when it is back.
                    Err(error) if !is_missing(&error) => sleep(Duration::from_millis(200)).await,
                    _ => return,
                }
            }
        });
    }

    async fn begin(&self, pod: &Pod) -> Result<()> {
        let _hand = self.hands.acquire().await?;
        let (namespace, name) = names(pod)?;
        let spec = pod.spec.as_ref().context("a specification")?;
        if spec.node_name.is_none() {
            let pods: Api<Pod> = Api::namespaced(self.client.clone(), &namespace);
            let binding = json!({
                "apiVersion": "v1", "kind": "Binding", "metadata": {"name": name},
                "target": {"apiVersion": "v1", "kind": "Node", "name": NAME},
            });
            let bound = pods
                .create_subresource::<_, Value>("binding", &name, &PostParams::default(), &binding)
                .await;
            match bound {
                // It was bound before this node forgot it.
                Err(kube::Error::Api(status)) if status.code == 409 => {}
                bound => drop(bound?),
            }
        }
        let labels = pod.metadata.labels.as_ref();
        let component = labels.and_then(|it| it.get("app.kubernetes.io/component"));
        let image = spec.containers.first().and_then(|it| it.image.as_deref());
        let always_pulls = spec
            .containers
            .iter()
            .any(|it| it.image_pull_policy.as_deref() == Some("Always"));
        let status = match image {
            _ if component.is_some_and(|it| it == "network-probe") => {
                let reaches = match image {
                    Some(CUT_OFF_IMAGE) => false,
                    Some(UNGUARDED_IMAGE) => true,
                    _ => self.reaches(&namespace, pod).await?,
                };
                let (phase, exit_code) = if reaches {
                    ("Succeeded", 0)
                } else {
                    ("Failed", 1)
                };
                let end = json!({"exitCode": exit_code, "startedAt": now()});
                status(phase, json!({"terminated": end}))
            }
            Some(name) if name == MISSING_IMAGE || always_pulls && name == CACHED_IMAGE => {
                let waiting = json!({"reason": "ImagePullBackOff", "message": "not found"});
                status("Pending", json!({"waiting": waiting}))
            }
            Some(name) if name.starts_with(UNCREATED_IMAGE) => {
                self.warn(&namespace, pod).await?;
                let waiting = json!({"reason": "ContainerCreating"});
                status("Pending", json!({"waiting": waiting}))
            }
            _ => status("Running", json!({"running": {"startedAt": now()}})),
        };
        self.say(&namespace, &name, status).await
    }

    async fn warn(&self, namespace: &str, pod: &Pod) -> Result<()> {
        let (name, uid) = (&pod.metadata.name, &pod.metadata.uid);
        let event = serde_json::from_value(json!({
            "metadata": {"name": uid},
            "involvedObject": {"kind": "Pod", "namespace": namespace, "name": name, "uid": uid},
            "type": "Warning", "reason": "FailedCreatePodSandBox", "message": "no such runtime",
        }))?;
        let events: Api<Event> = Api::namespaced(self.client.clone(), namespace);
        match events.create(&PostParams::default(), &event).await {
            Err(kube::Error::Api(status)) if status.is_already_exists() => Ok(()),
            made => made.map(drop).map_err(Into::into),
        }
    }

    async fn end(&self, pod: &Pod) -> Result<()> {
        let (namespace, name) = names(pod)?;
        let key = (namespace.clone(), name.clone());
        let container = self.containers.lock().expect("no panic").remove(&key);
        if let Some(container) = container.as_ref().and_then(|it| it.get()) {
            let grace = pod.metadata.deletion_grace_period_seconds.unwrap_or(0);
            container.end(Duration::from_secs(grace.try_into()?)).await;
        }
        let pods: Api<Pod> = Api::namespaced(self.client.clone(), &namespace);
        let this_one = Preconditions {
            uid: pod.metadata.uid.clone(),
            ..Preconditions::default()
        };
        let at_once = DeleteParams::default().grace_period(0);
        match pods.delete(&name, &at_once.preconditions(this_one)).await {
            Err(kube::Error::Api(status)) if matches!(status.code, 404 | 409) => Ok(()),
            gone => gone.map(drop).map_err(Into::into),
        }
    }

    async fn say(&self, namespace: &str, pod: &str, status: Value) -> Result<()> {
        let pods: Api<Pod> = Api::namespaced(self.client.clone(), namespace);
        let (as_usual, patch) = (PatchParams::default(), Patch::Merge(status));
        pods.patch_status(pod, &as_usual, &patch).await?;
        Ok(())
    }

    /// The container of a pod, started now if it was not.
    pub async fn container(&self, namespace: &str, name: &str) -> Result<Arc<OnceCell<Container>>> {
        let key = (namespace.to_owned(), name.to_owned());
        let cell = Arc::clone(
            self.containers
                .lock()
                .expect("no panic")
                .entry(key)
                .or_default(),
        );
        cell.get_or_try_init(|| self.start(namespace, name)).await?;
        Ok(cell)
    }

    async fn start(&self, namespace: &str, name: &str) -> Result<Container> {
        let pods: Api<Pod> = Api::namespaced(self.client.clone(), namespace);
        let pod = pods.get(name).await?;
        let reaches = self.reaches(namespace, &pod).await?;
        Container::start(&pod, reaches, &self.dir).await
    }

    /// Whether a policy lets the pod reach anybody.
    async fn reaches(&self, namespace: &str, pod: &Pod) -> Result<bool> {
        let policies: Api<NetworkPolicy> = Api::namespaced(self.client.clone(), namespace);
        let labels = pod.metadata.labels.clone().unwrap_or_default();
        let policies = policies.list(&ListParams::default()).await?;
        let mut opening = policies
            .items
            .into_iter()
            .filter_map(|it| it.spec)
            .filter(|it| {
                let rules = it.egress.iter().flatten();
                rules.count() > 0
            });
        Ok(opening.any(|it| {
            let wanted: BTreeMap<String, String> = it
                .pod_selector
                .and_then(|it| it.match_labels)
                .unwrap_or_default();
            wanted
                .iter()
                .all(|(name, value)| labels.get(name) == Some(value))
        }))
    }
}

fn is_missing(error: &anyhow::Error) -> bool {
    let error = error.downcast_ref::<kube::Error>();
    matches!(error, Some(kube::Error::Api(status)) if status.code == 404)
}

fn status(phase: &str, state: Value) -> Value {
    let image = match state["waiting"] {
        Value::Null => format!("tests/any@{DIGEST}"),
        // It is not there.
        _ => String::new(),
    };
    let container = json!({
        "name": "sandbox", "image": "an image", "imageID": image, "ready": true,
        "restartCount": 0, "state": state,
    });
    json!({"status": {"phase": phase, "startTime": now(), "containerStatuses": [container]}})
}

fn now() -> Value {
    // In whole seconds, as Kubernetes has it.
    let now = time::OffsetDateTime::now_utc().replace_nanosecond(0);
    let now = now
        .expect("no nanoseconds")
        .format(&time::format_description::well_known::Rfc3339);
    json!(now.expect("a time"))
}
