//! `github.comment`: keeps one comment per pull request and kind up to date.

use std::sync::Arc;

use devart_kit::outbox::{Delivery, HandlerError, OutboxHandler};
use hyper::Method;
use serde::Deserialize;
use serde_json::json;

use super::{Bridge, Written, find, marker, with_lag_retry};
use crate::github::Github;
use crate::markdown::{self, LONGEST};
use crate::pull::{About, Place};
use crate::refusal::Refusal;

pub struct Comments(pub Arc<Bridge>);

#[derive(Debug, Deserialize)]
pub struct Comment {
    kind: String,
    body: String,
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
        let text = markdown::cut(&format!("{marker}\n{}", self.body), LONGEST);
        let comments = format!("{}/comments", place.conversation());
        let written = find(github, &access, &comments, &marker).await?;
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
}
