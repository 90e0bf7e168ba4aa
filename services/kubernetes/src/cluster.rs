//! The cluster, as far as the bridge has to do with it: one namespace, and few things beside it.

use devart_kit::sandbox::RunnerError;
use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::api::{DeleteParams, ListParams, Patch, PatchParams, PostParams, Request};
use kube::{Api, Client, Resource};
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::agent_sandbox::open_gate;
use crate::refusal::in_words;

/// What carries these labels is a sandbox of devart's. Nothing else is looked at, or touched.
pub const OURS: &str = "app.kubernetes.io/managed-by=devart,app.kubernetes.io/component=sandbox";

/// The label that says what an object is a part of.
pub const COMPONENT: &str = "app.kubernetes.io/component";

/// Who the cluster says has applied them.
const MANAGER: &str = "devart";

/// Where an object says of which wish it was made.
pub const GENERATION: &str = "devart/generation";

/// Where a pod says whom its sandbox may reach, for people who look at it in the cluster.
pub const EGRESS: &str = "devart/egress";

/// The label of pods whose sandboxes come back from a suspension: they have files to lose.
pub const RESUMED: &str = "devart/resumed";

/// Of which wish an object was made, as it says itself.
pub fn generation(meta: &ObjectMeta) -> Option<i32> {
    meta.annotations.as_ref()?.get(GENERATION)?.parse().ok()
}

/// Metadata that says so.
fn made_of(generation: i32) -> Value {
    json!({"annotations": {GENERATION: generation.to_string()}})
}

/// The way to the namespace of the sandboxes.
#[derive(Clone)]
pub struct Cluster {
    client: Client,
    namespace: String,
    /// The name or address by which its API is reached.
    server: Option<String>,
}

/// A kind of object that a namespace has.
pub trait Kind:
    Resource<DynamicType = (), Scope = NamespaceResourceScope>
    + Clone
    + std::fmt::Debug
    + DeserializeOwned
    + Send
    + 'static
{
}

impl<K> Kind for K where
    K: Resource<DynamicType = (), Scope = NamespaceResourceScope>
        + Clone
        + std::fmt::Debug
        + DeserializeOwned
        + Send
        + 'static
{
}

impl Cluster {
    /// Does not need the cluster to be up.
    ///
    /// # Errors
    /// When the login cannot be used.
    pub fn new(login: kube::Config, namespace: &str) -> kube::Result<Self> {
        let server = login.cluster_url.host();
        Ok(Self {
            server: server.map(|it| it.trim_matches(['[', ']']).to_owned()),
            client: login.try_into()?,
            namespace: namespace.to_owned(),
        })
    }

    /// The name or address by which its API is reached.
    pub fn server(&self) -> Option<&str> {
        self.server.as_deref()
    }

    /// The namespace of the sandboxes.
    pub fn namespace(&self) -> &str {
        &self.namespace
    }

    /// What belongs to no namespace, and what is in others.
    pub fn client(&self) -> Client {
        self.client.clone()
    }

    /// The objects of a kind in the namespace.
    pub fn all<K: Kind>(&self) -> Api<K> {
        Api::namespaced(self.client(), &self.namespace)
    }

    /// An object of a sandbox as it is at this moment.
    ///
    /// # Errors
    /// When the cluster does not answer.
    pub async fn find<K: Kind>(&self, id: Uuid) -> Result<Option<K>, RunnerError> {
        let this_one = ListParams::default().labels(OURS);
        let this_one = this_one.fields(&format!("metadata.name={id}"));
        let found = self.all::<K>().list(&this_one).await.map_err(in_words)?;
        Ok(found.items.into_iter().next())
    }

    /// Makes an object of a sandbox as it is to be. The cluster compares (server-side apply), so doing
    /// it twice changes nothing. What cannot be changed any more, as most of a pod, stays as it is.
    ///
    /// # Errors
    /// When the cluster refuses it, or does not answer.
    pub async fn apply<K: Kind>(&self, id: Uuid, manifest: &Value) -> Result<(), RunnerError> {
        let refusal = match self.patch::<K>(id, manifest).await {
            Err(kube::Error::Api(status)) if status.is_invalid() => status,
            applied => return applied.map(drop).map_err(in_words),
        };
        match self.find::<K>(id).await? {
            Some(_) => Ok(()),
            None => Err(in_words(kube::Error::Api(refusal))),
        }
    }

    /// Whatever else says something of the object gives way: its name is nobody else's. Nobody needs
    /// the answer, which is as long as the object.
    async fn patch<K: Kind>(&self, id: Uuid, manifest: &Value) -> kube::Result<IgnoredAny> {
        let requests = Request::new(K::url_path(&(), Some(&self.namespace)));
        let as_ours = PatchParams::apply(MANAGER).force();
        let request = requests.patch(&id.to_string(), &as_ours, &Patch::Apply(manifest));
        self.client
            .request(request.map_err(kube::Error::BuildRequest)?)
            .await
    }

    /// Makes an object. One of this name that is there already stays as it is: then it is false.
    ///
    /// # Errors
    /// When the cluster refuses it, or does not answer.
    pub async fn make<K: Kind>(&self, manifest: &Value) -> Result<bool, RunnerError> {
        self.offer::<K>(manifest, &PostParams::default()).await
    }

    /// Whether the cluster would take an object that somebody else is to make.
    ///
    /// # Errors
    /// When the cluster would refuse it, or does not answer.
    pub async fn try_out<K: Kind>(&self, manifest: &Value) -> Result<(), RunnerError> {
        let without_effect = PostParams {
            dry_run: true,
            ..PostParams::default()
        };
        let taken = self.offer::<K>(manifest, &without_effect).await;
        taken.map(drop)
    }

    /// False when there is one of this name.
    async fn offer<K: Kind>(
        &self,
        manifest: &Value,
        how: &PostParams,
    ) -> Result<bool, RunnerError> {
        match self.post::<K>(manifest, how).await {
            Ok(_) => Ok(true),
            Err(kube::Error::Api(status)) if status.is_already_exists() => Ok(false),
            Err(error) => Err(in_words(error)),
        }
    }

    /// Nobody needs the answer, which is as long as the object.
    async fn post<K: Kind>(&self, manifest: &Value, how: &PostParams) -> kube::Result<IgnoredAny> {
        let body = serde_json::to_vec(manifest).map_err(kube::Error::SerdeError)?;
        let requests = Request::new(K::url_path(&(), Some(&self.namespace)));
        let request = requests.create(how, body);
        self.client
            .request(request.map_err(kube::Error::BuildRequest)?)
            .await
    }

    /// Has an object go. One that is not there has gone.
    ///
    /// # Errors
    /// When the cluster refuses it, or does not answer.
    pub async fn remove<K: Kind>(&self, name: &str, how: &DeleteParams) -> Result<(), RunnerError> {
        match self.all::<K>().delete(name, how).await {
            // Another one of this name (409) is not meant.
            Err(kube::Error::Api(status)) if matches!(status.code, 404 | 409) => Ok(()),
            removed => removed.map(drop).map_err(in_words),
        }
    }

    /// Notes on an object that it is as this wish wants it. (Not applied: whoever applies a part of an
    /// object gives up the rest.)
    ///
    /// # Errors
    /// When it is not there, the cluster refuses it, or does not answer.
    pub async fn note<K: Kind>(&self, name: &str, generation: i32) -> Result<(), RunnerError> {
        let note = json!({"metadata": made_of(generation)});
        let (as_usual, note) = (PatchParams::default(), Patch::Merge(note));
        let noted = self.all::<K>().patch(name, &as_usual, &note).await;
        noted.map(drop).map_err(in_words)
    }

    /// Lets a pod begin that waits at its gate, and notes the same on it.
    ///
    /// # Errors
    /// As for [`Self::note`].
    pub async fn begin(&self, name: &str, generation: i32) -> Result<(), RunnerError> {
        let begun = json!({"metadata": made_of(generation), "spec": open_gate()});
        let (as_usual, begun) = (PatchParams::default(), Patch::Strategic(begun));
        let begun = self.all::<Pod>().patch(name, &as_usual, &begun).await;
        begun.map(drop).map_err(in_words)
    }
}
