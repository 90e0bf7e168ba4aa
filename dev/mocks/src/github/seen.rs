//! What people see on pull requests, and how GitHub tells of it.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::answers::{AT, answer, now, user};

/// A comment, without what is hidden in it.
#[derive(Clone, Serialize)]
pub struct Comment {
    /// What it says now.
    pub body: String,
    /// How often it was changed.
    pub edits: u32,
    #[serde(skip)]
    pub id: u64,
    #[serde(skip)]
    pub author: String,
    #[serde(skip)]
    pub written_at: String,
    #[serde(skip)]
    pub edited_at: Option<String>,
    /// With what is hidden.
    #[serde(skip)]
    pub source: String,
}

/// A review.
#[derive(Clone, Serialize)]
pub struct Review {
    /// `COMMENT`, `APPROVE` or `REQUEST_CHANGES`.
    pub event: String,
    /// What it says in all, without what is hidden in it.
    pub body: String,
    /// What it is about.
    pub commit_id: String,
    /// Its remarks.
    pub comments: Vec<LineComment>,
    /// The message with which it was dismissed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dismissal: Option<String>,
    #[serde(skip)]
    pub id: u64,
    #[serde(skip)]
    pub source: String,
}

/// A remark on a line.
#[derive(Clone, Serialize, Deserialize)]
pub struct LineComment {
    /// The file.
    pub path: String,
    /// Its line, or the last one of several.
    pub line: u64,
    /// `RIGHT` for the new version.
    pub side: String,
    /// What is said of it.
    pub body: String,
    /// Its line at the current head, unless it is outdated.
    #[serde(skip)]
    pub current_line: Option<u64>,
}

/// A check run, or a commit status.
#[derive(Clone, Serialize)]
pub struct Check {
    /// What it is called.
    pub name: String,
    /// The commit.
    pub head_sha: String,
    /// `queued`, `in_progress` or `completed`.
    pub status: String,
    /// What it came to; null until then.
    pub conclusion: Option<String>,
    /// In a few words.
    pub title: String,
    /// In all words.
    pub summary: String,
    #[serde(skip)]
    pub id: u64,
    #[serde(skip)]
    pub external_id: Value,
    /// A status of the commit, which has no id to change it by; else a check run. People see both
    /// alike.
    #[serde(skip)]
    pub is_status: bool,
}

impl Comment {
    pub fn new(id: u64, author: &str, source: String) -> Self {
        Self {
            body: visible(&source),
            edits: 0,
            id,
            author: author.to_owned(),
            written_at: now(),
            edited_at: None,
            source,
        }
    }

    pub fn edit(&mut self, source: String) {
        self.body = visible(&source);
        self.source = source;
        self.edits += 1;
        self.edited_at = Some(now());
    }

    /// On this pull request.
    pub fn json(&self, pull: &str) -> Value {
        let known = json!({
            "id": self.id, "body": self.source, "user": user(&self.author),
            "created_at": self.written_at,
            "updated_at": self.edited_at.as_ref().unwrap_or(&self.written_at),
        });
        answer("comment", pull, known)
    }
}

impl Review {
    pub fn state(&self) -> &'static str {
        match self.event.as_str() {
            _ if self.dismissal.is_some() => "DISMISSED",
            "APPROVE" => "APPROVED",
            "REQUEST_CHANGES" => "CHANGES_REQUESTED",
            _ => "COMMENTED",
        }
    }

    /// Its line comments, as GitHub lists them.
    pub fn threads(&self, pull: &str, head: &str) -> Vec<Value> {
        let thread = |(id, it): (u64, &LineComment)| {
            let known = json!({
                "id": id, "pull_request_review_id": self.id, "path": it.path, "side": it.side,
                "line": it.current_line, "original_line": it.line, "body": it.body,
                "commit_id": head, "original_commit_id": self.commit_id,
            });
            answer("line_comment", pull, known)
        };
        (self.id * 1000..).zip(&self.comments).map(thread).collect()
    }

    /// On this pull request.
    pub fn json(&self, pull: &str) -> Value {
        let state = self.state();
        let known = json!({
            "id": self.id, "body": self.source, "state": state, "commit_id": self.commit_id,
        });
        answer("review", pull, known)
    }

    /// In the log.
    pub fn shown(&self) -> String {
        let remarks = self.comments.iter();
        let remarks = remarks.map(|it| format!("\n  {}:{} {}", it.path, it.line, it.body));
        format!(
            "{} {}{}",
            self.event,
            self.body,
            remarks.collect::<String>()
        )
    }
}

impl Check {
    /// In this repository.
    pub fn json(&self, repository: &str) -> Value {
        let known = json!({
            "id": self.id, "name": self.name, "head_sha": self.head_sha, "status": self.status,
            "conclusion": self.conclusion, "external_id": self.external_id,
            "completed_at": self.conclusion.as_ref().map(|_| AT),
            "output": {"title": self.title, "summary": self.summary},
        });
        answer("check_run", repository, known)
    }

    /// In the log.
    pub fn shown(&self, repository: &str) -> String {
        let commit: String = self.head_sha.chars().take(7).collect();
        let state = self.conclusion.as_ref().unwrap_or(&self.status);
        format!(
            "{repository} {commit}: {} is {state}: {}",
            self.name, self.title
        )
    }
}

/// Without what HTML hides.
pub fn visible(text: &str) -> String {
    let mut parts = text.split("<!--");
    let first = parts.next().unwrap_or_default().to_owned();
    let rest = parts.map(|part| part.split_once("-->").map_or("", |(_, rest)| rest));
    (first + &rest.collect::<String>()).trim().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn html_comments_are_not_visible() {
        assert_eq!(visible("<!-- a -->\nseen <!-- b\n -->too"), "seen too");
        assert_eq!(visible("seen <!-- for ever"), "seen");
    }
}
