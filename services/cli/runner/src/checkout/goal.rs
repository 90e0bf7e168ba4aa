//! An assignment's goal, as a turn's checkout has it.

use devart_core::coding::goal::{CONDITION_STAGE, STAGE};
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::environment::Variables;

const PREFIX: &str = "DEVART_VAR_";
/// Linux starts no program with a variable of 128 KiB.
const MAX_VALUE_BYTES: usize = 100_000;

#[derive(Clone, Deserialize)]
pub struct Goal {
    pub command: String,
    variables: Map<String, Value>,
    /// Whether it has yet to run before any change.
    pub checks_base: bool,
    /// A newer head of the base, on which it runs before the turn continues earlier work.
    pub recheck_commit: Option<String>,
    /// False once a pull request exists.
    pub is_required: bool,
    /// Whether it is the command of `--only-if` instead.
    #[serde(skip)]
    pub is_condition: bool,
}

impl Goal {
    pub(super) fn condition(command: String, variables: Map<String, Value>) -> Self {
        Self {
            command,
            variables,
            checks_base: true,
            recheck_commit: None,
            is_required: false,
            is_condition: true,
        }
    }

    pub fn stage(&self) -> &'static str {
        if self.is_condition {
            CONDITION_STAGE
        } else {
            STAGE
        }
    }

    /// The run's variables, for the environment.
    pub fn variables(&self) -> Variables {
        environment_of(&self.variables)
    }

    /// A variable that the command uses without a default, and that would silently be empty.
    pub fn missing_variable(&self) -> Option<&str> {
        let variables = self.variables();
        self.command.match_indices(PREFIX).find_map(|(start, _)| {
            let (before, text) = self.command.split_at(start);
            let end = text.find(|it: char| !it.is_ascii_alphanumeric() && it != '_');
            let (name, after) = text.split_at(end.unwrap_or(text.len()));
            let has_default = after.trim_start_matches(':').starts_with(['-', '=', '+']);
            let is_used = before.ends_with('$') || before.ends_with("${") && !has_default;
            (is_used && !variables.contains_key(name)).then_some(name)
        })
    }
}

pub(super) fn environment_of(variables: &Map<String, Value>) -> Variables {
    let variable = |(name, value): (&String, &Value)| {
        let name = name.replace(|it: char| !it.is_ascii_alphanumeric(), "_");
        let text = value
            .as_str()
            .map_or_else(|| value.to_string(), str::to_owned);
        (format!("{PREFIX}{}", name.to_ascii_uppercase()), text)
    };
    let all = variables.iter().map(variable);
    all.filter(|it| it.1.len() <= MAX_VALUE_BYTES).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn variables_are_text_or_json_and_a_missing_one_is_named() -> serde_json::Result<()> {
        let variables = json!({"old-name": "a b", "list": [1, "x"], "big": "x".repeat(200_000)});
        for (command, missing) in [
            ("echo $DEVART_VAR_OLD_NAME ${DEVART_VAR_LIST}", None),
            ("echo ${DEVART_VAR_OTHER:-x}; grep DEVART_VAR_X", None),
            ("echo \"$DEVART_VAR_OLD-x\"", Some("DEVART_VAR_OLD")),
            ("echo ${DEVART_VAR_BIG}", Some("DEVART_VAR_BIG")),
        ] {
            let goal: Goal = serde_json::from_value(json!({
                "command": command, "variables": variables, "checks_base": true, "is_required": true
            }))?;
            assert_eq!(goal.missing_variable(), missing, "{command}");
            assert_eq!(
                json!(goal.variables()),
                json!({"DEVART_VAR_OLD_NAME": "a b", "DEVART_VAR_LIST": "[1,\"x\"]"})
            );
        }
        Ok(())
    }
}
