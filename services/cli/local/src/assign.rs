//! `devart assign` in a folder, on the user's own installation. It lists what it will do, asks once,
//! sets that up, and runs each turn with a runner of its own.

mod agents;
mod conversation;
mod plan;
mod registries;
mod runner;
mod setup;

use anyhow::{Context, Result};
use devart_api_types::assignment::Assignment;
use devart_common::layout::Layout;
use devart_operator::commands::assign::{self, Assign, Request, clone};
use devart_operator::commands::repo;
use devart_operator::git;
use devart_operator::ids::GivenId;
use devart_operator::remote::{self, Remote};
use devart_operator::target::Target;
use serde_json::json;

use crate::embedded;
use plan::{Plan, Work};

/// No other runner has this capability, so none takes a turn with another agent or model.
const CAPABILITY: &str = "devart-assign";

/// Runs the command. Against a shared installation, or under a work rule that a user has set, it
/// changes no setting and starts no runner.
pub async fn run(it: Assign) -> Result<()> {
    let Some(layout) = &own_installation()? else {
        return assign::run(it).await;
    };
    let is_set_up = embedded::recorded(layout)?.contains_key("DATABASE_URL");
    if is_set_up && layout.embedded().is_some() {
        embedded::start(layout, false).await?;
    }
    let remote = match is_set_up {
        true => Some(Remote::to_read().await?),
        false => None,
    };
    let Some((work, earlier)) = work_of(&it, layout, remote.as_ref()).await? else {
        return assign::run(it).await;
    };
    it.check()?;
    let plan = Plan::make(layout, work, remote.as_ref()).await?;
    plan.confirm(layout, it.yes)?;
    setup::apply(layout, &plan).await?;
    let remote = &Remote::to_read().await?;
    let assignment = match (earlier, it.request()) {
        (Some(earlier), Some(Request::Resume(_))) => earlier,
        _ => it.start(remote, plan.budget).await?,
    };
    runner::remember(layout, assignment.summary.id, &plan.options)?;
    conversation::hold(layout, remote, &plan, assignment).await
}

/// The embedded installation, or that of a clone while it runs, unless the user has named another.
fn own_installation() -> Result<Option<Layout>> {
    let Ok(layout) = Layout::find() else {
        return Ok(None);
    };
    let is_own = match layout.embedded() {
        Some(_) => !remote::is_configured(),
        None => {
            Target::find().is_ok_and(|it| it.is_of_clone())
                && Remote::instead_of_database(true)?.is_none()
                && devart_supervisor::running(&layout).is_ok_and(|it| it.is_some())
        }
    };
    Ok(is_own.then_some(layout))
}

/// What this command is to do itself, with the assignment that it goes on with.
async fn work_of(
    it: &Assign,
    layout: &Layout,
    remote: Option<&Remote>,
) -> Result<Option<(Work, Option<Assignment>)>> {
    let (id, has_message) = match it.request() {
        None => return Ok(None),
        Some(Request::Message(id)) => (id, true),
        Some(Request::Resume(id)) => (id, false),
        Some(Request::New {
            needs_agent,
            base,
            budget,
        }) => {
            if let (Some(remote), Ok(folder)) = (remote, clone::folder())
                && let Some((name, _)) = clone::repository(remote, &folder).await?
                && has_users_rule(remote, &name).await?
            {
                return Ok(None);
            }
            let work = Work {
                folder: clone::folder(),
                base: base.map_or_else(clone::checked_out_branch, named_branch),
                needs_agent,
                budget: budget.unwrap_or(plan::DEFAULT_BUDGET),
                options: it.runner.clone(),
            };
            return Ok(Some((work, None)));
        }
    };
    let remote = remote
        .with_context(|| format!("there is no assignment {id}, because nothing is set up yet"))?;
    let earlier = assignment(remote, id).await?;
    let name = &earlier.summary.repository;
    if !has_own_rule(remote, name).await? {
        return Ok(None);
    }
    let listed = repo::list(remote)
        .await?
        .into_iter()
        .find(|it| it.name == *name);
    let options = runner::recall(layout, earlier.summary.id);
    let is_script = options.as_ref().is_some_and(|it| it.preset.is_none());
    let is_revised = earlier.turns.iter().any(|it| it.kind == "revision");
    let work = Work {
        folder: listed
            .and_then(|it| it.location)
            .context("its folder was removed from devart"),
        base: earlier.base.clone().context("it has no base"),
        needs_agent: has_message || is_revised || !is_script,
        budget: earlier.budget_usd.map_or(plan::DEFAULT_BUDGET, |it| it.0),
        options: runner::joined(options.unwrap_or_default(), &it.runner),
    };
    Ok(Some((work, Some(earlier))))
}

fn named_branch(name: &str) -> Result<String> {
    let head = git::ask(&[
        "rev-parse",
        "--quiet",
        "--verify",
        &format!("refs/heads/{name}"),
    ]);
    head.map(|_| name.to_owned())
        .with_context(|| format!("--base {name} is no local branch"))
}

async fn assignment(remote: &Remote, id: &GivenId) -> Result<Assignment> {
    let path = format!("/api/assignments/{}", remote.resolve(id, &["task"]).await?);
    Ok(serde_json::from_value(remote.get(&path).await?)?)
}

async fn has_own_rule(remote: &Remote, name: &str) -> Result<bool> {
    let rules = remote.all("/api/github/rules").await?;
    Ok(rules
        .iter()
        .any(|it| it["repository"] == name && it["required_capabilities"] == json!([CAPABILITY])))
}

/// Whether a user's work rule covers the repository, even if it allows no assignments.
async fn has_users_rule(remote: &Remote, name: &str) -> Result<bool> {
    let of_owner = format!("{}/*", name.split('/').next().unwrap_or_default());
    let covers = |it: &str| {
        [name, &of_owner, "*"]
            .iter()
            .any(|own| own.eq_ignore_ascii_case(it))
    };
    let rules = remote.all("/api/github/rules").await?;
    let is_covered = rules
        .iter()
        .any(|it| it["event"] == "work" && it["repository"].as_str().is_some_and(covers));
    Ok(is_covered && !has_own_rule(remote, name).await?)
}
