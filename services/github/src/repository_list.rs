//! Keeps the database's list of repositories current. Campaigns match their patterns against it.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use futures::{StreamExt, stream};
use hyper::header::{ETAG, LINK};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::sync::Mutex;

use crate::access::{Access, PAGE, Response};
use crate::github::{Github, Identity};
use crate::refusal::Refusal;
use crate::repository::Repository;
use crate::store::{RepositoryList, Store};
use crate::topics::{Bridge, is_push_refused};

/// The delay after a failure doubles from this, up to the interval.
const FIRST_RETRY: Duration = Duration::from_secs(1);
const CONCURRENT_LISTS: usize = 4;
/// A longer list fails, because a part of it must not be reported.
const MOST_PAGES: usize = 1000;

const CONCURRENT_PROBES: usize = 8;
const PROBE_REUSE: Duration = Duration::from_hours(1);

/// Reads one list at a time.
#[derive(Default)]
pub struct Lister(Mutex<Cache>);

#[derive(Default)]
struct Cache {
    /// The pages that were last read, by installation. `None` stands for the token.
    pages: HashMap<Option<u64>, Vec<Page>>,
    /// By repository: whether git refuses the token's pushes, and when that was asked.
    probes: HashMap<u64, (bool, Instant)>,
}

struct Page {
    etag: Option<String>,
    /// The length of the whole list, which GitHub gives only for an installation.
    total: Option<u64>,
    has_next: bool,
    /// Whether GitHub left out organizations for which the token lacks SSO authorization.
    needs_sso: bool,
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
    fork: Option<bool>,
    private: Option<bool>,
    has_pull_requests: Option<bool>,
    /// The role of a token's owner. For an App, these are all false.
    #[serde(default)]
    permissions: Value,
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
    let mut retry = FIRST_RETRY;
    loop {
        let delay;
        (delay, retry) = match bridge.lister.refresh(github, &bridge.store, false).await {
            Ok(()) => (interval, FIRST_RETRY),
            Err(error) => {
                tracing::warn!("cannot list all repositories: {error}");
                (retry.min(interval), (retry * 2).min(interval))
            }
        };
        tokio::time::sleep(delay).await;
    }
}

impl Lister {
    /// `is_requested` says that a campaign waits for the list.
    pub async fn refresh(&self, github: &Github, store: &Store, is_requested: bool) -> Result<()> {
        let cache = &mut *self.0.lock().await;
        // A user may have just given the token a repository that was left out.
        let is_kept =
            |refused: bool, at: Instant| at.elapsed() < PROBE_REUSE && !(refused && is_requested);
        cache.probes.retain(|_, it| is_kept(it.0, it.1));
        refresh(github, store, cache).await
    }
}

/// Reports the lists that were read to their end. Fails afterwards if another one was not.
async fn refresh(github: &Github, store: &Store, cache: &mut Cache) -> Result<()> {
    let began = Instant::now();
    let sources = sources(github).await?;
    let lists = Vec::from_iter(sources.into_iter().map(|id| {
        let mut pages = cache.pages.remove(&id).unwrap_or_default();
        async move {
            let outcome = read(&github.in_background(id), &mut pages).await;
            (id, pages, outcome)
        }
    }));
    let lists: Vec<_> = stream::iter(lists)
        .buffer_unordered(CONCURRENT_LISTS)
        .collect()
        .await;
    cache.pages.clear();
    let mut needs_sso = false;
    let (mut rows, mut failed, mut errors) = (Vec::new(), Vec::new(), Vec::new());
    for (id, pages, outcome) in lists {
        match (outcome, id) {
            (Ok(()), _) => {
                if github.has_fine_grained_token() {
                    probe(github, &pages, &mut cache.probes).await;
                }
                needs_sso |= pages.iter().any(|it| it.needs_sso);
                let is_refused = |id: u64| cache.probes.get(&id).is_some_and(|it| it.0);
                let listed = pages.iter().flat_map(|it| &it.repositories);
                rows.extend(listed.map(|it| it.row(id, is_refused(it.id))));
            }
            (Err(error), Some(id)) => {
                failed.push(id);
                errors.push(format!("installation {id}: {error}"));
            }
            (Err(error), None) => errors.push(error.to_string()),
        }
        cache.pages.insert(id, pages);
    }
    if errors.is_empty() || errors.len() < cache.pages.len() {
        let list = RepositoryList {
            rows: rows.into(),
            failed,
            duration: began.elapsed(),
            needs_sso,
        };
        store.report_repositories(&list).await?;
    }
    ensure!(errors.is_empty(), "{}", errors.join("; "));
    Ok(())
}

/// A fine-grained token can read public repositories that it was not given, and the list shows
/// only its owner's role there.
async fn probe(github: &Github, pages: &[Page], probes: &mut HashMap<u64, (bool, Instant)>) {
    let mut asked = Vec::new();
    for it in pages.iter().flat_map(|it| &it.repositories) {
        let is_left_out = it.is_archived() || it.fork == Some(true) || it.is_read_only(None);
        if it.private == Some(false)
            && !is_left_out
            && !probes.contains_key(&it.id)
            && let Some(name) = Repository::parse(&it.full_name)
        {
            let id = it.id;
            asked.push(async move { (id, is_push_refused(github, &name).await) });
        }
    }
    let mut answers = stream::iter(asked).buffer_unordered(CONCURRENT_PROBES);
    // Without a response, the rest would only time out too. A checkout asks again.
    while let Some((id, Some(is_refused))) = answers.next().await {
        probes.insert(id, (is_refused, Instant::now()));
    }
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
        let sso = response.headers.get("x-github-sso");
        let needs_sso = sso.is_some_and(|it| it.as_bytes().starts_with(b"partial-results"));
        Ok(Self {
            // A 304 would not say that the token has been authorized.
            etag: header(ETAG).filter(|_| !needs_sso).map(str::to_owned),
            needs_sso,
            total,
            // A full page keeps its ETag when another page appears after it.
            has_next: links_next && !repositories.is_empty() || repositories.len() >= PAGE,
            repositories,
        })
    }
}

impl Listed {
    fn is_archived(&self) -> bool {
        self.archived == Some(true) || self.disabled == Some(true)
    }

    fn is_read_only(&self, installation_id: Option<u64>) -> bool {
        self.has_pull_requests == Some(false)
            || installation_id.is_none() && self.permissions["push"] == false
    }

    fn row(&self, installation_id: Option<u64>, is_push_refused: bool) -> Value {
        json!({
            "id": self.id, "name": self.full_name, "topics": self.topics,
            "default_branch": self.default_branch,
            "is_archived": self.is_archived(), "is_fork": self.fork,
            "is_read_only": is_push_refused || self.is_read_only(installation_id),
            "installation_id": installation_id,
        })
    }
}
