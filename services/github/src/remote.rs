//! Reads and writes one repository through GitHub's API.

use std::sync::Arc;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use devart_changes::base_branch::Submodule;
use devart_changes::host::{Commit, Entry, Host, Tree};
use hyper::Method;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::access::{Access, PAGE};
use crate::github::Github;
use crate::refusal::{OfGithub, Refusal};
use crate::repository::{Repository, encoded};
use crate::submodules;

/// Covers GitHub's limit on the comments of an issue.
const MOST_PAGES: usize = 25;

pub struct Remote<'a> {
    pub github: &'a Github,
    pub access: Arc<Access>,
    pub repository: &'a Repository,
}

#[derive(Clone, Deserialize)]
pub struct Object {
    pub sha: String,
}

#[derive(Deserialize)]
struct Found {
    tree: Object,
    parents: Vec<Object>,
}

#[derive(Deserialize)]
struct Listing {
    tree: Vec<Listed>,
    truncated: bool,
}

#[derive(Deserialize)]
struct Listed {
    path: String,
    mode: String,
    sha: String,
    #[serde(default)]
    size: usize,
}

impl Remote<'_> {
    pub fn path(&self, path: &str) -> String {
        format!("/repos/{}{path}", self.repository)
    }

    pub async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Refusal> {
        let outcome = self.access.get(&self.path(path)).await;
        outcome.map_err(|it| it.needs(permission(path), "read"))
    }

    /// Reads a text in a response by its JSON pointer.
    pub async fn text(&self, path: &str, pointer: &str) -> Result<String, Refusal> {
        let response: Value = self.get(path).await?;
        let text = response.pointer(pointer).and_then(Value::as_str);
        text.map(str::to_owned)
            .ok_or_else(|| Refusal::unreadable(format!("it lacks {pointer}")))
    }

    pub async fn list<T: DeserializeOwned>(&self, path: &str) -> Result<Vec<T>, Refusal> {
        let mut all = Vec::new();
        let take = |page: Vec<T>| {
            all.extend(page);
            true
        };
        let outcome = self.access.list(&self.path(path), MOST_PAGES, take).await;
        outcome
            .map(|()| all)
            .map_err(|it| it.needs(permission(path), "read"))
    }

    /// Reads an issue, or all pages of a list of comments or reviews, with `body_html`.
    pub async fn rendered(&self, path: &str) -> Result<Vec<Value>, Refusal> {
        let mut all = Vec::new();
        for page in 1..=MOST_PAGES {
            let query = match path.ends_with(|it: char| it.is_ascii_digit()) {
                true => String::new(),
                false => format!("?per_page={PAGE}&page={page}"),
            };
            match self
                .access
                .get_rendered(&(self.path(path) + &query))
                .await?
            {
                Value::Array(items) => all.extend(items),
                issue => all.push(issue),
            }
            if all.len() < page * PAGE {
                break;
            }
        }
        Ok(all)
    }

    pub async fn post<T: DeserializeOwned>(&self, path: &str, body: &Value) -> Result<T, Refusal> {
        let outcome = self
            .access
            .send_write(Method::POST, &self.path(path), Some(body))
            .await;
        outcome
            .map_err(|it| it.needs(permission(path), "write"))?
            .json()
    }

    pub async fn patch(&self, path: &str, body: &Value) -> Result<(), Refusal> {
        let outcome = self
            .access
            .change(Method::PATCH, &self.path(path), body)
            .await;
        outcome.map_err(|it| it.needs(permission(path), "write"))
    }
}

impl Host for Remote<'_> {
    fn name(&self) -> String {
        self.repository.to_string()
    }

    async fn head(&self, branch: &str) -> Result<Option<String>, Refusal> {
        let path = format!("/git/ref/heads/{}", encoded(branch).replace("%2F", "/"));
        match self.text(&path, "/object/sha").await {
            Err(it) if it.is_missing() || it.words.contains("Repository is empty") => Ok(None),
            outcome => outcome.map(Some),
        }
    }

    async fn commit(&self, id: &str) -> Result<Commit, Refusal> {
        let Found { tree, parents } = self.get(&format!("/git/commits/{}", encoded(id))).await?;
        Ok(Commit {
            tree: tree.sha,
            parents: parents.into_iter().map(|it| it.sha).collect(),
        })
    }

    async fn blob(&self, id: &str) -> Result<Vec<u8>, Refusal> {
        let content = self.text(&format!("/git/blobs/{id}"), "/content").await?;
        BASE64_STANDARD
            .decode(content.replace('\n', ""))
            .map_err(Refusal::unreadable)
    }

    async fn contains(&self, head: &str, commit: &str) -> Result<bool, Refusal> {
        if head == commit {
            return Ok(true);
        }
        // In this direction, the response for an ancestor lists no commits and no files.
        let path = format!("/compare/{head}...{}", encoded(commit));
        match self.text(&path, "/status").await {
            Err(refusal) if refusal.is_missing() => Ok(false),
            status => Ok(status? == "behind"),
        }
    }

    async fn tree(&self, path: &str, id: &str) -> Result<Tree, Refusal> {
        let listing: Listing = self.get(&format!("/git/trees/{id}")).await?;
        if listing.truncated {
            return Err(Refusal::invalid(format!(
                "The folder /{path} has more entries than GitHub lists."
            )));
        }
        let entry = |Listed {
                         path,
                         mode,
                         sha: id,
                         size,
                     }| (path, Entry { mode, id, size });
        Ok(listing.tree.into_iter().map(entry).collect())
    }

    async fn fork_point(&self, base: &str, head: &str) -> Result<String, Refusal> {
        let path = format!("/compare/{base}...{head}?per_page=1");
        self.text(&path, "/merge_base_commit/sha").await
    }

    async fn submodule(&self, path: &str, url: &str) -> Result<Submodule, Refusal> {
        submodules::describe(self, path, url).await
    }
}

/// GitHub's name for the permission that a path needs.
fn permission(path: &str) -> &'static str {
    match path.split(['/', '?']).collect::<Vec<_>>()[1..] {
        ["git" | "compare", ..] => "Contents",
        ["issues", ..] => "Issues",
        ["pulls", ..] => "Pull requests",
        ["commits", _, "status", ..] => "Commit statuses",
        ["commits" | "check-runs", ..] => "Checks",
        ["actions", ..] => "Actions",
        _ => "Metadata",
    }
}
