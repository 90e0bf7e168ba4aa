//! Decides whether a turn merges the base branch into its own.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::host::{Host, Read};
use crate::proposal::trees;
use crate::refusal::Refusal;

/// The commit to merge, or why devart cannot merge. The comment shows that text.
pub type Merge = Result<String, &'static str>;

/// `message` is the turn's message for its checkout. Returns `None` if there is nothing to merge.
pub async fn plan(
    host: &impl Host,
    (head, base): (&str, &str),
    message: &Value,
    has_conflicts: impl Read<bool>,
) -> Result<Option<Merge>, Refusal> {
    if host.contains(head, base).await? {
        return Ok(None);
    }
    // The turn's carried patch has merged this commit.
    let commit = if let Some(commit) = message["inherited_merge"].as_str()
        && host.contains(base, commit).await?
        && !host.contains(head, commit).await?
    {
        commit
    } else if matches!(message["kind"].as_str(), Some("update" | "trial")) || has_conflicts.await? {
        base
    } else {
        return Ok(None);
    };
    // The proposal would have to list these files, for which it would be refused.
    let changes = changes_of_branch(host, commit, head).await?;
    let is_protected = changes.iter().any(|(path, is_submodule)| {
        let path = path.to_ascii_lowercase();
        *is_submodule
            || path == ".gitmodules"
            || path.starts_with(".github/workflows/") && message["may_change_workflows"] != true
    });
    Ok(Some(match is_protected {
        true => Err("the pull request changes workflows or submodules"),
        false => Ok(commit.to_owned()),
    }))
}

/// The paths that a branch has changed since it left its base, as in [`trees::differences`].
pub async fn changes_of_branch(
    host: &impl Host,
    base: &str,
    head: &str,
) -> Result<BTreeMap<String, bool>, Refusal> {
    let fork = host.fork_point(base, head).await?;
    trees::differences(host, &fork, head).await
}
