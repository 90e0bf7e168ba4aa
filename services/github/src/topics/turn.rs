//! `github.turn`: checks that an event may start a turn, and composes the turn's message.

mod checks;
mod comments;
mod line_comment;
mod pictures;
mod reviews;

use std::collections::HashMap;

use serde::Deserialize;
use serde_json::{Value, json};
use time::OffsetDateTime;
use time::serde::rfc3339;

use super::work::{Stage, Work, invalid_message};
use crate::hidden_text::{printable, visible};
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
    review: Option<reviews::Review>,
    head_sha: Option<String>,
    /// The check run or suite that has ended.
    check_run_id: Option<u64>,
    check_suite_id: Option<u64>,
    /// The keys of the checks and reviews that earlier turns have.
    #[serde(default)]
    known: Vec<String>,
}

/// An issue or a comment, as the webhook has it.
#[derive(Deserialize)]
struct Text {
    id: Option<u64>,
    title: Option<String>,
    body: Option<String>,
}

#[derive(Deserialize)]
pub struct User {
    login: String,
    r#type: String,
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
        if event.issue.is_none() && work.branch.is_none() {
            // The pull request is not devart's. The database posts the explanation.
            return store.start_turn(&work.message, None, Ok("")).await;
        }
        let on_pull = work.pull_number.filter(|_| event.issue.is_none());
        if let Some(problem) = work.closed(remote, on_pull).await? {
            return Err(Refusal::invalid(problem));
        }
        let mut message = work.message.clone();
        if event.kind == "checks" {
            message["checks"] = json!(checks::failures(remote, work, &event).await?);
            return store.start_turn(&message, None, Ok("")).await;
        }
        let mut open_pull = work.pull_number;
        if let (Some(number), None) = (work.pull_number, on_pull) {
            let pull: Value = remote.get(&format!("/pulls/{number}")).await?;
            // The webhook for its end was lost, so this turn begins a new conversation.
            if pull["state"] == "closed" {
                message["pull_state"] = json!(if pull["merged"] == true {
                    "merged"
                } else {
                    "closed"
                });
                (event.since, open_pull) = (None, None);
            }
        }
        let title = event
            .issue
            .as_ref()
            .and_then(|it| it.title.as_deref())
            .map(printable);
        let mut parts = Vec::new();
        if let (Some(issue), Some(number)) = (&event.issue, work.issue_number) {
            let title = title.as_deref().unwrap_or_default();
            parts.push(format!("Issue #{number}: {title}\n\n{}", issue.visible()));
        }
        if event.review.is_none() {
            parts.extend(self.comments(remote, work, &event).await?);
        }
        if let Some(number) = open_pull {
            let reviews = self.reviews(remote, number, &event).await?;
            parts.extend(reviews.parts);
            message["included"] = json!(reviews.keys);
            message["thread_id"] = json!(reviews.thread_id);
        } else if event.review.is_some() {
            return Err(Refusal::invalid("The review names no pull request."));
        }
        parts.extend(
            event
                .comment
                .map(|it| format!("Comment by {login}:\n\n{}", it.visible())),
        );
        let (text, sources) = (fit(parts), sources(work, event.issue.is_some(), open_pull));
        let attached = pictures::attachments(remote, &text, &sources, work.attempt).await?;
        message["pictures"] = json!(attached.pictures);
        message["unfetched_attachments"] = json!(attached.unfetched);
        store
            .start_turn(&message, title.as_deref(), Ok(&(text + &attached.notes)))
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

    async fn is_by_writer(
        &mut self,
        remote: &Remote<'_>,
        user: Option<&User>,
    ) -> Result<bool, Refusal> {
        match user {
            Some(user) if user.r#type != "Bot" => self.is_writer(remote, &user.login).await,
            _ => Ok(false),
        }
    }
}

impl Text {
    fn visible(&self) -> String {
        visible(self.body.as_deref().unwrap_or_default())
    }
}

/// The paths of the texts that a message can have.
fn sources(work: &Work, is_on_issue: bool, pull: Option<i32>) -> Vec<String> {
    let mut paths = Vec::new();
    if let Some(number) = work.issue_number.filter(|_| is_on_issue) {
        paths.extend(["", "/comments"].map(|it| format!("/issues/{number}{it}")));
    }
    if let Some(number) = pull {
        paths.push(format!("/issues/{number}/comments"));
        paths.extend(["reviews", "comments"].map(|it| format!("/pulls/{number}/{it}")));
    }
    paths
}

/// Joins the parts of a message.
fn fit(mut parts: Vec<String>) -> String {
    if parts.len() > MOST_PARTS {
        let count = parts.drain(1..=parts.len() - MOST_PARTS).count();
        parts.insert(1, format!("({count} earlier comments are left out.)"));
    }
    shorten(parts.iter_mut().collect());
    parts.join("\n\n")
}

/// Truncates the longest parts of a message, so that none displaces the others.
fn shorten(mut parts: Vec<&mut String>) {
    const NOTE: &str = "\n\n(Truncated: the rest is on GitHub.)";
    let mut room = LONGEST_MESSAGE - 2 * parts.len();
    parts.sort_by_key(|it| it.len());
    for (left, part) in (1..=parts.len()).rev().zip(parts) {
        part.truncate(part.trim_end().len());
        if part.len() > room / left {
            part.truncate(part.floor_char_boundary(room / left - NOTE.len()));
            part.push_str(NOTE);
        }
        room -= part.len();
    }
}
