//! Decides whether a turn merges the base branch into its pull request.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::base_branch::BaseBranch;
use crate::proposal::trees;
use crate::refusal::Refusal;
use crate::remote::Remote;

/// GitHub sometimes never finishes its check for conflicts, and most turns do not need it.
const MOST_ATTEMPTS: u32 = 7;

/// The commit to merge, or why devart cannot merge. The comment shows that text.
pub type Merge = Result<String, &'static str>;

pub struct Wish<'a> {
    /// The commit that the turn's carried patch has merged.
    pub inherited: Option<&'a str>,
    /// Whether it merges even without a conflict.
    pub is_update: bool,
    pub may_change_workflows: bool,
}

/// Returns `None` if there is nothing to merge.
pub async fn plan(
    remote: &Remote<'_>,
    pull: &Value,
    head: &str,
    base: &BaseBranch,
    wish: Wish<'_>,
    attempt: u32,
) -> Result<Option<Merge>, Refusal> {
    if remote.contains(head, &base.commit).await? {
        return Ok(None);
    }
    let commit = if let Some(commit) = wish.inherited
        && remote.contains(&base.commit, commit).await?
        && !remote.contains(head, commit).await?
    {
        commit
    } else if wish.is_update || has_conflicts(pull, head, attempt)? {
        base.commit.as_str()
    } else {
        return Ok(None);
    };
    if pull["base"]["ref"] != base.name {
        return Ok(Some(Err(match base.is_default {
            true => "it is not the default branch",
            false => "it is not the base that devart was given",
        })));
    }
    // The proposal would have to list these files, for which it would be refused.
    let changes = changes_of_branch(remote, commit, head).await?;
    let is_protected = changes.iter().any(|(path, is_submodule)| {
        let path = path.to_ascii_lowercase();
        *is_submodule
            || path == ".gitmodules"
            || path.starts_with(".github/workflows/") && !wish.may_change_workflows
    });
    Ok(Some(match is_protected {
        true => Err("the pull request changes workflows or submodules"),
        false => Ok(commit.to_owned()),
    }))
}

/// The paths that a branch has changed since it left its base, as in [`trees::differences`].
pub async fn changes_of_branch(
    remote: &Remote<'_>,
    base: &str,
    head: &str,
) -> Result<BTreeMap<String, bool>, Refusal> {
    let path = format!("/compare/{base}...{head}?per_page=1");
    let fork = remote.text(&path, "/merge_base_commit/sha").await?;
    trees::differences(remote, &fork, head).await
}

/// GitHub computes this in the background, after the first request that follows a push.
fn has_conflicts(pull: &Value, head: &str, attempt: u32) -> Result<bool, Refusal> {
    match pull["mergeable"].as_bool() {
        Some(is_mergeable) if pull["head"]["sha"] == head => Ok(!is_mergeable),
        _ if attempt >= MOST_ATTEMPTS => {
            tracing::warn!("GitHub has not checked {head} for conflicts, so nothing is merged");
            Ok(false)
        }
        _ => Err(Refusal::temporary(
            "GitHub has not yet checked the pull request for conflicts.",
        )),
    }
}
