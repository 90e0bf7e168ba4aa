//! `github.checkout`: fixes the commit from which a turn starts, its merge and its environment.
//! It fails if the turn's change could not be published, before the agent spends money.

pub mod write_access;

use devart_changes::host::Host;
use serde_json::Value;

use super::work::{Stage, Work};
use crate::base_branch::{BaseBranch, require_free_folders};
use crate::conflicts;
use crate::github::Identity;
use crate::refusal::{Kind, Refusal};
use crate::remote::Remote;
use crate::rulesets;
use crate::store::{Store, TurnStart};

/// GitHub occasionally refuses a valid token.
const ATTEMPTS_WITH_REFUSED_TOKEN: u32 = 3;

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
        let repository: Value = remote
            .get("")
            .await
            .map_err(|it| advise(it, remote, work))?;
        let default = repository["default_branch"].as_str().unwrap_or_default();
        // A runner waits meanwhile, so these are read together. Their errors count in this order.
        let (app_access, closed, token_access, base, head) = tokio::join!(
            write_access::require_of_app(store, remote),
            work.closed(remote, work.pull_number),
            write_access::require_of_token(remote, &repository),
            BaseBranch::read(remote, work.message["base"].as_str(), default),
            allowed_head(remote, work),
        );
        app_access?;
        if repository["has_pull_requests"] == false {
            return Err(Refusal::invalid(format!(
                "{} has pull requests turned off. Turn them on under Features in its settings.",
                remote.repository
            )));
        }
        if let Some(problem) = closed? {
            return store.refuse_checkout(work.id(), &problem, true).await;
        }
        if repository["archived"] == true {
            return Err(Refusal::invalid(format!(
                "{} is archived, so nothing can be published. Unarchive it in its settings.",
                remote.repository
            )));
        }
        token_access?;
        let base = base?;
        if let Err(file) = &base.environment {
            return store.refuse_file(work.id(), file).await;
        }
        let head = head?;
        let (mut pull, mut merge) = (Value::Null, None);
        if let (Some(number), Some(head)) = (work.pull_number, &head) {
            pull = remote.get(&format!("/pulls/{number}")).await?;
            merge =
                conflicts::plan(remote, &pull, head, &base, &work.message, work.attempt).await?;
        }
        let pull_base = match pull["base"]["ref"].as_str().filter(|it| *it != base.name) {
            Some(name) => remote.head(name).await?.map(|commit| (name, commit)),
            None => None,
        };
        let start = TurnStart {
            repository_id: repository["id"].as_i64(),
            repository_name: repository["full_name"].as_str(),
            head,
            base,
            merge,
            pull_title: pull["title"].as_str(),
            pull_base,
        };
        store.set_turn_commit(work.id(), &start).await
    }

    async fn report(&self, store: &Store, work: &Work, problem: &str) -> Result<(), Refusal> {
        store.refuse_checkout(work.id(), problem, false).await
    }
}

/// The head of the turn's branch, if that exists. Fails if GitHub would refuse to write it.
async fn allowed_head(remote: &Remote<'_>, work: &Work) -> Result<Option<String>, Refusal> {
    let head = work.head(remote).await?;
    if let Some(branch) = &work.branch {
        rulesets::require_none_forbids(remote, branch, head.is_some()).await?;
        if head.is_none() {
            require_free_folders(remote, branch).await?;
        }
    }
    Ok(head)
}

/// Explains why the repository could not be read.
fn advise(mut refusal: Refusal, remote: &Remote<'_>, work: &Work) -> Refusal {
    let (repository, has_token) = (remote.repository, remote.github.identity == Identity::Token);
    if refusal.is_missing() {
        refusal.words = match has_token {
            true => format!(
                "{repository} does not exist, or the token cannot see it. Check the name. {}",
                write_access::advice_for_token(repository)
            ),
            false => format!(
                "{repository} does not exist, or the App is not installed on it. Check the name, \
                 and the repositories of the App's installation."
            ),
        };
    }
    if has_token && refusal.is_forbidden() && refusal.words.contains("SAML") {
        refusal.words += ". GITHUB_BRIDGE_TOKEN is not authorized for the organization's single \
            sign-on. Choose \"Configure SSO\" in the token's settings.";
    }
    // An assignment's requester is waiting. An issue keeps its attempts for an operator's fix.
    let is_final = work.issue_number.is_none() && work.attempt >= ATTEMPTS_WITH_REFUSED_TOKEN;
    if refusal.kind == Kind::Unauthenticated && has_token && is_final {
        return Refusal::invalid(format!(
            "{refusal}. The token is wrong or has expired. Replace GITHUB_BRIDGE_TOKEN."
        ));
    }
    refusal
}
