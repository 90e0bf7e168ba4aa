//! Stop, pause and resume for a user who is logged in.

use anyhow::Result;
use serde_json::json;
use uuid::Uuid;

use super::{Kind, Pause, Resume, print_resumed, print_stop};
use crate::remote::Remote;
use crate::table::plain;

/// Pauses an agent, service, run or task, and returns its id.
pub(super) async fn pause(remote: &Remote, it: &Pause) -> Result<Uuid> {
    let id = remote.resolve(&it.id, &[it.kind.as_str()]).await?;
    let path = format!("{}/{id}/pause", collection(it.kind));
    remote.post(&path, &json!({"reason": it.reason})).await?;
    Ok(id)
}

pub(super) async fn resume(remote: &Remote, it: &Resume) -> Result<()> {
    let path = match it.kind.zip(it.id.as_ref()) {
        Some((kind, given)) => {
            let id = remote.resolve(given, &[kind.as_str()]).await?;
            format!("{}/{id}/resume", collection(kind))
        }
        None => "/api/stop/release".to_owned(),
    };
    print_resumed(remote.post_empty(&path).await?["resumed"] == true);
    let remaining = remote.get("/api/stop").await?;
    for stop in remaining["stops"].as_array().into_iter().flatten() {
        print_stop(
            &plain(&stop["scope"]),
            plain(&stop["scope_id"]).parse().ok(),
        );
    }
    Ok(())
}

fn collection(kind: Kind) -> &'static str {
    match kind {
        Kind::Agent => "/api/agents",
        Kind::Service => "/api/services",
        Kind::Run => "/api/workflow-runs",
        Kind::Task => "/api/tasks",
    }
}
