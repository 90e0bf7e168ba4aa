//! Creates a proposal's commit, without moving a branch.

use serde::Deserialize;
use serde_json::json;

use super::upload;
use crate::agent_text::Destination;
use crate::proposal::Proposal;
use crate::refusal::Refusal;
use crate::remote::Remote;

/// What `git commit --signoff` writes in a runner's checkout.
const RUNNERS_SIGN_OFF: &str = "Signed-off-by: devart <agent@devart.invalid>";

#[derive(Deserialize)]
struct Created {
    sha: String,
    author: Author,
}

#[derive(Deserialize)]
struct Author {
    name: String,
    email: String,
}

pub async fn create(
    remote: &Remote<'_>,
    to: &Destination,
    proposal: &Proposal,
) -> Result<String, Refusal> {
    let has_workflows = proposal.changes_workflows() && proposal.may_change_workflows;
    let tree = upload::tree(remote, &proposal.verify(remote).await?, has_workflows).await?;
    if tree != proposal.tree {
        return Err(Refusal::invalid(format!(
            "GitHub built the tree {tree} instead of the approved {}, so nothing was published. \
             Download the patch and apply it with git.",
            proposal.tree
        )));
    }
    let mut default = proposal.title.clone().unwrap_or_default();
    default.extend(to.issue_number.map(|it| format!("\n\nRefs #{it}")));
    let message = to.plain(proposal.commit_message.as_ref().unwrap_or(&default));
    // GitHub signs an App's commit only if it names no author.
    let mut body = json!({"message": message, "tree": tree, "parents": proposal.parents()});
    let Created { sha, author } = remote.post("/git/commits", &body).await?;
    if !message.contains(RUNNERS_SIGN_OFF) {
        return Ok(sha);
    }
    // A sign-off must match the author, whose address depends on the host and the account.
    let sign_off = format!("Signed-off-by: {} <{}>", author.name, author.email);
    body["message"] = json!(message.replace(RUNNERS_SIGN_OFF, &sign_off));
    Ok(remote.post::<Created>("/git/commits", &body).await?.sha)
}
