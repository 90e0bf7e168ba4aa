//! Looks at the pull requests of assignments, which must end or resume even if no webhook arrives.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use futures::{StreamExt, stream};
use hyper::header::ETAG;
use serde::Deserialize;
use time::OffsetDateTime;
use time::serde::rfc3339;

use crate::github::Github;
use crate::repository::Repository;
use crate::store::{OpenPull, Store};
use crate::topics::Bridge;

/// The database marks a batch as looked at, so a crash delays at most this many by one interval.
const BATCH: u16 = 20;
const CONCURRENT_READS: usize = 4;

#[derive(Deserialize)]
struct Pull {
    state: String,
    merged: bool,
    #[serde(with = "rfc3339")]
    updated_at: OffsetDateTime,
    base: Base,
}

#[derive(Deserialize)]
struct Base {
    repo: BaseRepository,
}

#[derive(Deserialize)]
struct BaseRepository {
    id: u64,
    #[serde(default)]
    archived: bool,
}

pub async fn watch(bridge: Arc<Bridge>, interval: Duration) {
    let (Some(github), store) = (&bridge.github, &bridge.store) else {
        return;
    };
    loop {
        let pulls = store
            .pulls_to_check(interval, BATCH)
            .await
            .unwrap_or_else(|error| {
                tracing::warn!("cannot list the open pull requests of assignments: {error}");
                Vec::new()
            });
        let is_last = pulls.len() < BATCH.into();
        let check = |pull: OpenPull| async move {
            if let Err(error) = look(github, store, &pull).await {
                tracing::warn!(
                    "cannot look at {}#{}: {error}",
                    pull.repository,
                    pull.pull_number
                );
            }
        };
        stream::iter(pulls)
            .for_each_concurrent(CONCURRENT_READS, check)
            .await;
        if is_last {
            tokio::time::sleep(interval / 4).await;
        }
    }
}

async fn look(github: &Github, store: &Store, pull: &OpenPull) -> anyhow::Result<()> {
    let repository = Repository::parse(&pull.repository).context("invalid repository name")?;
    let installation_id = pull.installation_id.and_then(|it| it.try_into().ok());
    let path = format!("/repos/{repository}/pulls/{}", pull.pull_number);
    let outcome = match github.access(&repository, installation_id).await {
        Ok(access) => access.get_if_changed(&path, pull.etag.as_deref()).await,
        Err(refusal) => Err(refusal),
    };
    let response = match outcome {
        Ok(Some(response)) => response,
        Ok(None) => return Ok(()),
        Err(it) if it.is_permanent() => {
            return Ok(store.report_pull(pull, "missing", None, None).await?);
        }
        Err(refusal) => return Err(refusal.into()),
    };
    let found: Pull = response.json()?;
    // Another repository has taken the name. The next list of repositories brings the new one.
    if found.base.repo.id.to_string() != pull.repository_key {
        return Ok(store.report_pull(pull, "missing", None, None).await?);
    }
    let state = match found.state.as_str() {
        _ if found.merged => "merged",
        "open" if found.base.repo.archived => "archived",
        state => state,
    };
    let etag = response.headers.get(ETAG).and_then(|it| it.to_str().ok());
    Ok(store
        .report_pull(pull, state, Some(found.updated_at), etag)
        .await?)
}
