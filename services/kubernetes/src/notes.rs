//! What is noted in the cluster itself: whose sandboxes these are, and what was found out once.
//!
//! Two databases with one namespace would each take the other's sandboxes for orphans.

use devart_kit::db::{OneTrip, Pool};
use devart_kit::sandbox::RunnerError;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Patch, PatchParams};
use serde_json::json;

use crate::cluster::Cluster;
use crate::network_probe::Enforcement;
use crate::refusal::in_words;

/// The ConfigMap with the notes.
pub const NAME: &str = "devart";

/// Where it stands whether the cluster enforces network policies, and in which words.
const POLICIES: &str = "network-policies";
const ENFORCED: &str = "enforced";
const IGNORED: &str = "ignored";

/// What is noted.
pub struct Notes {
    /// Why the namespace is another's, if it is.
    pub foreign: Option<String>,
    pub policies: Enforcement,
}

impl Notes {
    /// Reads them. A namespace that is nobody's is ours from now on.
    ///
    /// # Errors
    /// When the cluster or the database does not answer.
    pub async fn read(cluster: &Cluster, pool: &Pool) -> Result<Self, RunnerError> {
        let database = database(pool).await?;
        let notes = cluster.all::<ConfigMap>();
        let mut there = notes.get_opt(NAME).await.map_err(in_words)?;
        if there.is_none() {
            let manifest = json!({
                "apiVersion": "v1",
                "kind": "ConfigMap",
                "metadata": {"name": NAME},
                "data": {"database": database},
            });
            cluster.make::<ConfigMap>(&manifest).await?;
            // Another one may have been faster.
            there = notes.get_opt(NAME).await.map_err(in_words)?;
        }
        let data = there.and_then(|it| it.data).unwrap_or_default();
        let owner = data.get("database").cloned().unwrap_or_default();
        let namespace = cluster.namespace();
        let foreign = (owner != database).then(|| {
            format!(
                "the sandboxes of the namespace {namespace} belong to another database ({owner}, \
                 not {database}): each needs its own (KUBERNETES_NAMESPACE). If the other was this \
                 one before an upgrade: kubectl -n {namespace} delete configmap {NAME}"
            )
        });
        let policies = match data.get(POLICIES).map(String::as_str) {
            Some(ENFORCED) => Enforcement::Enforced,
            Some(IGNORED) => Enforcement::Ignored,
            _ => Enforcement::Untried,
        };
        Ok(Self { foreign, policies })
    }

    /// Notes whether the cluster enforces network policies, if that is known.
    ///
    /// # Errors
    /// When the cluster refuses it, or does not answer.
    pub async fn write(cluster: &Cluster, policies: &Enforcement) -> Result<(), RunnerError> {
        let word = match policies {
            Enforcement::Enforced => ENFORCED,
            Enforcement::Ignored => IGNORED,
            Enforcement::Untried | Enforcement::Unclear(_) => return Ok(()),
        };
        let note = json!({"data": {POLICIES: word}});
        let (as_usual, note) = (PatchParams::default(), Patch::Merge(note));
        let notes = cluster.all::<ConfigMap>();
        let written = notes.patch(NAME, &as_usual, &note).await;
        written.map(drop).map_err(in_words)
    }
}

/// What tells this database from all others, copies made by a dump included.
async fn database(pool: &Pool) -> Result<String, RunnerError> {
    let identity: sqlx::Result<String> = sqlx::query_scalar(
        "select format('%s/%s', c.system_identifier, d.oid)
         from pg_control_system() c, pg_database d where d.datname = current_database()",
    )
    .fetch_one(OneTrip::Alone(pool))
    .await;
    identity.map_err(|error| RunnerError::Later(format!("the database is not responding: {error}")))
}
