//! `github.diff`: fetches and stores a pull request's changes for the reviewing agent.

use std::sync::Arc;

use devart_kit::outbox::{Delivery, HandlerError, OutboxHandler};
use serde::Deserialize;

use super::{Bridge, CONSISTENCY_DELAY, with_lag_retry};
use crate::files::{self, Changes};
use crate::github::Github;
use crate::pull::{About, Place};
use crate::refusal::Refusal;

pub struct Diffs(pub Arc<Bridge>);

#[derive(Debug, Deserialize)]
pub struct Wanted {
    head_sha: String,
}

/// The result of fetching a diff.
enum Found {
    Changes(Changes),
    /// The pull request's head is not the requested commit.
    Other(String),
}

impl OutboxHandler for Diffs {
    const TOPIC: &'static str = "github.diff";
    type Message = About<Wanted>;

    async fn handle(&self, delivery: Delivery<About<Wanted>>) -> Result<(), HandlerError> {
        let About { place, message } = &delivery.message;
        let head_sha = &message.head_sha;
        let what = || format!("what {}#{} changes", place.repository, place.pull_number);
        let Some(github) = self.0.github(what) else {
            let why = "there is neither a GitHub App nor a token";
            return self.keep(place, head_sha, Err(why)).await;
        };
        let outcome = match with_lag_retry(|| read(github, place, head_sha)).await {
            Ok(Found::Changes(changes)) => self.keep(place, head_sha, Ok(&changes)).await,
            Ok(Found::Other(_)) if delivery.attempt == 1 => Err(HandlerError::Retry {
                error: "GitHub does not know this commit yet, or has a newer one".to_owned(),
                after: Some(CONSISTENCY_DELAY),
            }),
            Ok(Found::Other(sha)) => {
                let why = format!("the pull request head has moved to {sha}");
                self.keep(place, head_sha, Err(&why)).await
            }
            Err(error) => Err(error),
        };
        // Store the reason for the waiting task and for operators. The database can also reject
        // GitHub's data, for example hundreds of very long paths.
        if let Err(HandlerError::Permanent(why)) = &outcome {
            self.keep(place, head_sha, Err(why)).await?;
        }
        outcome
    }
}

impl Diffs {
    async fn keep(
        &self,
        place: &Place,
        head_sha: &str,
        changes: Result<&Changes, &str>,
    ) -> Result<(), HandlerError> {
        self.0.store.keep(place, head_sha, changes).await
    }
}

/// Reads the files before the head, so that a concurrent push is detected.
async fn read(github: &Github, place: &Place, head_sha: &str) -> Result<Found, Refusal> {
    let access = github
        .access(&place.repository, place.installation_id)
        .await?;
    let files = files::changed(&access, place).await?;
    let pull = place.read(&access).await?;
    Ok(match pull.head.sha == head_sha {
        true => Found::Changes(files::bounded(files, pull.changed_files)),
        false => Found::Other(pull.head.sha),
    })
}
