//! The options that say what an assignment is to do, and that a revision can change.

use std::path::{Path, PathBuf};

use anyhow::Result;
use clap::Args;
use devart_common::text_file;
use devart_core::coding::instructions::MAX_SCRIPT_BYTES;
use serde_json::{Value, json};

use crate::remote::without_nulls;

#[derive(Debug, Args)]
pub struct Instructions {
    /// A command that passes when the work is done; if it passes already, no model is called
    #[arg(long, value_name = "COMMAND")]
    pub goal: Option<String>,
    /// A search that rules a repository out by exiting with 1, before anything is installed
    #[arg(long, value_name = "COMMAND")]
    only_if: Option<String>,
    /// A codemod that runs first; a model is called only if there is a prompt, and work is left
    #[arg(long, value_name = "FILE")]
    pub script: Option<PathBuf>,
    /// A devart.yml to use if the repository has none on GitHub, or `none` to infer no commands
    #[arg(long, value_name = "FILE")]
    pub environment: Option<PathBuf>,
    /// The title of the pull request and of its commit
    #[arg(long, value_name = "TITLE")]
    pr_title: Option<String>,
    /// The text with which the pull request begins
    #[arg(long, value_name = "TEXT")]
    pr_body: Option<String>,
    /// A label for the pull request; may be repeated
    #[arg(long = "label", value_name = "LABEL")]
    labels: Vec<String>,
    /// A login, or a team such as acme/platform, to ask for a review; may be repeated
    #[arg(long = "reviewer", value_name = "LOGIN")]
    reviewers: Vec<String>,
}

impl Instructions {
    /// The members of a request, with the texts of the files.
    pub fn read(&self) -> Result<Value> {
        let environment = match self.environment.as_deref() {
            Some(path) if path == Path::new("none") => Some("none".to_owned()),
            path => path.map(text_file::read).transpose()?,
        };
        let script = self.script.as_deref().map(read_script).transpose()?;
        let reviewers = Vec::from_iter(self.reviewers.iter().map(|it| it.trim_start_matches('@')));
        Ok(without_nulls(json!({
            "goal": self.goal, "only_if": self.only_if, "environment": environment,
            "script": script.map(|it| it.replace("\r\n", "\n")),
            "pr_title": self.pr_title, "pr_body": self.pr_body,
            "labels": Some(&self.labels).filter(|it| !it.is_empty()),
            "reviewers": Some(reviewers).filter(|it| !it.is_empty()),
        })))
    }
}

/// The core checks the exact limit. A file in UTF-16 with CRLF can be four times as large.
fn read_script(path: &Path) -> Result<String> {
    let limit = format!("{} KiB", MAX_SCRIPT_BYTES >> 10);
    text_file::read_within(path, 4 * MAX_SCRIPT_BYTES as u64 + 2, &limit)
}

/// The members of two objects.
pub fn joined(mut first: Value, second: Value) -> Value {
    if let (Some(first), Value::Object(second)) = (first.as_object_mut(), second) {
        first.extend(second);
    }
    first
}
