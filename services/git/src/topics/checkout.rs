//! `git.checkout`: fixes the commit from which a turn starts, its merge and its environment. It
//! fails before the agent spends money if the repository cannot be read.

use devart_changes::base_branch::{BaseBranch, require_free_folders};
use devart_changes::conflicts;
use devart_changes::refusal::Refusal;
use devart_changes::store::TurnStart;

use super::{Stage, Work};
use crate::Bridge;

pub struct Checkout;

impl Stage for Checkout {
    const TOPIC: &'static str = "git.checkout";
    const MOST_ATTEMPTS: u32 = 3;

    async fn run(bridge: &Bridge, work: &Work) -> Result<(), Refusal> {
        let (store, base) = (
            &bridge.store,
            work.message["base"].as_str().unwrap_or_default(),
        );
        let mut mirror = bridge.mirrors.open(&work.source).await?;
        mirror.fetch(&[base, &work.branch]).await?;
        let head = mirror.listed_head(&work.branch).cloned();
        if work.is_published && head.is_none() {
            return store
                .refuse_checkout(&work.id, "Its branch was deleted.", true)
                .await;
        }
        let default = mirror.default_branch.as_deref().unwrap_or(base);
        let base = BaseBranch::read(&mirror, Some(base), default).await?;
        if let Err(file) = &base.environment {
            return store.refuse_file(&work.id, file).await;
        }
        let merge = match &head {
            Some(head) => {
                let has_conflicts =
                    async { Ok(mirror.merged_tree(&base.commit, head).await?.is_none()) };
                conflicts::plan(&mirror, (head, &base.commit), &work.message, has_conflicts).await?
            }
            None => require_free_folders(&mirror, &work.branch)
                .await
                .map(|()| None)?,
        };
        let start = TurnStart {
            repository_id: Some(work.source.id),
            repository_name: Some(&work.source.name),
            head,
            base,
            merge,
            pull_title: None,
            pull_base: None,
        };
        store.set_turn_commit(&work.id, &start).await
    }

    async fn report(bridge: &Bridge, work: &Work, problem: &str) -> Result<(), Refusal> {
        bridge.store.refuse_checkout(&work.id, problem, false).await
    }
}
