//! Keeps the database's list of repositories current. Campaigns match their patterns against it.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use futures::{StreamExt, stream};
use hyper::header::{ETAG, LINK};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::access::{Access, PAGE, Response};
use crate::github::{Github, Identity};
use crate::refusal::Refusal;
use crate::store::Store;
use crate::topics::Bridge;

/// The delay after a failure doubles from this, up to the interval.
const FIRST_RETRY: Duration = Duration::from_secs(1);
const CONCURRENT_LISTS: usize = 4;
/// A longer list fails, because a part of it must not be reported.
const MOST_PAGES: usize = 1000;

/// The pages that were last read, by installation. `None` stands for the token.
type Cache = HashMap<Option<u64>, Vec<Page>>;

struct Page {
    etag: Option<String>,
    /// The length of the whole list, which GitHub gives only for an installation.
    total: Option<u64>,
    has_next: bool,
    repositories: Vec<Listed>,
}

#[derive(Deserialize)]
struct Listed {
    id: u64,
    full_name: String,
    default_branch: Option<String>,
    topics: Option<Vec<String>>,
    archived: Option<bool>,
    disabled: Option<bool>,
}

#[derive(Deserialize)]
struct OfInstallation {
    total_count: u64,
    repositories: Vec<Listed>,
}

#[derive(Deserialize)]
struct Installation {
    id: u64,
    suspended_at: Option<String>,
}

pub async fn watch(bridge: Arc<Bridge>, interval: Duration) {
    let Some(github) = bridge.github.as_ref().filter(|_| !interval.is_zero()) else {
        return;
    };
    let (mut cache, mut retry) = (Cache::new(), FIRST_RETRY);
    loop {
        let delay;
        (delay, retry) = match refresh(github, &bridge.store, &mut cache).await {
            Ok(()) => (interval, FIRST_RETRY),
            Err(error) => {
                tracing::warn!("cannot list all repositories: {error}");
                (retry.min(interval), (retry * 2).min(interval))
            }
        };
        tokio::time::sleep(delay).await;
    }
}

/// Reports the lists that were read to their end. Fails afterwards if another one was not.
async fn refresh(github: &Github, store: &Store, cache: &mut Cache) -> Result<()> {
    let sources = sources(github).await?;
    let lists = Vec::from_iter(sources.into_iter().map(|id| {
        let mut pages = cache.remove(&id).unwrap_or_default();
        async move {
            let outcome = read(&github.in_background(id), &mut pages).await;
            (id, pages, outcome)
        }
    }));
    let lists: Vec<_> = stream::iter(lists)
        .buffer_unordered(CONCURRENT_LISTS)
        .collect()
        .await;
    cache.clear();
    let (mut rows, mut failed, mut errors) = (Vec::new(), Vec::new(), Vec::new());
    for (id, pages, outcome) in lists {
        match (outcome, id) {
            (Ok(()), _) => {
                let listed = pages.iter().flat_map(|it| &it.repositories);
                rows.extend(listed.map(|it| it.row(id)));
            }
            (Err(error), Some(id)) => {
                failed.push(id);
                errors.push(format!("installation {id}: {error}"));
            }
            (Err(error), None) => errors.push(error.to_string()),
        }
        cache.insert(id, pages);
    }
    if errors.is_empty() || errors.len() < cache.len() {
        store.report_repositories(&rows.into(), &failed).await?;
    }
    ensure!(errors.is_empty(), "{}", errors.join("; "));
    Ok(())
}

/// The App's installations that are not suspended, or `None` for the token.
async fn sources(github: &Github) -> Result<Vec<Option<u64>>> {
    if github.identity == Identity::Token {
        return Ok(vec![None]);
    }
    let mut all = Vec::new();
    let take = |page: Vec<Installation>| {
        all.extend(page);
        true
    };
    let app = github.in_background(None);
    app.list("/app/installations", MOST_PAGES, take).await?;
    ensure!(
        all.len() < MOST_PAGES * PAGE,
        "the App has too many installations"
    );
    all.retain(|it| it.suspended_at.is_none());
    Ok(all.iter().map(|it| Some(it.id)).collect())
}

/// Replaces the pages that have changed. They are a whole list only if this succeeds.
async fn read(access: &Access, pages: &mut Vec<Page>) -> Result<()> {
    let path = match access.installation_id() {
        Some(_) => "/installation/repositories?",
        // In this order, a new or renamed repository moves no other one to another page.
        None => "/user/repos?sort=created&direction=asc&",
    };
    for at in 0..MOST_PAGES {
        let path = format!("{path}per_page={PAGE}&page={}", at + 1);
        let etag = pages.get(at).and_then(|it| it.etag.as_deref());
        if let Some(response) = access.get_if_changed(&path, etag).await? {
            let page = Page::parse(access, &response)?;
            match pages.get_mut(at) {
                Some(old) => *old = page,
                None => pages.push(page),
            }
        }
        ensure!(
            pages[at].total == pages[0].total,
            "the list changed while it was read"
        );
        if !pages[at].has_next {
            pages.truncate(at + 1);
            return Ok(());
        }
    }
    bail!("the list has more than {} entries", MOST_PAGES * PAGE)
}

impl Page {
    fn parse(access: &Access, response: &Response) -> Result<Self, Refusal> {
        let (total, repositories): (_, Vec<Listed>) = match access.installation_id() {
            Some(_) => {
                let list: OfInstallation = response.json()?;
                (Some(list.total_count), list.repositories)
            }
            None => (None, response.json()?),
        };
        let header = |name| response.headers.get(name).and_then(|it| it.to_str().ok());
        let links_next = header(LINK).is_some_and(|it| it.contains("rel=\"next\""));
        Ok(Self {
            etag: header(ETAG).map(str::to_owned),
            total,
            // A full page keeps its ETag when another page appears after it.
            has_next: links_next && !repositories.is_empty() || repositories.len() >= PAGE,
            repositories,
        })
    }
}

impl Listed {
    fn row(&self, installation_id: Option<u64>) -> Value {
        json!({
            "id": self.id, "name": self.full_name, "topics": self.topics,
            "default_branch": self.default_branch,
            "is_archived": self.archived == Some(true) || self.disabled == Some(true),
            "installation_id": installation_id,
        })
    }
}
