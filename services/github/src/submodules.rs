//! Finds the repository of each submodule, and whether it is public. The database decides from these
//! facts what a turn may fetch.

use hyper::StatusCode;
use hyper::header::{CONTENT_TYPE, LOCATION, USER_AGENT};
use reqwest::Url;

use crate::base_branch::{Origin, Submodule};
use crate::downloads::failed;
use crate::refusal::{OfGithub, Refusal};
use crate::remote::Remote;
use crate::repository::Repository;

pub async fn describe(remote: &Remote<'_>, path: &str, url: &str) -> Result<Submodule, Refusal> {
    let (downloads, path) = (&remote.github.downloads, path.trim_end_matches('/'));
    let origin = match resolve(&downloads.git_url, remote.repository, url) {
        _ if !is_inside_checkout(path) => Origin::Unsupported {
            problem: "Its path is not a folder of the checkout, so correct it in .gitmodules.",
        },
        None => Origin::Unsupported {
            problem: "Its URL names no repository on this GitHub, so mirror it there, or fetch it \
                      in setup and allow its host with the runner's --egress.",
        },
        Some(repository) => {
            let public = public_name(remote, repository.clone()).await?;
            Origin::Github {
                is_public: public.is_some(),
                repository: public.unwrap_or(repository).to_string(),
            }
        }
    };
    Ok(Submodule {
        path: path.to_owned(),
        url: without_credentials(url),
        origin,
    })
}

fn is_inside_checkout(path: &str) -> bool {
    let is_special = |it: &str| matches!(it, "" | "." | "..") || it.eq_ignore_ascii_case(".git");
    !(path.starts_with('-') || path.contains(char::is_control) || path.split('/').any(is_special))
}

/// The repository that a URL names, if it is on the GitHub at `git_url`.
fn resolve(git_url: &str, parent: &Repository, url: &str) -> Option<Repository> {
    let base = Url::parse(git_url)
        .ok()?
        .join(&format!("/{parent}/"))
        .ok()?;
    let url = if url.starts_with("./") || url.starts_with("../") {
        base.join(url).ok()?
    } else if url.contains("://") {
        Url::parse(url).ok()?
    } else {
        let (host, path) = url.split_once(':')?;
        Url::parse(&format!("ssh://{host}/{path}")).ok()?
    };
    let host = url.host_str()?.to_ascii_lowercase();
    let host = match host.as_str() {
        "www.github.com" | "ssh.github.com" => "github.com",
        other => other,
    };
    let is_same_service = match url.scheme() {
        "http" | "https" => url.port() == base.port(),
        scheme => matches!(scheme, "ssh" | "git" | "git+ssh"),
    };
    let path = url.path().trim_matches('/');
    Repository::parse(path.strip_suffix(".git").unwrap_or(path))
        .filter(|_| is_same_service && base.host_str() == Some(host))
}

fn without_credentials(url: &str) -> String {
    match Url::parse(url) {
        Ok(mut parsed) if url.contains('@') && parsed.scheme().starts_with("http") => {
            // These fail only for a URL without a host.
            let _ = (parsed.set_username(""), parsed.set_password(None));
            parsed.into()
        }
        _ => url.to_owned(),
    }
}

/// The current name of a public repository, or else `None`.
async fn public_name(
    remote: &Remote<'_>,
    mut repository: Repository,
) -> Result<Option<Repository>, Refusal> {
    let (github, downloads) = (remote.github, &remote.github.downloads);
    if let Some(name) = github.public_name(&remote.access, &repository).await? {
        return Ok(Some(name));
    }
    // An organization can refuse the token for a repository that git can read without credentials.
    // The second request is for a renamed repository.
    for _ in 0..2 {
        let url = format!(
            "{}/{repository}.git/info/refs?service=git-upload-pack",
            downloads.git_url
        );
        // In this version of the protocol, the response lists no refs.
        let request = downloads
            .client
            .get(url)
            .header("git-protocol", "version=2");
        let response = request
            .header(USER_AGENT, "git/devart")
            .send()
            .await
            .map_err(failed)?;
        let header = |name| response.headers().get(name)?.to_str().ok();
        let status = response.status();
        if status == StatusCode::OK {
            let is_git = header(CONTENT_TYPE).is_some_and(|it| it.contains("x-git-upload-pack"));
            return Ok(is_git.then_some(repository));
        }
        let refusal = Refusal::of_status(status);
        if status != StatusCode::UNAUTHORIZED && !refusal.is_permanent() {
            return Err(refusal.of(&format!("reading the submodule {repository}")));
        }
        let target = header(LOCATION).and_then(|it| it.rsplit_once("/info/refs"));
        match target.and_then(|(url, _)| resolve(&downloads.git_url, &repository, url)) {
            Some(renamed) => repository = renamed,
            None => break,
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_urls_of_the_same_github_name_a_repository() {
        let parent = Repository::parse("acme/app").expect("a name");
        let resolved = |url| resolve("https://github.com", &parent, url);
        for url in [
            "../data",
            "../../acme/data.git/",
            "https://github.com/acme/data.git",
            "http://user:secret@www.github.com/acme/data/",
            "git@GitHub.com:acme/data.git",
            "org-1@github.com:/acme/data",
            "ssh://git@ssh.github.com:443/acme/data.git",
            "git://github.com/acme/data",
        ] {
            assert_eq!(resolved(url), Repository::parse("acme/data"), "{url}");
        }
        for url in [
            "",
            "./data",
            "acme/data",
            "file://github.com/acme/data",
            "https://github.com.example/acme/data",
            "https://github.com@git.example/acme/data",
            "https://github.com:8443/acme/data",
            "git@git.example:acme/data",
        ] {
            assert_eq!(resolved(url), None, "{url}");
        }
    }
}
