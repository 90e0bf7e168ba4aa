//! Follows devart's branches: whether each was merged or deleted, and whether it conflicts.

use std::sync::Arc;
use std::time::Duration;

use devart_changes::host::Host;
use devart_changes::refusal::Refusal;
use devart_kit::db::OneTrip;
use futures::StreamExt;
use serde::Deserialize;
use serde_json::{Value, json};
use sqlx::types::Json;
use sqlx::{query, query_scalar};

use crate::Bridge;
use crate::mirror::{Mirror, Repository};

/// The database marks a batch as looked at, so a crash delays at most this many by one interval.
const BATCH: u16 = 200;
const CONCURRENT_LOOKS: usize = 4;
/// The most commits of the base that one look compares with a branch.
const MOST_COMMITS: &str = "--max-count=500";

#[derive(Deserialize)]
struct Watched {
    id: String,
    source: Repository,
    branch: String,
    base: String,
    /// The commit of the base at which it began.
    start: String,
    /// Its last known head with a change of its own.
    head: String,
    /// The heads of the branch and of the base at the last look.
    seen: Option<(Option<String>, String)>,
}

pub async fn watch(bridge: Arc<Bridge>, interval_ms: u64) {
    let interval = Duration::from_millis(interval_ms);
    loop {
        let due = query_scalar("select devart_private.branches_to_check($1, $2)");
        let due = due.bind(interval.as_secs_f64()).bind(i32::from(BATCH));
        let due: Vec<Json<Watched>> = due
            .fetch_all(OneTrip::Alone(&bridge.store.pool))
            .await
            .unwrap_or_else(|error| {
                tracing::warn!("cannot list the branches of assignments: {error}");
                Vec::new()
            });
        let is_last = due.len() < BATCH.into();
        let looks = futures::stream::iter(due);
        looks
            .for_each_concurrent(CONCURRENT_LOOKS, |it| look(&bridge, it.0))
            .await;
        if is_last {
            tokio::time::sleep(interval / 4).await;
        }
    }
}

async fn look(bridge: &Bridge, it: Watched) {
    let facts = match read(bridge, &it).await {
        Ok(Some(facts)) => facts,
        Ok(None) => return,
        Err(refusal) => json!({"state": "unreadable", "problem": refusal.words}),
    };
    let call = || {
        query("select devart_private.report_branch($1::uuid, $2, $3)")
            .bind(&it.id)
            .bind(&it.head)
            .bind(&facts)
    };
    if let Err(error) = bridge.store.call(&call).await {
        tracing::warn!("cannot report {} of {}: {error}", it.branch, it.source.name);
    }
}

/// The facts have the form of a pull request's. `None` if neither branch has moved.
async fn read(bridge: &Bridge, it: &Watched) -> Result<Option<Value>, Refusal> {
    let mut mirror = bridge.mirrors.open(&it.source).await?;
    let heads = |mirror: &Mirror<'_>| {
        let base = mirror.listed_head(&it.base).cloned();
        let base = base.ok_or_else(|| {
            Refusal::invalid(format!("Its base, the branch {}, was deleted.", it.base))
        })?;
        Ok::<_, Refusal>((mirror.listed_head(&it.branch).cloned(), base))
    };
    if it.seen == Some(heads(&mirror)?) {
        return Ok(None);
    }
    mirror.fetch(&[&it.base, &it.branch]).await?;
    let (own, base) = heads(&mirror)?;
    // A branch that the base contains has no change of its own: it was merged, or reset.
    let tip = match &own {
        Some(head) if !mirror.contains(&base, head).await? => Some(head),
        _ => None,
    };
    let head = tip.unwrap_or(&it.head);
    let state = match tip {
        _ if is_merged(&mirror, head, &base).await? => "merged",
        None => "gone",
        Some(_) if mirror.contains(&base, &it.start).await? => "open",
        Some(_) => {
            return Err(Refusal::invalid(format!(
                "Its base, the branch {}, was rewritten and no longer has the commit at which this \
                 work began.",
                it.base
            )));
        }
    };
    let mut facts = json!({"state": state, "seen": [own, base]});
    if state == "open" {
        let range = format!("{base}..{head}");
        let commits = mirror
            .git()
            .args(["rev-list", "--count", &range])
            .text()
            .await?;
        let sizes = mirror
            .git()
            .args([
                "diff",
                "--numstat",
                "--find-renames",
                &format!("{base}...{head}"),
            ])
            .text()
            .await?;
        let lines = |column| -> u64 {
            sizes
                .lines()
                .filter_map(|it| it.split('\t').nth(column)?.parse::<u64>().ok())
                .sum()
        };
        let is_clean = mirror.merged_tree(&base, head).await?.is_some();
        facts["pull"] = json!({
            "head": head, "base": it.base, "base_head": base, "commits": commits.parse::<u64>().ok(),
            "changed_files": sizes.lines().count(), "additions": lines(0), "deletions": lines(1),
            "merge_state": if is_clean { "CLEAN" } else { "DIRTY" },
        });
    }
    Ok(Some(facts))
}

/// Finds a merge, and also a squash or a rebase that later commits have edited: merging the head
/// into some commit of the base changes nothing, or its diff applies there in reverse.
async fn is_merged(mirror: &Mirror<'_>, head: &str, base: &str) -> Result<bool, Refusal> {
    if !mirror.has_commit(head).await? {
        return Ok(false);
    } else if mirror.contains(base, head).await? {
        return Ok(true);
    }
    let fork = mirror.fork_point(base, head).await?;
    let diff = |options: [&str; 2]| {
        mirror
            .git()
            .args(["diff-tree", "-r"])
            .args(options)
            .args([&fork, head])
    };
    let (patch, paths) = (
        diff(["--patch", "--binary"]).bytes().await?,
        diff(["--name-only", "-z"]).text().await?,
    );
    if patch.is_empty() {
        return Ok(false);
    }
    let newer = mirror.git().args([
        "rev-list",
        "--first-parent",
        MOST_COMMITS,
        &format!("{fork}..{base}"),
        "--",
    ]);
    let newer = newer.args(paths.split_terminator('\0')).text().await?;
    let scratch = tempfile::tempdir().map_err(|it| Refusal::temporary(it.to_string()))?;
    let indexed = || {
        mirror
            .git()
            .env("GIT_INDEX_FILE", scratch.path().join("index"))
    };
    let can_undo = async |commit: &str| {
        indexed().args(["read-tree", commit]).bytes().await?;
        let undo = indexed().args(["apply", "--cached", "--check", "--reverse"]);
        undo.input(patch.clone()).passes().await
    };
    for commit in newer.lines().rev() {
        let tree = mirror.commit(commit).await?.tree;
        let is_there = match mirror.merged_tree(commit, head).await? {
            Some(merged) => merged == tree,
            // A reverse patch can also match similar lines elsewhere, which were there before.
            None => can_undo(commit).await? && !can_undo(&format!("{commit}^")).await?,
        };
        if is_there {
            return Ok(true);
        }
    }
    Ok(false)
}
