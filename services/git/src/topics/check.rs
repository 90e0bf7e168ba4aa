//! `git.check`: says whether a repository that an admin has added can be used, and finds its base.

use devart_changes::base_branch::require_free_folders;
use devart_changes::refusal::Refusal;
use sqlx::query;

use super::{Stage, Work};
use crate::Bridge;

pub struct Check;

impl Stage for Check {
    const TOPIC: &'static str = "git.check";
    const MOST_ATTEMPTS: u32 = 1;

    async fn run(bridge: &Bridge, work: &Work) -> Result<(), Refusal> {
        let (mirror, name) = (bridge.mirrors.open(&work.source).await?, &work.source.name);
        mirror.refuse_partial_clone()?;
        let base = work.message["base"]
            .as_str()
            .or(mirror.default_branch.as_deref());
        let Some(base) = base else {
            return Err(Refusal::invalid(format!(
                "The HEAD of {name} is detached, or has no commit yet. Commit on a branch, or name \
                 one with --base."
            )));
        };
        if mirror.listed_head(base).is_none() {
            return Err(Refusal::invalid(format!(
                "{name} has no branch {base} with a commit."
            )));
        }
        require_free_folders(&mirror, &work.branch).await?;
        report(bridge, work, Some(base), None).await
    }

    async fn report(bridge: &Bridge, work: &Work, problem: &str) -> Result<(), Refusal> {
        report(bridge, work, None, Some(problem)).await
    }
}

async fn report(
    bridge: &Bridge,
    work: &Work,
    base: Option<&str>,
    problem: Option<&str>,
) -> Result<(), Refusal> {
    let call = || {
        let call = query("select devart_private.report_git_repository($1::uuid, $2, $3)");
        call.bind(&work.id).bind(base).bind(problem)
    };
    bridge.store.call(&call).await.map(drop)
}
