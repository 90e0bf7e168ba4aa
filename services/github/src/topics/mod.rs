//! What the database wants of GitHub, a file for each topic.

mod check;
mod comment;
pub mod deliveries;
mod diff;
mod permission;
mod redelivery;
mod review;

use std::sync::Arc;
use std::time::Duration;

use devart_kit::outbox::HandlerError;
use devart_kit::sidecar::Sidecar;

use crate::access::Access;
use crate::github::Github;
use crate::markdown::short;
use crate::refusal::Refusal;
use crate::store::Store;

/// How long GitHub takes until all of it knows what it has told.
const MOMENT: Duration = Duration::from_secs(2);

/// What a line of the log has of a text.
const LONGEST_LINE: usize = 500;

/// What all of them share.
pub struct Bridge {
    /// None without an App and a token.
    pub github: Option<Github>,
    pub store: Store,
}

/// Delivers all of them until the process is asked to stop.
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
    )?;
    Ok(())
}

impl Bridge {
    /// GitHub; without it, the log is told what it would have been.
    fn github(&self, what: impl FnOnce() -> String) -> Option<&Github> {
        if self.github.is_none() {
            tracing::info!("not sent to GitHub: {}", short(&what(), LONGEST_LINE));
        }
        self.github.as_ref()
    }
}

/// Hidden words by which we know again what we wrote.
fn marker(what: &str, id: impl std::fmt::Display) -> String {
    format!("<!-- devart:{what}:{id} -->")
}

/// Whether a text is ours by its first words. That of somebody else may have them, too.
fn is_marked(text: Option<&str>, marker: &str) -> bool {
    text.is_some_and(|text| text.trim_start().starts_with(marker))
}

/// Finds in a list of texts the one that we marked, from the first on.
async fn find(
    github: &Github,
    access: &Access,
    path: &str,
    marker: &str,
) -> Result<Option<Written>, Refusal> {
    /// GitHub takes no more comments on one pull request.
    const MOST_PAGES: usize = 25;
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

/// A comment or a review. Whoever wrote it may be gone.
#[derive(Debug, serde::Deserialize)]
struct Written {
    id: u64,
    body: Option<String>,
    user: Option<Author>,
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

/// Asks GitHub for something; what it refuses buries the message. GitHub tells of things a moment
/// before all of it knows them, so what it does not find, or not understand, it is asked for twice.
async fn patiently<T, F>(mut ask: impl FnMut() -> F) -> Result<T, HandlerError>
where
    F: Future<Output = Result<T, Refusal>>,
{
    match ask().await {
        Err(refusal) if refusal.is_missing() || refusal.is_about_content() => {}
        outcome => return outcome.map_err(HandlerError::from),
    }
    tokio::time::sleep(MOMENT).await;
    ask().await.map_err(HandlerError::from)
}
