//! `github.turn`: checks that an event may start a turn, and composes the turn's message.

mod checks;

use std::collections::HashMap;

use serde::Deserialize;
use serde_json::{Value, json};
use time::OffsetDateTime;
use time::serde::rfc3339;

use super::work::{Stage, Work, invalid_message};
use crate::hidden_text::{printable, visible};
use crate::markdown;
use crate::refusal::Refusal;
use crate::remote::Remote;
use crate::repository::encoded;
use crate::store::Store;

/// In bytes.
const LONGEST_MESSAGE: usize = 60_000;
const MOST_PARTS: usize = 200;

#[derive(Default)]
pub struct Turn {
    /// Whether a login has write access.
    writers: HashMap<String, bool>,
}

#[derive(Deserialize)]
struct Event {
    kind: String,
    login: Option<String>,
    #[serde(with = "rfc3339")]
    at: OffsetDateTime,
    #[serde(default, with = "rfc3339::option")]
    since: Option<OffsetDateTime>,
    issue: Option<Text>,
    comment: Option<Text>,
    review: Option<Text>,
    head_sha: Option<String>,
}

/// An issue, comment or review, as the webhook has it.
#[derive(Deserialize)]
struct Text {
    id: Option<u64>,
    title: Option<String>,
    body: Option<String>,
}

#[derive(Deserialize)]
struct Comment {
    id: u64,
    body: Option<String>,
    user: Option<User>,
    #[serde(with = "rfc3339")]
    created_at: OffsetDateTime,
    #[serde(with = "rfc3339")]
    updated_at: OffsetDateTime,
}

#[derive(Deserialize)]
struct User {
    login: String,
    r#type: String,
}

#[derive(Deserialize)]
struct LineComment {
    path: String,
    line: Option<u32>,
    original_line: Option<u32>,
    diff_hunk: String,
    body: String,
}

impl Stage for Turn {
    const TOPIC: &'static str = "github.turn";

    async fn run(
        &mut self,
        store: &Store,
        remote: &Remote<'_>,
        work: &Work,
    ) -> Result<(), Refusal> {
        let mut event = Event::deserialize(&work.message).map_err(invalid_message)?;
        let login = event.login.as_deref().unwrap_or_default();
        if event.kind != "checks" && !self.is_writer(remote, login).await? {
            return Err(Refusal::invalid(format!(
                "{login} has no write access to {}.",
                remote.repository
            )));
        }
        let on_pull = work.pull_number.filter(|_| event.issue.is_none());
        if let Some(problem) = work.closed(remote, on_pull).await? {
            return Err(Refusal::invalid(problem));
        }
        let mut message = work.message.clone();
        if let (Some(number), None) = (work.pull_number, on_pull) {
            let pull: Value = remote.get(&format!("/pulls/{number}")).await?;
            // The webhook for its end was lost, so this turn begins a new conversation.
            if pull["state"] == "closed" {
                message["pull_state"] = json!(if pull["merged"] == true {
                    "merged"
                } else {
                    "closed"
                });
                event.since = None;
            }
        }
        let title = event
            .issue
            .as_ref()
            .and_then(|it| it.title.as_deref())
            .map(printable);
        let mut parts = Vec::new();
        if let Some(issue) = &event.issue {
            let title = title.as_deref().unwrap_or_default();
            parts.push(format!(
                "Issue #{}: {title}\n\n{}",
                work.issue_number,
                issue.visible()
            ));
        }
        parts.extend(match &event.review {
            _ if event.kind == "checks" => {
                checks::failures(remote, work, event.head_sha.as_deref()).await?
            }
            Some(text) => review(remote, work, login, text).await?,
            None => self.comments(remote, work, &event).await?,
        });
        parts.extend(
            event
                .comment
                .map(|it| format!("Comment by {login}:\n\n{}", it.visible())),
        );
        store
            .start_turn(&message, title.as_deref(), Ok(&fit(parts)))
            .await
    }

    async fn report(&self, store: &Store, work: &Work, problem: &str) -> Result<(), Refusal> {
        store.start_turn(&work.message, None, Err(problem)).await
    }
}

impl Turn {
    async fn is_writer(&mut self, remote: &Remote<'_>, login: &str) -> Result<bool, Refusal> {
        if let Some(known) = self.writers.get(login) {
            return Ok(*known);
        }
        let path = format!("/collaborators/{}/permission", encoded(login));
        let is_writer = match remote.text(&path, "/permission").await {
            Err(refusal) if refusal.is_missing() => false,
            permission => matches!(permission?.as_str(), "admin" | "maintain" | "write"),
        };
        self.writers.insert(login.to_owned(), is_writer);
        Ok(is_writer)
    }

    /// The writers' comments that the sender could see and that no earlier turn has.
    async fn comments(
        &mut self,
        remote: &Remote<'_>,
        work: &Work,
        event: &Event,
    ) -> Result<Vec<String>, Refusal> {
        let number = work
            .pull_number
            .filter(|_| event.issue.is_none())
            .unwrap_or(work.issue_number);
        let trigger = event.comment.as_ref().and_then(|it| it.id);
        let mut parts = Vec::new();
        for it in remote
            .list::<Comment>(&format!("/issues/{number}/comments"))
            .await?
        {
            let body = it.body.unwrap_or_default();
            let is_new = event.since.is_none_or(|since| it.created_at > since);
            let is_earlier = it.updated_at <= event.at && trigger.is_none_or(|id| it.id < id);
            // With a personal token, the bridge's own comments come from a writer.
            if is_new
                && is_earlier
                && !body.starts_with("<!-- devart:")
                && let Some(user) = it.user.filter(|it| it.r#type != "Bot")
                && self.is_writer(remote, &user.login).await?
            {
                parts.push(format!("Comment by {}:\n\n{}", user.login, visible(&body)));
            }
        }
        Ok(parts)
    }
}

impl Text {
    fn visible(&self) -> String {
        visible(self.body.as_deref().unwrap_or_default())
    }
}

async fn review(
    remote: &Remote<'_>,
    work: &Work,
    login: &str,
    review: &Text,
) -> Result<Vec<String>, Refusal> {
    let ids = work.pull_number.zip(review.id);
    let (number, id) = ids.ok_or_else(|| Refusal::invalid("The review names no pull request."))?;
    let comments: Vec<LineComment> = remote
        .list(&format!("/pulls/{number}/reviews/{id}/comments"))
        .await?;
    let text = review.visible();
    if text.is_empty() && comments.is_empty() {
        return Err(Refusal::invalid(
            "The review has neither a text nor line comments.",
        ));
    }
    let mut parts = vec![format!("Review by {login}:\n\n{text}")];
    for it in comments {
        let line = it
            .line
            .or(it.original_line)
            .map(|it| format!(":{it}"))
            .unwrap_or_default();
        // GitHub may give no line number here, but the hunk ends with the line.
        let code = it
            .diff_hunk
            .lines()
            .last()
            .map(|it| format!("    {}\n\n", markdown::short(it, 200)));
        let place = format!("On {}{line}:\n\n{}", it.path, code.unwrap_or_default());
        parts.push(printable(&place) + &visible(&it.body));
    }
    Ok(parts)
}

/// Joins the parts of a message. The longest are truncated, so that none displaces the others.
fn fit(mut parts: Vec<String>) -> String {
    const NOTE: &str = "\n\n(Truncated: the rest is on GitHub.)";
    if parts.len() > MOST_PARTS {
        let count = parts.drain(1..=parts.len() - MOST_PARTS).count();
        parts.insert(1, format!("({count} earlier comments are left out.)"));
    }
    let mut room = LONGEST_MESSAGE - 2 * parts.len();
    let mut by_length: Vec<&mut String> = parts.iter_mut().collect();
    by_length.sort_by_key(|it| it.len());
    for (left, part) in (1..=by_length.len()).rev().zip(by_length) {
        if part.len() > room / left {
            part.truncate(part.floor_char_boundary(room / left - NOTE.len()));
            part.push_str(NOTE);
        }
        room -= part.len();
    }
    parts
        .iter()
        .map(|it| it.trim_end())
        .collect::<Vec<_>>()
        .join("\n\n")
}
