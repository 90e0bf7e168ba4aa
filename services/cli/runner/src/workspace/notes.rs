//! What an attempt tells the next one, in each archive.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Notes {
    /// Identifies what `--setup` checked out.
    pub checkout: String,
    /// The commit of each repository at the save.
    pub heads: BTreeMap<String, String>,
    /// In an attempt that started over, the digest of the previous attempt's changes.
    pub previous_changes: Option<String>,
    /// The excluded paths that exist.
    pub left_out: Vec<String>,
    /// The `once` calls that a save has missed. They are passed on, because a program can be
    /// interrupted again before its session has the prompt that names them.
    pub later_calls: Vec<Value>,
}

impl Notes {
    /// What a continued session cannot know.
    pub fn prompt(&self) -> String {
        let mut text = String::new();
        if !self.later_calls.is_empty() {
            text += "Your last edits may be lost, and your history may lack these tool calls. They \
                were already made, so do not repeat them:\n";
            text.extend(self.later_calls.iter().map(|it| format!("{it}\n")));
            text.push('\n');
        }
        if !self.left_out.is_empty() {
            text += &format!(
                "Your changes to untracked files at these paths are lost, so install, build or \
                 configure again if necessary: {}\n\n",
                self.left_out.join(", ")
            );
        }
        text
    }
}
