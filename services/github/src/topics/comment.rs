//! `github.comment`: keeps one comment per pull request and kind up to date. An agent's reply in a
//! conversation is such a comment, which may be in a review thread.

use std::sync::Arc;

use devart_kit::outbox::{Delivery, HandlerError, OutboxHandler};
use hyper::Method;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{Bridge, Written, find, marker, with_lag_retry};
use crate::access::Access;
use crate::agent_text::Destination;
use crate::github::Github;
use crate::markdown::{self, LONGEST};
use crate::pull::{About, Place};
use crate::refusal::{OfGithub, Refusal};

pub struct Comments(pub Arc<Bridge>);

#[derive(Debug, Deserialize)]
pub struct Comment {
    kind: String,
    body: String,
    /// For a reply: its issue, the commit that it describes, and the first comment of its thread.
    issue_number: Option<i32>,
    commit: Option<String>,
    thread_id: Option<u64>,
}

impl OutboxHandler for Comments {
    const TOPIC: &'static str = "github.comment";
    type Message = About<Comment>;

    async fn handle(&self, delivery: Delivery<About<Comment>>) -> Result<(), HandlerError> {
        let About { place, message } = &delivery.message;
        let Some(github) = self.0.github(|| format!("a comment: {}", message.body)) else {
            return Ok(());
        };
        with_lag_retry(|| message.deliver(github, place)).await
    }
}

impl Comment {
    async fn deliver(&self, github: &Github, place: &Place) -> Result<(), Refusal> {
        let access = github.access(&place.repository, place.installation_id);
        let access = access.await?;
        let marker = marker("comment", &self.kind);
        let body = self.body(&access, place).await?;
        let text = markdown::cut(&format!("{marker}\n{body}"), LONGEST);
        let comments = format!("{}/comments", place.conversation());
        let written = find(github, &access, &comments, &marker).await?;
        if let (None, Some(thread)) = (&written, self.thread_id) {
            match reply_in_thread(github, &access, place, thread, &marker, &text).await {
                // The thread was deleted.
                Err(it) if it.is_missing() || it.is_unprocessable() => {}
                outcome => return outcome,
            }
        }
        let (method, path) = match written {
            // The comment is already posted, perhaps by an earlier attempt whose response was lost.
            Some(written) if written.body.as_ref() == Some(&text) => return Ok(()),
            Some(Written { id, .. }) => {
                let path = format!("/repos/{}/issues/comments/{id}", place.repository);
                (Method::PATCH, path)
            }
            None => (Method::POST, comments),
        };
        access.change(method, &path, &json!({"body": text})).await
    }

    async fn body(&self, access: &Access, place: &Place) -> Result<String, Refusal> {
        if !self.kind.starts_with("devart/reply/") {
            return Ok(self.body.clone());
        }
        let repository: Value = access.get(&format!("/repos/{}", place.repository)).await?;
        let url = String::deserialize(&repository["html_url"]).map_err(Refusal::unreadable)?;
        let commit = self.commit.as_deref().unwrap_or("HEAD");
        let issue_number = self.issue_number;
        Ok(Destination { url, issue_number }.markdown(&self.body, commit))
    }
}

async fn reply_in_thread(
    github: &Github,
    access: &Access,
    place: &Place,
    thread: u64,
    marker: &str,
    text: &str,
) -> Result<(), Refusal> {
    let comments = format!("{}/comments", place.path());
    if find(github, access, &comments, marker).await?.is_some() {
        return Ok(());
    }
    let path = format!("{comments}/{thread}/replies");
    access
        .change(Method::POST, &path, &json!({"body": text}))
        .await
}
