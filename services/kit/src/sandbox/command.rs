//! A command to run in a sandbox, and its result.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// A command as forwarded by the API.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Command {
    /// A program and its arguments. No shell interprets them.
    pub command: Vec<String>,
    /// The standard input, if any.
    #[serde(default)]
    pub stdin: Option<String>,
    pub timeout_seconds: u32,
    /// Whether standard output is an archive, which must not be logged.
    #[serde(skip)]
    pub writes_archive: bool,
}

impl Command {
    pub fn timeout(&self) -> Duration {
        Duration::from_secs(self.timeout_seconds.into())
    }
}

/// The result of a command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Output {
    /// 128 plus the signal number if a signal ended the command. `None` if it timed out.
    pub exit_code: Option<i32>,
    pub stdout: String,
    pub stderr: String,
    /// Whether the output exceeded the size limit.
    pub is_truncated: bool,
}
