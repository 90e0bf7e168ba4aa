//! The reviews of users, and their line comments.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::answers::{answer, now};
use super::hosted::Hosted;

impl Hosted {
    /// Each comment has a `body`, and either `in_reply_to_id`, or `path` and `line` with an optional
    /// `start_line` and `diff_hunk`. Their ids count up from 1,000 times the review's.
    pub fn add_review(&mut self, about: &str, review: &Value, comments: &Value) -> Result<()> {
        let first_id = review["id"].as_u64().unwrap_or_default() * 1000;
        for (id, it) in (first_id..).zip(comments.as_array().into_iter().flatten()) {
            let root = it.get("in_reply_to_id");
            let place = match root {
                Some(root) => self.line_comments.iter().find(|it| it["id"] == *root),
                None => Some(it),
            };
            let place = place.context("no line comment has the id in_reply_to_id")?;
            let mut known = json!({
                "id": id, "pull_request_review_id": review["id"], "user": review["user"],
                "commit_id": review["commit_id"], "original_commit_id": review["commit_id"],
                "body": it["body"], "created_at": now(), "updated_at": now(), "path": place["path"],
                "line": place["line"], "original_line": place["line"], "side": "RIGHT",
                "start_line": place["start_line"], "original_start_line": place["start_line"],
                "diff_hunk": place["diff_hunk"].as_str().unwrap_or_default(),
                "position": 1, "original_position": 1,
            });
            if let Some(root) = root {
                known["in_reply_to_id"] = root.clone();
            }
            self.line_comments
                .push(answer("line_comment", about, known));
        }
        // Only webhooks have the state in lowercase.
        let mut listed = review.clone();
        listed["state"] = json!(review["state"].as_str().map(str::to_uppercase));
        listed["body"] = json!(review["body"].as_str().unwrap_or_default());
        self.reviews.push(listed);
        Ok(())
    }
}

/// The reviews or line comments that belong to one pull request.
pub fn on_pull(all: Option<&[Value]>, number: &str) -> Vec<Value> {
    let end = format!("/pulls/{number}");
    let mut found = all.unwrap_or_default().to_vec();
    found.retain(|it| {
        it["pull_request_url"]
            .as_str()
            .is_some_and(|it| it.ends_with(&end))
    });
    found
}
