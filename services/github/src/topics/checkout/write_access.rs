//! Checks that the bridge's credential may write to a repository.

use hyper::StatusCode;
use hyper::header::USER_AGENT;
use secrecy::ExposeSecret;
use serde_json::Value;

use crate::github::{Github, Identity};
use crate::refusal::Refusal;
use crate::remote::Remote;
use crate::repository::Repository;
use crate::store::Store;

pub async fn require_of_app(store: &Store, remote: &Remote<'_>) -> Result<(), Refusal> {
    let Some(app) = remote.github.app() else {
        return Ok(());
    };
    let installation: Value = app.get(&remote.path("/installation")).await?;
    store.record_grants(&installation).await?;
    for (key, name) in [("contents", "Contents"), ("pull_requests", "Pull requests")] {
        if installation["permissions"][key] != "write" {
            return Err(Refusal::invalid(format!(
                "The GitHub App lacks the permission \"{name}: write\" for {}. Add it in the App's \
                 settings, and accept it for the installation. `devart doctor` lists all that is \
                 missing.",
                remote.repository
            )));
        }
    }
    Ok(())
}

/// `repository` is GitHub's description, which has the role of the token's owner.
pub async fn require_of_token(remote: &Remote<'_>, repository: &Value) -> Result<(), Refusal> {
    if remote.github.identity != Identity::Token {
        return Ok(());
    }
    let fix = if repository["permissions"]["push"] == false {
        "Give the token's owner write access, or use another GITHUB_BRIDGE_TOKEN.".to_owned()
    } else if is_push_refused(remote.github, remote.repository).await == Some(true) {
        format!(
            "It needs the permissions \"Contents: write\" and \"Pull requests: write\". {}",
            advice_for_token(remote.repository)
        )
    } else {
        return Ok(());
    };
    Err(Refusal::invalid(format!(
        "{} is read-only for the token. {fix}",
        remote.repository
    )))
}

/// A fine-grained token has one owner, which defaults to the personal account. Until an
/// organization has approved it, it reads only public repositories.
pub fn advice_for_token(repository: &Repository) -> String {
    let owner = repository.owner();
    format!(
        "Check that the resource owner of GITHUB_BRIDGE_TOKEN is {owner}, that its repositories \
         include this one, and that it is not pending approval by an admin of {owner}."
    )
}

/// The API does not reveal a token's own permissions. So this sends the first request of
/// `git push`, which changes nothing. `None` if it got no response.
pub async fn is_push_refused(github: &Github, repository: &Repository) -> Option<bool> {
    let downloads = &github.downloads;
    let token = github.read_token(repository).await.ok()?;
    let url = format!(
        "{}/{repository}.git/info/refs?service=git-receive-pack",
        downloads.git_url
    );
    let request = downloads.client.get(url).header(USER_AGENT, "git/devart");
    let request = request.basic_auth("x-access-token", Some(token.expose_secret()));
    let mut response = request.send().await.ok()?;
    if response.status() != StatusCode::FORBIDDEN {
        return Some(false);
    }
    // A proxy may forbid pushes, which devart does not need. Only GitHub's own words count.
    let text = response.chunk().await.ok()??;
    let words: [&[u8]; 2] = [b"Write access to repository not granted", b"Permission to "];
    Some(words.iter().any(|it| text.starts_with(it)))
}
