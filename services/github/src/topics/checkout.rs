//! `github.checkout`: fixes the commit from which a turn starts, its merge and its environment.

use serde_json::Value;

use super::work::{Stage, Work};
use crate::base_branch::BaseBranch;
use crate::conflicts;
use crate::refusal::Refusal;
use crate::remote::Remote;
use crate::store::Store;

#[derive(Default)]
pub struct Checkout;

impl Stage for Checkout {
    const TOPIC: &'static str = "github.checkout";

    async fn run(
        &mut self,
        store: &Store,
        remote: &Remote<'_>,
        work: &Work,
    ) -> Result<(), Refusal> {
        require_permissions(store, remote).await?;
        if let Some(problem) = work.closed(remote, work.pull_number).await? {
            return store.refuse_checkout(work.id(), &problem, true).await;
        }
        let repository: Value = remote.get("").await?;
        if repository["archived"] == true {
            return Err(Refusal::invalid(format!(
                "{} is archived, so nothing can be published.",
                remote.repository
            )));
        }
        let base = repository["default_branch"].as_str().unwrap_or_default();
        let head = work.head(remote).await?;
        let base = BaseBranch::read(remote, base).await?;
        let (mut pull, mut merge) = (Value::Null, None);
        if let (Some(number), Some(head)) = (work.pull_number, &head) {
            pull = remote.get(&format!("/pulls/{number}")).await?;
            let inherited = work.message["inherited_merge"].as_str();
            merge = conflicts::plan(remote, &pull, head, &base, inherited, work.attempt).await?;
        }
        let title = pull["title"].as_str();
        store
            .set_turn_commit(work.id(), head.as_deref(), &base, merge.as_ref(), title)
            .await
    }

    async fn report(&self, store: &Store, work: &Work, problem: &str) -> Result<(), Refusal> {
        store.refuse_checkout(work.id(), problem, false).await
    }
}

/// Fails before the agent spends money. GitHub does not reveal the permissions of a personal token.
async fn require_permissions(store: &Store, remote: &Remote<'_>) -> Result<(), Refusal> {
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
