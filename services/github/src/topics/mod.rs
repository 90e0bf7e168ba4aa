//! The outbox handlers of the GitHub bridge, one file per topic.

mod check;
mod checkout;
mod comment;
mod diff;
mod inspect;
mod permission;
mod publish;
mod pull_action;
mod redelivery;
mod repositories;
mod review;
mod turn;
mod work;

use std::sync::Arc;
use std::time::Duration;

use devart_kit::outbox::HandlerError;
use devart_kit::sidecar::Sidecar;

use crate::access::Access;
use crate::diff::Side;
use crate::github::Github;
use crate::markdown::short;
use crate::refusal::Refusal;
use crate::repository_list::Lister;
use crate::store::Store;
pub use checkout::write_access::is_push_refused;

/// The time allowed for GitHub's API to become consistent with its webhooks.
const CONSISTENCY_DELAY: Duration = Duration::from_secs(2);

/// The maximum number of characters of a message to log.
const LONGEST_LINE: usize = 500;

/// Covers GitHub's limit on comments per pull request.
const MOST_PAGES: usize = 25;

/// State shared by the handlers.
pub struct Bridge {
    /// `None` if neither an App nor a token is configured.
    pub github: Option<Github>,
    pub store: Store,
    pub lister: Lister,
    /// The attempts after which a message is dead-lettered.
    pub max_attempts: u32,
}

/// Delivers all topics until shutdown.
///
/// # Errors
/// When the role may not deliver one of them.
pub async fn deliver(bridge: &Arc<Bridge>, sidecar: &Sidecar) -> anyhow::Result<()> {
    let bridge = || Arc::clone(bridge);
    tokio::try_join!(
        sidecar.deliver(diff::Diffs(bridge())),
        sidecar.deliver(check::Checks::new(bridge())),
        sidecar.deliver(comment::Comments(bridge())),
        sidecar.deliver(review::Reviews(bridge())),
        sidecar.deliver(redelivery::Redeliveries(bridge())),
        sidecar.deliver(permission::Permissions(bridge())),
        sidecar.deliver(repositories::Repositories(bridge())),
        sidecar.deliver(work::Handler::<turn::Turn>::new(bridge())),
        sidecar.deliver(work::Handler::<checkout::Checkout>::new(bridge())),
        sidecar.deliver(work::Handler::<inspect::Inspect>::new(bridge())),
        sidecar.deliver(work::Handler::<publish::Publish>::new(bridge())),
        sidecar.deliver(work::Handler::<pull_action::Act>::new(bridge())),
    )?;
    Ok(())
}

impl Bridge {
    /// Returns the GitHub client. If there is none, logs the message that would have been sent.
    fn github(&self, what: impl FnOnce() -> String) -> Option<&Github> {
        if self.github.is_none() {
            tracing::info!("not sent to GitHub: {}", short(&what(), LONGEST_LINE));
        }
        self.github.as_ref()
    }
}

/// A hidden HTML comment that identifies a text posted by the bridge.
fn marker(what: &str, id: impl std::fmt::Display) -> String {
    format!("<!-- devart:{what}:{id} -->")
}

/// Whether a text starts with the marker. Other authors can copy it, so check the author too.
fn is_marked(text: Option<&str>, marker: &str) -> bool {
    text.is_some_and(|text| text.trim_start().starts_with(marker))
}

/// Finds the first comment in a list that the bridge posted with this marker.
async fn find(
    github: &Github,
    access: &Access,
    path: &str,
    marker: &str,
) -> Result<Option<Written>, Refusal> {
    let login = github.login().await?;
    let mut found = None;
    let take = |texts: Vec<Written>| {
        let mut texts = texts.into_iter();
        found = texts.find(|text| text.is_by(login) && is_marked(text.body.as_deref(), marker));
        found.is_none()
    };
    access.list(path, MOST_PAGES, take).await?;
    Ok(found)
}

/// Lists the bridge's own reviews or line comments.
async fn list_own(github: &Github, access: &Access, path: &str) -> Result<Vec<Written>, Refusal> {
    let login = github.login().await?;
    let mut own = Vec::new();
    let take = |texts: Vec<Written>| {
        own.extend(texts.into_iter().filter(|it| it.is_by(login)));
        true
    };
    access.list(path, MOST_PAGES, take).await?;
    Ok(own)
}

/// A comment, review or line comment. Its author's account may have been deleted.
#[derive(Debug, serde::Deserialize)]
struct Written {
    id: u64,
    body: Option<String>,
    user: Option<Author>,
    /// The state of a review.
    state: Option<String>,
    /// The review that a line comment belongs to.
    pull_request_review_id: Option<u64>,
    path: Option<String>,
    /// GitHub moves a comment with its line, and clears this when the line changes.
    line: Option<u32>,
    side: Option<Side>,
    original_commit_id: Option<String>,
}

#[derive(Debug, serde::Deserialize)]
struct Author {
    login: String,
}

impl Written {
    fn is_by(&self, login: &str) -> bool {
        let author = self.user.as_ref();
        author.is_some_and(|it| it.login.eq_ignore_ascii_case(login))
    }
}

/// Calls GitHub. A permanent error dead-letters the message. GitHub sends webhooks shortly before
/// its API is consistent with them, so a 404 or 422 is retried once.
async fn with_lag_retry<T, F>(mut ask: impl FnMut() -> F) -> Result<T, HandlerError>
where
    F: Future<Output = Result<T, Refusal>>,
{
    match ask().await {
        Err(refusal) if refusal.is_missing() || refusal.is_unprocessable() => {}
        outcome => return outcome.map_err(HandlerError::from),
    }
    tokio::time::sleep(CONSISTENCY_DELAY).await;
    ask().await.map_err(HandlerError::from)
}
