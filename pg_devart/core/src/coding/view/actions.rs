//! What a user may do with an assignment, or why not.

use serde::{Deserialize, Serialize};

use super::{Facts, Pull, waits};
use crate::coding::assignment::Outcome;
use crate::coding::merge::{self, Step};
use crate::coding::state::{ProposalState, PullState, State};
use crate::status::TaskStatus;

const NO_PROMPT: &str = "The assignment has no prompt, so it calls no model. To change its script \
    or to add a prompt: devart campaign revise NAME --redo";

/// What a user can ask of an assignment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = AssignmentStep))]
#[serde(rename_all = "snake_case")]
pub enum Action {
    Ready,
    Update,
    Merge,
    Redo,
    Close,
}

/// The decision about each action, and about a message to the agent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = AssignmentActions))]
pub struct Actions {
    pub ready: Decision,
    pub update: Decision,
    pub merge: Decision,
    pub redo: Decision,
    pub close: Decision,
    pub message: Decision,
}

/// Whether an action is allowed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ActionDecision))]
pub struct Decision {
    /// Why it is refused. Null if it is allowed.
    pub refusal: Option<String>,
    /// Whether it fits the state, so that a page offers it. It may still be refused.
    pub is_offered: bool,
}

type Allowed = Result<(), String>;

fn refuse_if(condition: bool, reason: &str) -> Allowed {
    match condition {
        true => Err(reason.to_owned()),
        false => Ok(()),
    }
}

impl Decision {
    pub fn is_allowed(&self) -> bool {
        self.refusal.is_none()
    }

    fn new(allowed: Allowed, is_offered: bool) -> Self {
        Self {
            refusal: allowed.err(),
            is_offered,
        }
    }

    fn offered_if_allowed(allowed: Allowed) -> Self {
        let is_offered = allowed.is_ok();
        Self::new(allowed, is_offered)
    }
}

impl Actions {
    /// `waiting` is the state of its wait.
    pub(super) fn of(facts: &Facts, waiting: Option<State>) -> Self {
        let is_behind = matches!(waiting, Some(State::Conflict | State::Behind));
        let can_merge = facts.pull.as_ref().is_some_and(|it| {
            it.merge.state.branch.is_none()
                && !it.merge.state.is_merging
                && !it.merge.state.has_open_turn
                && !facts.has_ended()
        });
        let is_open = facts.pull.is_some() || !facts.status.is_final();
        let is_outdated = facts.instructions.are_outdated()
            && (facts.status == TaskStatus::Failed || !facts.status.is_final())
            && facts.outcome != Some(Outcome::Declined);
        let redo = redo(facts);
        let offers_redo = is_outdated || redo.is_ok();
        Self {
            ready: Decision::new(ready(facts), waiting == Some(State::Draft)),
            update: Decision::new(update(facts), is_behind),
            merge: Decision::new(merge(facts), can_merge),
            redo: Decision::new(redo, offers_redo),
            close: Decision::new(close(facts), is_open),
            message: Decision::offered_if_allowed(message(facts)),
        }
    }

    pub fn get(&self, action: Action) -> &Decision {
        match action {
            Action::Ready => &self.ready,
            Action::Update => &self.update,
            Action::Merge => &self.merge,
            Action::Redo => &self.redo,
            Action::Close => &self.close,
        }
    }

    pub(super) fn next(&self, facts: &Facts, waiting: Option<State>) -> Option<Action> {
        let action = match waiting {
            _ if self.redo.is_allowed() => return Some(Action::Redo),
            _ if facts.pull.as_ref().is_some_and(waits::is_taken_by_order) => return None,
            Some(State::Draft) => Action::Ready,
            Some(State::Conflict | State::Behind) => Action::Update,
            Some(State::Ready) => Action::Merge,
            _ => return None,
        };
        self.get(action).is_allowed().then_some(action)
    }
}

fn open_pull(facts: &Facts) -> Result<&Pull, String> {
    let is_merged = facts.pull_state == Some(PullState::Merged);
    refuse_if(is_merged, "Its pull request is merged.")?;
    let pull = facts.pull.as_ref();
    pull.ok_or_else(|| "It has no open pull request.".to_owned())
}

fn not_stopped(facts: &Facts) -> Allowed {
    facts.stop.clone().map_or(Ok(()), Err)
}

/// Whether devart may still act on the pull request.
fn still_followed(facts: &Facts) -> Allowed {
    let no_rule = format!("No work rule of this project covers {}.", facts.repository);
    refuse_if(facts.rule.is_none(), &no_rule)?;
    refuse_if(
        facts.has_ended(),
        "Its assignment was cancelled, or has ended.",
    )?;
    not_stopped(facts)
}

/// Whether it can get a turn within its run and its budget.
fn takes_further_turn(facts: &Facts) -> Allowed {
    let is_merged = facts.pull_state == Some(PullState::Merged);
    refuse_if(is_merged, "Its pull request was merged.")?;
    match facts.status {
        TaskStatus::Waiting if facts.rule.is_some_and(|it| it.is_assignable) => Ok(()),
        TaskStatus::Waiting => Err(format!(
            "No work rule of this project allows assignments in {}.",
            facts.repository
        )),
        TaskStatus::Done => {
            Err("It has ended. To look at it again, repeat devart assign.".to_owned())
        }
        _ => Err(format!(
            "The assignment is not open. To resume it: devart task retry {}",
            facts.id
        )),
    }
}

fn ready(facts: &Facts) -> Allowed {
    refuse_if(facts.branch().is_some(), "A branch is never a draft.")?;
    let read = open_pull(facts)?.merge.state.pull.as_ref();
    refuse_if(read.is_some_and(|it| !it.is_draft), "It is not a draft.")?;
    still_followed(facts)
}

fn update(facts: &Facts) -> Allowed {
    let state = &open_pull(facts)?.merge.state;
    let is_queued = state.pull.as_ref().is_some_and(|it| it.is_queued);
    refuse_if(is_queued || state.is_merging, "It is being merged.")?;
    still_followed(facts)?;
    refuse_if(state.has_open_turn, "It has an open turn.")?;
    takes_further_turn(facts)
}

fn merge(facts: &Facts) -> Allowed {
    let mut by_user = open_pull(facts)?.merge.clone();
    (by_user.order, by_user.method) = (None, facts.method);
    match merge::decide(&by_user) {
        Step::Wait(reason) | Step::Never(reason) => Err(reason),
        _ => not_stopped(facts),
    }
}

fn close(facts: &Facts) -> Allowed {
    match facts.pull_state {
        Some(PullState::Merged) => Err("Its pull request is merged.".to_owned()),
        Some(PullState::Closed) => refuse_if(!facts.is_half_closed, "Its pull request is closed."),
        Some(PullState::Open) => Ok(()),
        None => refuse_if(
            facts.has_ended() && !facts.has_commit,
            "It has ended, and has no branch or pull request.",
        ),
    }
}

fn redo(facts: &Facts) -> Allowed {
    let (id, instructions) = (&facts.id, facts.instructions);
    refuse_if(
        !instructions.are_earlier,
        "It has no work with earlier instructions.",
    )?;
    refuse_if(
        facts.needs_approval,
        "Its approval to start does not cover a revision.",
    )?;
    if facts.outcome == Some(Outcome::Declined) {
        let reason = "It was declined. To propose it again, name its repository with --repo.";
        return refuse_if(!facts.is_named, reason);
    } else if facts.status == TaskStatus::Failed {
        return facts
            .run
            .as_ref()
            .filter(|it| it.has_failed)
            .map_or(Ok(()), |run| {
                Err(format!(
                    "Its run has failed. To redo all of its failures: devart workflow retry {}",
                    run.id
                ))
            });
    } else if facts.pull.is_some() && instructions.has_new_condition {
        // A condition is about the base, and a turn on an open pull request has its branch.
        return Err(format!(
            "A revised condition cannot run on an open pull request. To start again: devart \
             campaign close {id}, and then devart task retry {id}"
        ));
    }
    refuse_if(instructions.is_sent_back, "It has already been sent back.")?;
    let is_changed = facts.pull.as_ref().is_some_and(|it| {
        let state = &it.merge.state;
        state.pull.is_some() && !state.is_own
            || merge::status(&it.merge).state == State::ChangedByUser
    });
    refuse_if(is_changed, "A user has changed its branch.")?;
    let proposal = facts.turn.and_then(|it| it.proposal);
    let reason = "Its change is being published. Try again afterwards.";
    refuse_if(proposal == Some(ProposalState::Publishing), reason)?;
    takes_further_turn(facts)
}

fn message(facts: &Facts) -> Allowed {
    use TaskStatus::{Cancelled, Done, Failed, Skipped, Waiting};
    let (id, instructions) = (&facts.id, facts.instructions);
    let anew =
        |condition, cause| refuse_if(condition, cause).map_err(|it| it + " Make a new assignment.");
    anew(
        facts.pull_state == Some(PullState::Merged),
        "Its pull request was merged.",
    )?;
    anew(instructions.is_dry_run, "A dry run has no agent.")?;
    anew(
        facts.outcome == Some(Outcome::NotNeeded),
        "Its goal already passes.",
    )?;
    facts.skip_reason.clone().map_or(Ok(()), Err)?;
    if matches!(facts.status, Cancelled | Skipped) || facts.status == Failed && !facts.can_reopen {
        return Err(format!(
            "The assignment has ended. Retry it first: devart task retry {id}"
        ));
    }
    refuse_if(
        facts.pull_state == Some(PullState::Closed),
        "Its pull request was closed.",
    )?;
    if !(matches!(facts.status, Done | Failed) || facts.status == Waiting && facts.is_started) {
        return Err(format!(
            "The assignment has not started. To see why: devart why {id}"
        ));
    }
    refuse_if(!instructions.has_prompt, NO_PROMPT)
}
