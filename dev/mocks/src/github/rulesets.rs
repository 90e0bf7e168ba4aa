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
    /// The types of its rules. The mock enforces `creation` and `update`.
    rules: Vec<String>,
    /// GitHub's `current_user_can_bypass`. Without it, the caller can bypass and is not told.
    bypass: Option<String>,
}

impl Hosted {
    /// Whether a rule of this type stops the caller.
    pub fn forbids(&self, rule: &str, branch: &str) -> bool {
        self.rulesets.iter().any(|it| {
            matches!(it.bypass.as_deref(), Some("never" | "pull_requests_only"))
                && branch.starts_with(&it.prefix)
                && it.rules.iter().any(|it| it == rule)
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
                json!({
                    "type": it, "ruleset_id": id, "ruleset_source": self.name,
                    "ruleset_source_type": "Repository",
                })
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
