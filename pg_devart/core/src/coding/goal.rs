//! Derives the status of an assignment's goal from the runner's record of its command.

use serde::{Deserialize, Serialize};

use super::verification::Run;

/// The `stage` of the goal's run.
pub const STAGE: &str = "goal";

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Facts {
    /// The assignment's goal.
    pub command: String,
    pub run: Run,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "status", content = "cause", rename_all = "snake_case")]
pub enum Outcome {
    Met,
    Failed,
    /// The run says nothing about the repository, for this reason.
    Broken(String),
}

pub fn judge(command: &str, run: &Run) -> Outcome {
    let broken = |cause: &str| Outcome::Broken(cause.to_owned());
    if run.stage != STAGE || run.command != command {
        return broken("the runner ran another command");
    }
    match (&run.problem, run.exit_code) {
        (Some(problem), _) => broken(problem),
        (None, None) => broken("it has no exit code"),
        (None, Some(0.0)) => Outcome::Met,
        (None, Some(126.0)) => broken("a command is not executable"),
        (None, Some(127.0)) => broken("a command was not found"),
        (None, Some(_)) => Outcome::Failed,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn only_a_clean_exit_of_the_stored_command_is_met_or_failed() {
        for (member, value, status) in [
            ("exit_code", json!(0), "met"),
            ("exit_code", json!(0.0), "met"),
            ("exit_code", json!(1), "failed"),
            ("exit_code", json!(2), "failed"),
            ("exit_code", json!(101), "failed"),
            ("exit_code", json!(126), "broken"),
            ("exit_code", json!(127), "broken"),
            ("exit_code", Value::Null, "broken"),
            ("problem", json!("timed out"), "broken"),
            ("command", json!("true"), "broken"),
            ("stage", json!("verify"), "broken"),
        ] {
            let mut run = json!({"stage": "goal", "name": "goal", "command": "a", "exit_code": 0});
            run[member] = value;
            let found = judge("a", &serde_json::from_value(run.clone()).expect("a run"));
            assert_eq!(json!(found)["status"], status, "{run}");
        }
    }
}
