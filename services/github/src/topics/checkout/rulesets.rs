//! Finds a ruleset that would refuse a turn's branch. A response that cannot be read stops nothing:
//! free plans answer 403, and older servers 404.

use regex::Regex;
use serde_json::Value;

use crate::refusal::Refusal;
use crate::remote::Remote;
use crate::repository::encoded;

/// Only the write that this turn needs counts: a branch that may not be updated can still be
/// created, and become a pull request.
pub async fn require_none_forbids(
    remote: &Remote<'_>,
    branch: &str,
    exists: bool,
) -> Result<(), Refusal> {
    let path = format!("/rules/branches/{}", encoded(branch));
    let rules: Vec<Value> = remote.list(&path).await.unwrap_or_default();
    for rule in rules.iter().filter(|it| forbids(it, branch, exists)) {
        let Some(id) = rule["ruleset_id"].as_u64() else {
            continue;
        };
        let ruleset: Value = remote
            .get(&format!("/rulesets/{id}"))
            .await
            .unwrap_or_default();
        if matches!(
            ruleset["current_user_can_bypass"].as_str(),
            Some("never" | "pull_requests_only")
        ) {
            let (action, alternative) = match exists {
                true => ("updating", ""),
                false => (
                    "creating",
                    " Or give the work rule a --branch-prefix that it allows.",
                ),
            };
            return Err(Refusal::invalid(format!(
                "The ruleset {} of {} forbids {action} the branch {branch}. Exclude devart's \
                 branches from it, or add devart to its bypass list.{alternative}",
                ruleset["name"], remote.repository
            )));
        }
    }
    Ok(())
}

fn forbids(rule: &Value, branch: &str, exists: bool) -> bool {
    match rule["type"].as_str() {
        Some("creation") => !exists,
        Some("branch_name_pattern") => {
            !exists && allows_name(&rule["parameters"], branch) == Some(false)
        }
        Some("update" | "pull_request") => exists,
        _ => false,
    }
}

fn allows_name(parameters: &Value, branch: &str) -> Option<bool> {
    let pattern = parameters["pattern"].as_str()?;
    let is_match = match parameters["operator"].as_str()? {
        "starts_with" => branch.starts_with(pattern),
        "ends_with" => branch.ends_with(pattern),
        "contains" => branch.contains(pattern),
        "regex" => Regex::new(pattern).ok()?.is_match(branch),
        _ => return None,
    };
    Some(is_match != (parameters["negate"] == true))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_rule_against_the_needed_write_forbids_a_branch() {
        let name = |operator: &str, pattern: &str, negate: bool| {
            let parameters = json!({"operator": operator, "pattern": pattern, "negate": negate});
            json!({"type": "branch_name_pattern", "parameters": parameters})
        };
        for (rule, when_new, when_existing) in [
            (json!({"type": "creation"}), true, false),
            (json!({"type": "update"}), false, true),
            (json!({"type": "pull_request"}), false, true),
            (json!({"type": "non_fast_forward"}), false, false),
            (json!({"type": "branch_name_pattern"}), false, false),
            (json!("creation"), false, false),
            (name("starts_with", "bots/", false), true, false),
            (name("starts_with", "devart/", false), false, false),
            (name("contains", "task", true), true, false),
            (name("ends_with", "-wip", true), false, false),
            (name("regex", "^(feat|fix)/", false), true, false),
            (name("regex", "(", false), false, false),
            (name("sounds_like", "bots/", false), false, false),
        ] {
            let found = [false, true].map(|exists| forbids(&rule, "devart/task-1", exists));
            assert_eq!(found, [when_new, when_existing], "{rule}");
        }
    }
}
