//! A ConfigMap that records which database owns the namespace, and the network probe's result.
//!
//! Two databases that share a namespace would each treat the other's sandboxes as orphans.

use devart_kit::db::{OneTrip, Pool};
use devart_kit::sandbox::RunnerError;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Patch, PatchParams};
use serde_json::json;

use crate::cluster::Cluster;
use crate::network_probe::Enforcement;
use crate::refusal::in_words;

/// The name of the ConfigMap.
pub const NAME: &str = "devart";

/// The key for the network probe's result, and its values.
const POLICIES: &str = "network-policies";
const ENFORCED: &str = "enforced";
const IGNORED: &str = "ignored";

/// The contents of the ConfigMap.
pub struct Notes {
    /// An error message if another database owns the namespace.
    pub foreign: Option<String>,
    pub policies: Enforcement,
}

impl Notes {
    /// Reads the ConfigMap. Claims the namespace for this database if it has no owner.
    ///
    /// # Errors
    /// When the cluster or the database does not respond.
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
            // Another bridge may have created it first.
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

    /// Records the network probe's result, if it is conclusive.
    ///
    /// # Errors
    /// When the cluster rejects the patch or does not respond.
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

/// An ID that distinguishes this database from all others, including copies restored from a dump.
async fn database(pool: &Pool) -> Result<String, RunnerError> {
    let identity: sqlx::Result<String> = sqlx::query_scalar(
        "select format('%s/%s', c.system_identifier, d.oid)
         from pg_control_system() c, pg_database d where d.datname = current_database()",
    )
    .fetch_one(OneTrip::Alone(pool))
    .await;
    identity.map_err(|error| RunnerError::Later(format!("the database is not responding: {error}")))
}
