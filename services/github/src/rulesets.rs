//! Finds the rulesets that would refuse a turn's branch or its merge. A response that cannot be read
//! stops nothing: free plans answer 403, and older servers 404.

use regex::Regex;
use serde_json::Value;

use crate::github::Identity;
use crate::refusal::Refusal;
use crate::remote::Remote;
use crate::repository::encoded;

/// The rules of all rulesets that apply to a branch.
pub struct Rules(Vec<Value>);

impl Rules {
    pub async fn of(remote: &Remote<'_>, branch: &str) -> Self {
        let path = format!("/rules/branches/{}", encoded(branch));
        Self(remote.list(&path).await.unwrap_or_default())
    }

    pub fn allow_method(&self, method: &str) -> bool {
        self.0.iter().all(|rule| {
            let allowed = rule["parameters"]["allowed_merge_methods"].as_array();
            allowed.is_none_or(|all| all.iter().any(|it| it == method))
                && (method != "merge" || rule["type"] != "required_linear_history")
        })
    }

    pub fn require_signatures(&self) -> bool {
        self.0.iter().any(|it| it["type"] == "required_signatures")
    }
}

/// Only the write that this turn needs counts: a branch that may not be updated can still be
/// created, and become a pull request.
pub async fn require_none_forbids(
    remote: &Remote<'_>,
    branch: &str,
    exists: bool,
) -> Result<(), Refusal> {
    let Rules(rules) = Rules::of(remote, branch).await;
    let is_signed = remote.github.identity != Identity::Token;
    let refuses = |it: &&Value| forbids(it, branch, exists, is_signed);
    for rule in rules.iter().filter(refuses) {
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
            let kind = rule["type"].as_str().unwrap_or_default();
            let action = if exists { "updating" } else { "creating" };
            let alternative = match kind {
                "required_signatures" => " Or use an App: GitHub does not sign a token's commits.",
                _ if exists => "",
                _ => " Or give the work rule a --branch-prefix that it allows.",
            };
            return Err(Refusal::invalid(format!(
                "The ruleset {} of {} forbids {action} the branch {branch}, by its rule {kind}. \
                 Exclude devart's branches from it, or add devart to its bypass list.{alternative}",
                ruleset["name"], remote.repository
            )));
        }
    }
    Ok(())
}

fn forbids(rule: &Value, branch: &str, exists: bool, is_signed: bool) -> bool {
    let parameters = &rule["parameters"];
    // A commit that is on no branch yet cannot have the results that these rules require.
    let requires = |list: &str| {
        parameters[list].as_array().is_none_or(|it| !it.is_empty())
            && (exists || parameters["do_not_enforce_on_create"] != true)
    };
    match rule["type"].as_str() {
        Some("required_signatures") => !is_signed,
        Some("required_status_checks") => requires("required_status_checks"),
        Some("workflows") => requires("workflows"),
        Some("required_deployments") => requires("required_deployment_environments"),
        Some("code_scanning") => requires("code_scanning_tools"),
        Some("creation") => !exists,
        Some("branch_name_pattern") => !exists && allows_name(parameters, branch) == Some(false),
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
        let with = |kind: &str, parameters: Value| json!({"type": kind, "parameters": parameters});
        let checks = |list: Value, is_exempt: bool| {
            let parameters =
                json!({"required_status_checks": list, "do_not_enforce_on_create": is_exempt});
            with("required_status_checks", parameters)
        };
        let deployments = json!({"required_deployment_environments": ["staging"]});
        let tools = json!({"code_scanning_tools": [{"tool": "CodeQL"}]});
        let workflows =
            json!({"workflows": [{"path": "ci.yml"}], "do_not_enforce_on_create": true});
        let signatures = json!({"type": "required_signatures"});
        assert!(forbids(&signatures, "devart/task-1", false, false));
        for (rule, when_new, when_existing) in [
            (signatures, false, false),
            (checks(json!([{"context": "ci"}]), false), true, true),
            (checks(json!([{"context": "ci"}]), true), false, true),
            (checks(json!([]), false), false, false),
            (with("workflows", workflows), false, true),
            (with("required_deployments", deployments), true, true),
            (with("code_scanning", tools), true, true),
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
            let found = [false, true].map(|exists| forbids(&rule, "devart/task-1", exists, true));
            assert_eq!(found, [when_new, when_existing], "{rule}");
        }
    }
}
