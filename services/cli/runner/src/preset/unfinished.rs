//! The signs that a program has not finished its work, although it exited with 0.

use serde::Deserialize;
use serde_json::Value;

/// A model call's `finish_reason`.
#[derive(PartialEq, Deserialize)]
#[serde(rename_all = "snake_case")]
enum FinishReason {
    Length,
    ContentFilter,
    Error,
    ToolCalls,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Unfinished {
    /// Those of the last model call.
    finish_reasons: Vec<FinishReason>,
    /// The program printed no result, and the model called no tool.
    empty: bool,
    /// How one of the last lines of each output starts.
    stdout: Vec<String>,
    stderr: Vec<String>,
}

/// A program can recover from an error that it printed earlier than this.
const LAST_LINES: usize = 3;

impl Unfinished {
    /// Describes the first sign that applies. `calls` has the attempt's model calls, newest first.
    pub fn find(&self, calls: &[Value], stdout: &str, stderr: &str) -> Option<&'static str> {
        let reason = |call: &Value| FinishReason::deserialize(&call["finish_reason"]).ok();
        let last = calls.first().and_then(reason);
        if let Some(last) = last.filter(|it| self.finish_reasons.contains(it)) {
            return Some(match last {
                FinishReason::Length => "the model's last response was cut off at its token limit",
                FinishReason::ContentFilter => {
                    "the provider's content filter cut off the model's last response"
                }
                FinishReason::Error => "the provider did not finish the model's last response",
                FinishReason::ToolCalls => "the command exited while the model was calling tools",
            });
        }
        if ends_with_any(stdout, &self.stdout) || ends_with_any(stderr, &self.stderr) {
            return Some("the command exited with 0 after reporting an error");
        }
        let used_tools = calls
            .iter()
            .any(|it| reason(it) == Some(FinishReason::ToolCalls));
        let is_empty = self.empty && !used_tools && stdout.trim().is_empty();
        is_empty.then_some("the command printed no result, and the model called no tool")
    }
}

fn ends_with_any(output: &str, starts: &[String]) -> bool {
    let lines = output.lines().rev().filter(|it| !it.trim().is_empty());
    let mut last = lines.take(LAST_LINES);
    last.any(|line| starts.iter().any(|it| line.starts_with(it)))
}
