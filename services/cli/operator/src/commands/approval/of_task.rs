//! `--task`: the approval that a task waits for.

use anyhow::{Context, Result, bail};
use serde_json::{Value, json};
use uuid::Uuid;

use super::shortened;
use crate::commands::proposal::find;
use crate::ids::GivenId;
use crate::remote::Remote;
use crate::table::plain;

/// The id of the task's one pending approval.
pub(super) async fn pending(given: &GivenId) -> Result<GivenId> {
    let remote = Remote::as_approver().await?;
    let unknown =
        || format!("could not read task {given} (in another project, it needs --project)");
    let id = remote.resolve(given, &["task"]).await;
    let id = id.with_context(unknown)?.to_string();
    let task = remote.get(&format!("/api/tasks/{id}")).await;
    let task = task.with_context(unknown)?;
    match approvals(&remote, &id).await?.as_slice() {
        [approval] => {
            warn!("Approval: {}", describe(approval));
            Ok(GivenId::from(plain(&approval["id"]).parse::<Uuid>()?))
        }
        [] => bail!(
            "task {id} has no pending approval: it is {}. Run `devart why {id}` for details",
            plain(&task["status"])
        ),
        several => {
            let described: Vec<String> = several.iter().map(describe).collect();
            bail!(
                "task {id} has {} pending approvals; give the id of one instead of --task: {}",
                described.len(),
                described.join(", ")
            )
        }
    }
}

/// The pending approvals of a task. Those of an assignment include its turns'.
pub(super) async fn approvals(remote: &Remote, id: &str) -> Result<Vec<Value>> {
    let assignment = find(remote, &format!("/api/assignments/{id}")).await?;
    let turns = assignment.iter().filter_map(|it| it["turns"].as_array());
    let turns = Vec::from_iter(turns.flatten().map(|it| &it["task_id"]));
    let filter = json!({"status": "PENDING"});
    let mut approvals = remote.list("/api/approvals", &filter).await?;
    approvals.retain(|it| it["subject_id"] == id || turns.contains(&&it["subject_id"]));
    Ok(approvals)
}

/// The id, the subject, and the summary if there is one.
fn describe(approval: &Value) -> String {
    let (id, subject) = (plain(&approval["id"]), plain(&approval["subject"]));
    match approval["summary"].as_str() {
        Some(summary) => format!("{id} ({subject}: {})", shortened(summary)),
        None => format!("{id} ({subject})"),
    }
}
