//! What `devart assign` learns from the clone in which it runs.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use devart_common::output::one_line;
use devart_core::coding::location::Location;
use serde_json::json;
use url::Url;

use super::New;
use crate::commands::campaign::selection::quoted;
use crate::git::{self, ask};
use crate::remote::Remote;

const FILE: &str = ".github/devart.yml";

/// The folder of the current clone's branches, which for a linked worktree is the main one.
pub fn folder() -> Result<String> {
    let found = git::text(&mut git::git(&[
        "rev-parse",
        "--path-format=absolute",
        "--git-common-dir",
    ]));
    let found =
        found.context("run this in a git repository, or name one with --repo OWNER/NAME")?;
    let folder = Path::new(&found).canonicalize()?.display().to_string();
    Ok(folder.strip_suffix("/.git").unwrap_or(&folder).to_owned())
}

/// The repository for which the current clone stands, and whether that is `folder` itself. Otherwise
/// it is the clone's `origin`.
pub async fn repository(remote: &Remote, folder: &str) -> Result<Option<(String, bool)>> {
    if let Some(name) = repository_at(remote, folder).await? {
        return Ok(Some((name, true)));
    }
    for origin in origins() {
        if let Some(name) = repository_at(remote, &origin).await? {
            return Ok(Some((name, false)));
        }
    }
    Ok(None)
}

/// Takes the repository from the current clone. A folder also gives the base.
pub(super) async fn adopt(remote: &Remote, it: &mut New) -> Result<()> {
    let (folder, has_environment) = (&folder()?, it.instructions.environment.is_some());
    if let Some((name, is_folder)) = repository(remote, folder).await? {
        it.repositories.push(name);
        if !is_folder {
            warn_about_local_work(it.base.as_deref(), has_environment);
            return Ok(());
        }
        let base = it.base.take().map_or_else(checked_out_branch, Ok)?;
        // Without that option, git would write the index.
        if ask(&["--no-optional-locks", "status", "--porcelain"]).is_some_and(|it| !it.is_empty()) {
            warn!(
                "note: the work starts from the last commit of {base}, without uncommitted changes"
            );
        }
        warn_about_commands(&format!("refs/heads/{base}"), has_environment);
        it.base = Some(base);
        return Ok(());
    }
    let origins = origins();
    let origin = origins
        .first()
        .map(|it| format!("\nTo work on its origin: devart repo add {}", quoted(it)));
    bail!(
        "devart does not know this repository. Name another with --repo OWNER/NAME.\n\
         To work in this folder: devart repo add {}{}",
        quoted(&one_line(folder)),
        origin.unwrap_or_default()
    )
}

async fn repository_at(remote: &Remote, location: &str) -> Result<Option<String>> {
    let filter = json!({"location": location});
    let found = remote.get_filtered("/api/repositories/at", &filter).await?;
    Ok(found["name"].as_str().map(str::to_owned))
}

/// Fails unless that branch has a commit.
pub fn checked_out_branch() -> Result<String> {
    let name = ask(&["symbolic-ref", "--quiet", "HEAD"]);
    let branch = name
        .as_deref()
        .and_then(|it| it.strip_prefix("refs/heads/"));
    let branch = branch.context("HEAD is detached. Switch to a branch, or name one with --base")?;
    ensure!(
        ask(&["rev-parse", "--quiet", "--verify", "HEAD"]).is_some(),
        "the branch {branch} has no commit yet. Commit first"
    );
    Ok(branch.to_owned())
}

/// The locations for which `origin` can stand. git applies `insteadOf`, which may also lead to a
/// mirror, and ssh has aliases for hosts.
fn origins() -> Vec<String> {
    let urls = [
        ask(&["remote", "get-url", "origin"]),
        ask(&["config", "remote.origin.url"]),
    ];
    let mut all = Vec::from_iter(urls.iter().flatten().filter_map(|it| without_login(it)));
    all.extend(Vec::from_iter(all.iter().filter_map(|it| behind_alias(it))));
    all
}

/// `None` for a form that devart does not take. A token in a URL must not reach the API.
fn without_login(origin: &str) -> Option<String> {
    let plain = match Url::parse(origin) {
        Ok(mut url) if url.scheme().starts_with("http") => {
            url.set_username("").and(url.set_password(None)).ok()?;
            url.into()
        }
        _ => origin.to_owned(),
    };
    Location::parse(&plain).is_ok().then_some(plain)
}

fn behind_alias(origin: &str) -> Option<String> {
    let Ok(Location::Remote(it)) = Location::parse(origin) else {
        return None;
    };
    let settings = (it.protocol == "ssh")
        .then(|| git::text(Command::new("ssh").args(["-G", it.host])))?
        .ok()?;
    let host = settings
        .lines()
        .find_map(|it| it.strip_prefix("hostname "))?;
    without_login(&format!("{host}:{}", it.path))
}

/// The agent starts from the remote, so it gets nothing that exists only in the clone.
fn warn_about_local_work(base: Option<&str>, has_environment: bool) {
    let remote = format!("refs/remotes/origin/{}", base.unwrap_or("HEAD"));
    let ahead = ask(&["rev-list", "--max-count=1", &format!("{remote}..HEAD")]);
    let edited = ask(&[
        "--no-optional-locks",
        "status",
        "--porcelain",
        "--untracked-files=no",
    ]);
    if [ahead, edited].iter().flatten().any(|it| !it.is_empty()) {
        let branch = base.unwrap_or("the base branch");
        warn!(
            "note: the agent starts from {branch} on the remote, without this clone's own changes"
        );
    }
    warn_about_commands(&remote, has_environment);
}

fn warn_about_commands(base: &str, has_environment: bool) {
    let is_local = ask(&["ls-files", "--cached", "--others", &format!(":/{FILE}")]);
    if let Some(path) = is_local.filter(|it| !it.is_empty() && !has_environment)
        && ask(&["cat-file", "-e", &format!("{base}:{FILE}")]).is_none()
    {
        warn!(
            "note: unless the base has {FILE}, devart infers the commands. To use yours: --environment {path}"
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_origin_is_sent_without_its_token() {
        for (origin, sent) in [
            (
                "https://x-access-token:secret@github.example.org:8443/acme/shop.git",
                Some("https://github.example.org:8443/acme/shop.git"),
            ),
            (
                "https://secret@github.com/acme/shop",
                Some("https://github.com/acme/shop"),
            ),
            (
                "git@github.com:acme/shop.git",
                Some("git@github.com:acme/shop.git"),
            ),
            ("work:/acme/shop", Some("work:/acme/shop")),
            ("ssh://git:secret@github.com/acme/shop.git", None),
            ("../shop", None),
        ] {
            assert_eq!(without_login(origin).as_deref(), sent);
        }
    }
}
