//! Decides whether a turn merges the base branch into its pull request.

use devart_changes::conflicts::{self, Merge};
use serde_json::Value;

use crate::base_branch::BaseBranch;
use crate::refusal::Refusal;
use crate::remote::Remote;

/// GitHub sometimes never finishes its check for conflicts, and most turns do not need it.
const MOST_ATTEMPTS: u32 = 7;

/// Returns `None` if there is nothing to merge.
pub async fn plan(
    remote: &Remote<'_>,
    pull: &Value,
    head: &str,
    base: &BaseBranch,
    message: &Value,
    attempt: u32,
) -> Result<Option<Merge>, Refusal> {
    let has_conflicts = async { has_conflicts(pull, head, attempt) };
    let merge = conflicts::plan(remote, (head, &base.commit), message, has_conflicts).await?;
    Ok(merge.map(
        |merge| match (pull["base"]["ref"] == base.name, base.is_default) {
            (true, _) => merge,
            (false, true) => Err("it is not the default branch"),
            (false, false) => Err("it is not the base that devart was given"),
        },
    ))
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
