//! `github.review`: posts an agent's review of a pull request once, with its line comments.

mod draft;

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use devart_kit::outbox::{Delivery, HandlerError, OutboxHandler};
use hyper::Method;
use serde::Deserialize;
use serde_json::json;

use self::draft::{Draft, Event, LineComment};
use super::{Bridge, Written, is_marked, list_own, marker, with_lag_retry};
use crate::access::Access;
use crate::diff::Shown;
use crate::files::{self, File};
use crate::github::Github;
use crate::pull::{About, Place};
use crate::refusal::Refusal;

/// GitHub throttles a request with many comments however long the client has waited, so a larger
/// review is posted in parts.
const COMMENTS_PER_PART: usize = 20;
/// GitHub asks for a second between requests that create content.
const BETWEEN_PARTS: Duration = Duration::from_secs(1);

pub struct Reviews(pub Arc<Bridge>);

#[derive(Debug, Deserialize)]
pub struct Review {
    review_id: String,
    /// `None` means the current head.
    head_sha: Option<String>,
    event: Event,
    body: String,
    #[serde(default)]
    comments: Vec<LineComment>,
}

impl OutboxHandler for Reviews {
    const TOPIC: &'static str = "github.review";
    type Message = About<Review>;

    async fn handle(&self, delivery: Delivery<About<Review>>) -> Result<(), HandlerError> {
        let About { place, message } = &delivery.message;
        let Some(github) = self.0.github(|| format!("a review: {}", message.body)) else {
            return Ok(());
        };
        with_lag_retry(|| message.deliver(github, place, &message.review_id)).await
    }
}

impl Review {
    async fn deliver(&self, github: &Github, place: &Place, id: &str) -> Result<(), Refusal> {
        let access = github.access(&place.repository, place.installation_id);
        let access = access.await?;
        let path = format!("{}/reviews", place.path());
        let mut posted = list_own(github, &access, &path).await?;
        // With a token, its owner's own reviews have the same author.
        posted.retain(|it| is_marked(it.body.as_deref(), "<!-- devart:review:"));
        let newest = place.read(&access).await?.head.sha;
        let commit = self.head_sha.as_ref().unwrap_or(&newest);
        let is_current = *commit == newest;
        if self.event == Event::Dismiss {
            return match is_current {
                true => self.dismiss(&access, &path, &posted).await,
                false => Ok(()),
            };
        }
        let (mut files, mut threads) = (Vec::new(), Vec::new());
        if is_current && !self.comments.is_empty() {
            files = commentable_files(&access, place).await?;
            threads = threads_of(&posted, github, &access, place).await?;
        }
        let shown = shown(&files);
        for (part, mut draft) in self.missing_parts(id, commit, &posted) {
            if !is_current {
                draft.is_late();
            }
            draft.place(&shown);
            draft.avoid(&threads);
            if part > 1 {
                if !draft.has_new_comments() {
                    continue;
                }
                tokio::time::sleep(BETWEEN_PARTS).await;
            }
            draft.post(&access, &path).await?;
        }
        Ok(())
    }

    /// The numbered parts that no earlier attempt has posted. The first has the body and the
    /// verdict. The split depends only on the message, so that every attempt makes the same parts.
    fn missing_parts(&self, id: &str, commit: &str, posted: &[Written]) -> Vec<(u32, Draft<'_>)> {
        let mut chunks = self.comments.chunks(COMMENTS_PER_PART);
        let first = chunks.next().unwrap_or_default();
        let draft = |(part, comments): (u32, &[LineComment])| {
            let (id, event, body) = match part {
                1 => (id.to_owned(), self.event, self.body.as_str()),
                _ => (format!("{id}/{part}"), Event::Comment, "*(Continued.)*"),
            };
            let marker = marker("review", id);
            let is_posted = posted
                .iter()
                .any(|it| is_marked(it.body.as_deref(), &marker));
            (!is_posted).then(|| (part, Draft::new(marker, commit, event, body, comments)))
        };
        (1..)
            .zip([first].into_iter().chain(chunks))
            .filter_map(draft)
            .collect()
    }

    async fn dismiss(
        &self,
        access: &Access,
        path: &str,
        posted: &[Written],
    ) -> Result<(), Refusal> {
        let body = json!({"message": self.body, "event": self.event});
        for review in posted {
            if review.state.as_deref() == Some("CHANGES_REQUESTED") {
                let path = format!("{path}/{}/dismissals", review.id);
                access.change(Method::PUT, &path, &body).await?;
            }
        }
        Ok(())
    }
}

/// The changed files, or none if GitHub refuses them, as it does for a very large diff.
async fn commentable_files(access: &Access, place: &Place) -> Result<Vec<File>, Refusal> {
    match files::changed(access, place).await {
        Err(refusal) if refusal.is_permanent() => {
            tracing::info!("posting a review without line comments: {refusal}");
            Ok(Vec::new())
        }
        files => files,
    }
}

/// The line comments of these reviews.
async fn threads_of(
    reviews: &[Written],
    github: &Github,
    access: &Access,
    place: &Place,
) -> Result<Vec<Written>, Refusal> {
    if reviews.is_empty() {
        return Ok(Vec::new());
    }
    let mut threads = list_own(github, access, &format!("{}/comments", place.path())).await?;
    threads.retain(|it| {
        reviews
            .iter()
            .any(|review| it.pull_request_review_id == Some(review.id))
    });
    Ok(threads)
}

/// The lines of the diff, by path.
fn shown(files: &[File]) -> HashMap<&str, Shown> {
    let shown = files.iter().filter_map(|file| {
        let patch = file.patch.as_deref()?;
        Some((file.path.as_str(), Shown::by(patch)))
    });
    shown.collect()
}
