//! What `devart assign` learns from the clone in which it runs.

use std::process::Command;

use anyhow::{Context, Result};

const FILE: &str = ".github/devart.yml";

/// The repository of the remote `origin`, as `owner/name`.
pub fn origin() -> Result<String> {
    let url = git(&["config", "--get", "remote.origin.url"])
        .context("this folder is not a clone with an origin, so name one with --repo OWNER/NAME")?;
    // git applies `insteadOf`. That may also lead to a mirror, whose path names no repository.
    let expanded = git(&["remote", "get-url", "origin"]).and_then(|it| repository_of(&it));
    // The URL is not printed, because it can contain a token.
    expanded.or_else(|| repository_of(&url)).context(
        "the clone's origin is not a GitHub repository, so name one with --repo OWNER/NAME",
    )
}

/// The agent starts from GitHub, so it gets nothing that exists only in the clone.
pub fn warn_about_local_work(base: Option<&str>, has_environment: bool) {
    let remote = format!("refs/remotes/origin/{}", base.unwrap_or("HEAD"));
    let ahead = git(&["rev-list", "--max-count=1", &format!("{remote}..HEAD")]);
    let edited = git(&["status", "--porcelain", "--untracked-files=no"]);
    if [ahead, edited].iter().flatten().any(|it| !it.is_empty()) {
        let branch = base.unwrap_or("the base branch");
        warn!("note: the agent starts from {branch} on GitHub, without this clone's own changes");
    }
    let is_local = git(&["ls-files", "--cached", "--others", &format!(":/{FILE}")]);
    if let Some(path) = is_local.filter(|it| !it.is_empty() && !has_environment)
        && git(&["cat-file", "-e", &format!("{remote}:{FILE}")]).is_none()
    {
        warn!(
            "note: unless GitHub has {FILE}, devart infers the commands. To use yours: --environment {path}"
        );
    }
}

fn repository_of(url: &str) -> Option<String> {
    let path = match url.split_once("://") {
        Some(("file", _)) => return None,
        Some((_, rest)) => rest.split_once('/')?.1,
        None => url.split_once(':').filter(|it| !it.0.contains('/'))?.1,
    };
    let path = path.trim_matches('/');
    let (owner, name) = path.strip_suffix(".git").unwrap_or(path).split_once('/')?;
    let is_name = |it: &str| {
        !it.is_empty()
            && it
                .bytes()
                .all(|it| it.is_ascii_alphanumeric() || b"._-".contains(&it))
    };
    (is_name(owner) && is_name(name)).then(|| format!("{owner}/{name}"))
}

/// The output of a command that succeeded.
fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok()?;
    let text = String::from_utf8_lossy(&output.stdout);
    output.status.success().then(|| text.trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_origin_names_its_repository_in_each_form() {
        for url in [
            "https://github.com/acme/shop",
            "https://github.com/acme/shop.git/",
            "https://x-access-token:secret@github.example.org:8443/acme/shop.git",
            "git@github.com:acme/shop.git",
            "work:/acme/shop",
            "ssh://git@ssh.github.com:443/acme/shop.git",
        ] {
            assert_eq!(repository_of(url).as_deref(), Some("acme/shop"), "{url}");
        }
    }

    #[test]
    fn a_folder_or_a_deeper_path_names_no_repository() {
        for url in [
            "/srv/acme/shop.git",
            "../a:acme/shop",
            "file:///acme/shop",
            "https://gitlab.com/acme/web/shop.git",
            "https://github.com/acme",
        ] {
            assert_eq!(repository_of(url), None, "{url}");
        }
    }
}
