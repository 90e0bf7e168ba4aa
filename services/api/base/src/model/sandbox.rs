//! Requests that the sandbox proxy forwards.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::{IntoParams, ToSchema};

use super::Validate;
use crate::error::{ApiError, ApiResult};

/// The maximum timeout of a command.
const MOST_SECONDS: i32 = 3600;

/// The default timeout of a command.
const USUAL_SECONDS: i32 = 60;

/// A command to run in a sandbox.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SandboxCommand {
    /// The program and its arguments. No shell reads them.
    #[schema(min_items = 1)]
    pub command: Vec<String>,
    /// The command's standard input; empty by default.
    pub stdin: Option<String>,
    /// The timeout.
    #[serde(default = "usual_seconds")]
    #[schema(minimum = 1, maximum = 3600, default = 60)]
    pub timeout_seconds: i32,
}

/// Selects the part of a sandbox's log to read.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct SandboxLogQuery {
    /// Follow the log until the sandbox ends.
    #[serde(default)]
    pub follow: bool,
    /// Start this many lines from the end.
    #[serde(default = "usual_lines")]
    #[param(minimum = 1, maximum = 10000, default = 1000)]
    pub tail_lines: u32,
}

/// Selects a file or folder in a sandbox.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct SandboxPath {
    /// An absolute path.
    pub path: String,
}

fn usual_seconds() -> i32 {
    USUAL_SECONDS
}

fn usual_lines() -> u32 {
    1000
}

impl SandboxCommand {
    /// The details that are recorded for the command. They exclude its standard input.
    pub fn noted(&self) -> Value {
        json!({"command": self.command})
    }
}

impl SandboxLogQuery {
    /// # Errors
    /// 400 naming `tail_lines` when it is not 1 to 10,000.
    pub fn check(&self) -> ApiResult<()> {
        match self.tail_lines {
            1..=10_000 => Ok(()),
            _ => {
                let detail = "tail_lines must be 1 to 10000";
                Err(ApiError::malformed(detail).with_field("tail_lines"))
            }
        }
    }
}

impl Validate for SandboxCommand {
    fn validate(&self) -> ApiResult<()> {
        if self.command.first().is_none_or(String::is_empty) {
            let detail = "command must be a program and its arguments";
            return Err(ApiError::invalid("command", detail));
        }
        // No process can be given such an argument.
        if self.command.iter().any(|part| part.contains('\0')) {
            return Err(ApiError::invalid("command", "command contains U+0000"));
        }
        match self.timeout_seconds {
            1..=MOST_SECONDS => Ok(()),
            _ => Err(ApiError::invalid(
                "timeout_seconds",
                "timeout_seconds must be 1 to 3600",
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused_field(body: Value) -> Option<String> {
        let command: SandboxCommand = serde_json::from_value(body).expect("its shape is right");
        let refused = command.validate().err()?.document();
        refused["field"].as_str().map(str::to_owned)
    }

    #[test]
    fn command_needs_a_program_and_a_bounded_timeout() {
        assert_eq!(refused_field(json!({"command": ["ls", ""]})), None);
        for command in [json!([]), json!([""]), json!(["ls", "a\0b"])] {
            let field = refused_field(json!({"command": command}));
            assert_eq!(field.as_deref(), Some("command"), "{command}");
        }
        for seconds in [0, -1, 3601] {
            let field = refused_field(json!({"command": ["ls"], "timeout_seconds": seconds}));
            assert_eq!(field.as_deref(), Some("timeout_seconds"), "{seconds}");
        }
    }

    #[test]
    fn command_stdin_is_not_recorded() {
        let command = json!({"command": ["psql"], "stdin": "a password"});
        let command: SandboxCommand = serde_json::from_value(command).expect("a command");
        assert_eq!(command.noted(), json!({"command": ["psql"]}));
    }
}
