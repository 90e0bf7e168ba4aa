//! The rulesets of a hosted repository.

use serde::Deserialize;
use serde_json::{Value, json};

use super::hosted::Hosted;
use super::world::{Asked, Reply};

#[derive(Deserialize)]
pub struct Ruleset {
    name: String,
    /// It applies to the branches whose names start with this.
    #[serde(default)]
    prefix: String,
    /// The types of its rules.
    rules: Vec<String>,
    /// A parameter of its rule `pull_request`.
    allowed_merge_methods: Option<Vec<String>>,
    /// GitHub's `current_user_can_bypass`. Without it, the caller can bypass and is not told.
    bypass: Option<String>,
}

impl Hosted {
    /// Whether a rule stops the caller from putting a new commit on this ref.
    pub fn forbids(&self, name: &str, exists: bool, asked: &Asked) -> bool {
        let stops = |rule: &String| match rule.as_str() {
            "creation" => !exists,
            "update" | "pull_request" => exists,
            // GitHub signs the commits of an App.
            "required_signatures" => asked.has_personal_token(),
            "required_status_checks" | "workflows" | "required_deployments" | "code_scanning" => {
                true
            }
            _ => false,
        };
        self.rulesets.iter().any(|it| {
            matches!(it.bypass.as_deref(), Some("never" | "pull_requests_only"))
                && name
                    .trim_start_matches("refs/heads/")
                    .starts_with(&it.prefix)
                && it.rules.iter().any(stops)
        })
    }

    pub fn rulesets_allow(&self, base: &str, method: &str) -> bool {
        let mut all = self
            .rulesets
            .iter()
            .filter(|it| base.starts_with(&it.prefix));
        all.all(|it| {
            let allowed = it.allowed_merge_methods.as_ref();
            allowed.is_none_or(|all| all.iter().any(|it| it == method))
                && (method != "merge" || it.rules.iter().all(|it| it != "required_linear_history"))
        })
    }

    pub fn rules_of_branch(&self, branch: &str, asked: &Asked) -> Reply {
        let mut rules = Vec::new();
        for (id, ruleset) in (1..).zip(&self.rulesets) {
            let types = ruleset
                .rules
                .iter()
                .filter(|_| branch.starts_with(&ruleset.prefix));
            rules.extend(types.map(|it| {
                let mut rule = json!({
                    "type": it, "ruleset_id": id, "ruleset_source": self.name,
                    "ruleset_source_type": "Repository",
                });
                if let Some(methods) = &ruleset.allowed_merge_methods
                    && it == "pull_request"
                {
                    rule["parameters"] = json!({
                        "allowed_merge_methods": methods, "required_approving_review_count": 0,
                        "dismiss_stale_reviews_on_push": false, "require_code_owner_review": false,
                        "require_last_push_approval": false,
                        "required_review_thread_resolution": false,
                    });
                }
                rule
            }));
        }
        asked.page(rules)
    }

    pub fn ruleset(&self, id: usize) -> Option<Value> {
        let it = self.rulesets.get(id.checked_sub(1)?)?;
        let mut described =
            json!({"id": id, "name": it.name, "source": self.name, "enforcement": "active"});
        if let Some(bypass) = &it.bypass {
            described["current_user_can_bypass"] = json!(bypass);
        }
        Some(described)
    }
}
