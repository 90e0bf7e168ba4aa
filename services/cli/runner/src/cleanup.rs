//! Removes the directories that no attempt will use again.

use std::time::Duration;

use reqwest::Method;
use serde_json::json;
use uuid::Uuid;

use crate::api::Api;
use crate::directory;

const INTERVAL: Duration = Duration::from_secs(600);
/// In a lease error, these words mean that the task has ended or another agent has taken it over.
const ENDED: [&str; 5] = ["DONE", "FAILED", "CANCELLED", "SKIPPED", "another agent"];

/// Periodically removes the directories of tasks that ended elsewhere. Never returns.
pub async fn run(api: Api, owner: String) {
    loop {
        for task_id in directory::tasks_of(&owner) {
            remove_if_ended(&api, task_id).await;
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

/// Periodically removes the workspaces that killed runners have left. Never returns.
pub async fn remove_workspaces() {
    loop {
        directory::tasks_of(directory::WORKSPACE_OWNER)
            .into_iter()
            .for_each(directory::remove);
        tokio::time::sleep(INTERVAL).await;
    }
}

/// Removes a task's directory if the task has ended. An agent cannot read a task that it no longer
/// holds, so the status is taken from the error of a lease extension.
pub async fn remove_if_ended(api: &Api, task_id: Uuid) {
    let path = format!("/api/tasks/{task_id}/extend-lease");
    let body = json!({"lease_token": Uuid::nil()});
    if let Err(failure) = api.send(Method::POST, &path, Some(&body), None).await {
        let detail = failure.to_string();
        let has_ended = failure.is_lease_lost() && ENDED.iter().any(|it| detail.contains(*it));
        if has_ended || failure.code == "not_found" {
            directory::remove(task_id);
        }
    }
}
