//! The Kubernetes API client for the sandbox namespace and a few objects outside it.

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

/// The label selector for devart's sandboxes. Objects without these labels are never managed as
/// sandboxes.
pub const OURS: &str = "app.kubernetes.io/managed-by=devart,app.kubernetes.io/component=sandbox";

/// The label for the component that an object belongs to.
pub const COMPONENT: &str = "app.kubernetes.io/component";

/// The field manager for server-side apply.
const MANAGER: &str = "devart";

/// The annotation with the sandbox generation that an object reflects.
pub const GENERATION: &str = "devart/generation";

/// The pod annotation that shows the sandbox's egress list to cluster operators.
pub const EGRESS: &str = "devart/egress";

/// The label for pods that resume a suspended sandbox, whose files a failure would lose.
pub const RESUMED: &str = "devart/resumed";

/// Reads an object's generation annotation.
pub fn generation(meta: &ObjectMeta) -> Option<i32> {
    meta.annotations.as_ref()?.get(GENERATION)?.parse().ok()
}

/// Metadata that sets the generation annotation.
fn made_of(generation: i32) -> Value {
    json!({"annotations": {GENERATION: generation.to_string()}})
}

/// A client for the sandbox namespace.
#[derive(Clone)]
pub struct Cluster {
    client: Client,
    namespace: String,
    /// The host name or address of the API server.
    server: Option<String>,
}

/// A namespaced resource kind.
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
    /// Creates the client. Does not need the cluster to be up.
    ///
    /// # Errors
    /// When the credentials are unusable.
    pub fn new(login: kube::Config, namespace: &str) -> kube::Result<Self> {
        let server = login.cluster_url.host();
        Ok(Self {
            server: server.map(|it| it.trim_matches(['[', ']']).to_owned()),
            client: login.try_into()?,
            namespace: namespace.to_owned(),
        })
    }

    /// The host name or address of the API server.
    pub fn server(&self) -> Option<&str> {
        self.server.as_deref()
    }

    /// The namespace of the sandboxes.
    pub fn namespace(&self) -> &str {
        &self.namespace
    }

    /// A client for cluster-scoped objects and other namespaces.
    pub fn client(&self) -> Client {
        self.client.clone()
    }

    /// The objects of a kind in the namespace.
    pub fn all<K: Kind>(&self) -> Api<K> {
        Api::namespaced(self.client(), &self.namespace)
    }

    /// Reads a sandbox's object from the API server, bypassing the cache.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn find<K: Kind>(&self, id: Uuid) -> Result<Option<K>, RunnerError> {
        let this_one = ListParams::default().labels(OURS);
        let this_one = this_one.fields(&format!("metadata.name={id}"));
        let found = self.all::<K>().list(&this_one).await.map_err(in_words)?;
        Ok(found.items.into_iter().next())
    }

    /// Creates or updates a sandbox's object by server-side apply, which is idempotent. An existing
    /// object is left unchanged if the update is invalid, as it is for most fields of a pod.
    ///
    /// # Errors
    /// When the cluster rejects it or does not respond.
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

    /// Forces the apply over other field managers, since the name is devart's alone. The response
    /// repeats the whole object and is discarded.
    async fn patch<K: Kind>(&self, id: Uuid, manifest: &Value) -> kube::Result<IgnoredAny> {
        let requests = Request::new(K::url_path(&(), Some(&self.namespace)));
        let as_ours = PatchParams::apply(MANAGER).force();
        let request = requests.patch(&id.to_string(), &as_ours, &Patch::Apply(manifest));
        self.client
            .request(request.map_err(kube::Error::BuildRequest)?)
            .await
    }

    /// Creates an object. Returns false, and changes nothing, if one with this name exists.
    ///
    /// # Errors
    /// When the cluster rejects it or does not respond.
    pub async fn make<K: Kind>(&self, manifest: &Value) -> Result<bool, RunnerError> {
        self.offer::<K>(manifest, &PostParams::default()).await
    }

    /// Checks by a dry run that the cluster would accept an object that a controller will create.
    ///
    /// # Errors
    /// When the cluster would reject it or does not respond.
    pub async fn try_out<K: Kind>(&self, manifest: &Value) -> Result<(), RunnerError> {
        let without_effect = PostParams {
            dry_run: true,
            ..PostParams::default()
        };
        let taken = self.offer::<K>(manifest, &without_effect).await;
        taken.map(drop)
    }

    /// Returns false if an object with this name exists.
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

    /// Discards the response, which repeats the whole object.
    async fn post<K: Kind>(&self, manifest: &Value, how: &PostParams) -> kube::Result<IgnoredAny> {
        let body = serde_json::to_vec(manifest).map_err(kube::Error::SerdeError)?;
        let requests = Request::new(K::url_path(&(), Some(&self.namespace)));
        let request = requests.create(how, body);
        self.client
            .request(request.map_err(kube::Error::BuildRequest)?)
            .await
    }

    /// Deletes an object. Succeeds if it does not exist.
    ///
    /// # Errors
    /// When the cluster rejects the request or does not respond.
    pub async fn remove<K: Kind>(&self, name: &str, how: &DeleteParams) -> Result<(), RunnerError> {
        match self.all::<K>().delete(name, how).await {
            // 409 means that the UID precondition failed: another object has this name.
            Err(kube::Error::Api(status)) if matches!(status.code, 404 | 409) => Ok(()),
            removed => removed.map(drop).map_err(in_words),
        }
    }

    /// Sets an object's generation annotation. Uses a merge patch, because a partial server-side
    /// apply would remove the other fields.
    ///
    /// # Errors
    /// When the object does not exist, or the cluster rejects the patch or does not respond.
    pub async fn note<K: Kind>(&self, name: &str, generation: i32) -> Result<(), RunnerError> {
        let note = json!({"metadata": made_of(generation)});
        let (as_usual, note) = (PatchParams::default(), Patch::Merge(note));
        let noted = self.all::<K>().patch(name, &as_usual, &note).await;
        noted.map(drop).map_err(in_words)
    }

    /// Removes a pod's scheduling gate and sets its generation annotation.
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
