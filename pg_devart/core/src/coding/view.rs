//! The one decider of what users see of an assignment: its state, what it waits for, and what they
//! can do with it. Every interface shows this view, and an action decides with it under the lock.

mod actions;
mod facts;
#[cfg(test)]
pub(super) mod tests;
mod waits;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use super::assignment::{self, Outcome, Step};
use super::state::{ProposalState, PullState, State};
use super::verification::{GoalStatus, Verdict};
use crate::status::TaskStatus;
pub use actions::{Action, Actions, Decision};
pub use facts::*;

/// Where an assignment stands, and what can move it on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = AssignmentView))]
pub struct View {
    /// That of its conversation, as in the list of issues.
    pub state: State,
    /// The most exact state, such as `conflict` for one that is `in_review`.
    pub shown_state: State,
    pub waiting: Option<Wait>,
    /// Null once it has ended.
    pub mover: Option<Mover>,
    /// Why only a user can move it on, although it is open.
    pub needs_attention: Option<String>,
    /// Why a command that follows it fails.
    pub failure: Option<String>,
    /// Whether its campaign was revised after this work was done, and it has not been sent back.
    pub has_earlier_instructions: bool,
    /// Of the diff that waits, or else of the pull request's head.
    pub verdict: Option<Verdict>,
    /// The size against the base. Null for a rejected or closed change.
    pub files: Option<u64>,
    pub additions: Option<u64>,
    pub deletions: Option<u64>,
    pub actions: Actions,
    /// The action with which a user moves it on.
    pub next_action: Option<Action>,
}

/// What an open assignment waits for. It has none while an agent works.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = AssignmentWait))]
pub struct Wait {
    pub state: State,
    pub reason: Option<String>,
    /// The user or the system that can move it on.
    pub waits_for: Option<String>,
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>, format = DateTime))]
    pub since: Option<DateTime<Utc>>,
}

/// Who moves an assignment on: an `agent` or its runner, `devart` itself, the repository's `host`
/// with its checks and merges, a `user`, or `other_work` that holds its place or that it depends on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = AssignmentMover))]
#[serde(rename_all = "snake_case")]
pub enum Mover {
    Agent,
    Devart,
    Host,
    User,
    OtherWork,
}

impl View {
    /// Whether it is open, and no agent or maintenance will move it on.
    pub fn is_at_rest(&self) -> bool {
        matches!(self.mover, Some(Mover::Host | Mover::User))
    }

    pub fn is_moving(&self) -> bool {
        matches!(self.mover, Some(Mover::Agent | Mover::Devart))
    }
}

pub fn decide(facts: &Facts) -> View {
    let state = facts.conversation().state();
    let needs_attention = match facts.progress.as_ref().map(assignment::decide) {
        Some(Step::NeedsAttention(reason)) => Some(reason.to_owned()),
        Some(_) => facts.branch().and_then(|it| it.problem.clone()),
        None => None,
    };
    let (mut mover, waiting) = waits::of(facts, state);
    if needs_attention.is_some() {
        mover = Some(Mover::User);
    }
    let shown_state = match (facts.outcome, facts.status) {
        (Some(Outcome::Declined), _) if facts.is_branch_gone => State::BranchGone,
        (Some(outcome), _) => outcome.into(),
        (_, TaskStatus::Failed) => State::Failed,
        (_, status) if status.is_final() => State::Cancelled,
        _ if needs_attention.is_some() => State::NeedsAttention,
        _ => waiting.as_ref().map_or(state, |it| it.state),
    };
    let (size, pull) = (size(facts), waiting.as_ref().map(|it| it.state));
    let actions = Actions::of(facts, pull);
    View {
        state,
        shown_state,
        next_action: actions.next(facts, pull),
        actions,
        waiting,
        mover,
        failure: failure(facts, needs_attention.is_some()).map(str::to_owned),
        needs_attention,
        has_earlier_instructions: facts.instructions.are_outdated(),
        verdict: facts.change.as_ref().map(|it| it.verdict),
        files: size.map(|it| it.files),
        additions: size.map(|it| it.additions),
        deletions: size.map(|it| it.deletions),
    }
}

/// Only the first commit's diff and that of a merge are against the base. For any other, the size is
/// that of the pull request.
fn size(facts: &Facts) -> Option<Size> {
    use ProposalState::{Pending, Previewed, Published, Publishing};
    let whole = facts
        .change
        .as_ref()
        .and_then(|it| Some((it.state, it.size?)));
    match (facts.pull_state, whole) {
        (Some(PullState::Closed), _) => None,
        (_, Some((Pending | Publishing | Previewed, size))) => Some(size),
        (Some(_), Some((Published, size))) => facts.pull_size.or(Some(size)),
        _ => facts.pull_size,
    }
}

fn failure(facts: &Facts, needs_attention: bool) -> Option<&'static str> {
    if facts.status == TaskStatus::Failed {
        return Some("the assignment is FAILED");
    } else if needs_attention {
        return Some("the assignment needs attention");
    }
    let diff = facts.change.as_ref();
    let diff = diff.filter(|it| it.state == ProposalState::Pending)?;
    if diff.required_goal.is_some_and(|it| it != GoalStatus::Met) {
        Some("the diff does not meet its goal")
    } else if diff.verdict == Verdict::Failed {
        Some("the diff failed its verification")
    } else {
        diff.is_flaky
            .then_some("the diff passed its verification only after it had failed")
    }
}
