//! Creates and moves a branch. The caller holds the lock on writes.

use hyper::StatusCode;
use serde_json::json;

use crate::graphql;
use crate::refusal::Refusal;
use crate::remote::Remote;
use crate::transport::GRAPHQL;

const UPDATE_REFS: &str =
    "mutation ($input: UpdateRefsInput!) { updateRefs(input: $input) { clientMutationId } }";

/// Fails if the branch exists.
pub async fn create(remote: &Remote<'_>, branch: &str, commit: &str) -> Result<(), Refusal> {
    let body = json!({"ref": format!("refs/heads/{branch}"), "sha": commit});
    let path = remote.path("/git/refs");
    let outcome = remote.access.move_ref(&path, &body).await;
    outcome.map(drop).map_err(advise)
}

/// Fails unless the branch is at `from`. The REST API would accept any fast-forward, even one that
/// undoes a user's rewind.
pub async fn advance(
    remote: &Remote<'_>,
    repository_id: &str,
    branch: &str,
    from: &str,
    to: &str,
) -> Result<(), Refusal> {
    let update = json!({"name": format!("refs/heads/{branch}"), "beforeOid": from, "afterOid": to});
    let input = json!({"repositoryId": repository_id, "refUpdates": [update]});
    let body = json!({"query": UPDATE_REFS, "variables": {"input": input}});
    let response = remote.access.move_ref(GRAPHQL, &body).await?;
    graphql::outcome(&response.json()?, "updateRefs")
        .map_err(|it| advise(it.of(&format!("moving the branch {branch}"))))
}

/// The same credentials have created the commit, so they do not lack the permission for contents.
fn advise(refusal: Refusal) -> Refusal {
    let is_about_workflows = refusal.words.contains("without `workflow")
        || refusal.is_forbidden() && refusal.words.contains("not accessible");
    if !is_about_workflows {
        return refusal;
    }
    let words = format!(
        "{refusal}. When a workflow has changed on the base branch, GitHub requires the permission \
         \"Workflows: write\" to move a branch. Give it to the App or token, accept it for the \
         installation, and retry the task."
    );
    Refusal::permanent(StatusCode::FORBIDDEN, words)
}
