//! What an open assignment waits for, on whom, and since when.

use chrono::{DateTime, Utc};

use super::{Facts, Mover, Place, Pull, Turn, Wait};
use crate::coding::merge::{self, Step};
use crate::coding::state::{ProposalState, State};
use crate::status::TaskStatus;

fn wait(state: State, waits_for: &str, since: Option<DateTime<Utc>>) -> Wait {
    Wait {
        state,
        reason: None,
        waits_for: Some(waits_for.to_owned()),
        since,
    }
}

/// `state` is that of its conversation.
pub(super) fn of(facts: &Facts, state: State) -> (Option<Mover>, Option<Wait>) {
    let turn = facts.turn.filter(|it| !it.status.is_final());
    let (mover, waiting) = match (facts.approval, &facts.place, turn, &facts.pull) {
        (Some(it), ..) if state == State::NeedsApproval => {
            let waiting = match it.is_for_budget {
                true => wait(State::NeedsBudget, "more budget", Some(it.since)),
                false => wait(State::NeedsApproval, "an approver", Some(it.since)),
            };
            (Mover::User, Some(waiting))
        }
        (_, Some(place), ..) => for_place(place, facts.created_at),
        _ if matches!(facts.status, TaskStatus::Blocked | TaskStatus::Scheduled) => {
            let whom = "the tasks that it depends on";
            let waiting = wait(State::Waiting, whom, Some(facts.created_at));
            (Mover::OtherWork, Some(waiting))
        }
        (_, _, Some(turn), _) if facts.obstacle.is_some() => {
            let waiting = Wait {
                reason: facts.obstacle.clone(),
                ..wait(State::Publishing, "you", turn.since)
            };
            (Mover::User, Some(waiting))
        }
        (_, _, Some(turn), _) => for_turn(turn),
        (.., Some(pull)) if !facts.status.is_final() => for_pull(pull),
        // Maintenance is about to start or to end it.
        _ => (Mover::Devart, None),
    };
    if facts.status.is_final() {
        return (None, waiting);
    }
    let is_ready = waiting.as_ref().is_some_and(|it| it.state == State::Ready);
    let is_by_order = is_ready && mover == Mover::Host;
    match &facts.stop {
        Some(stop) if is_by_order || matches!(mover, Mover::Agent | Mover::Devart) => {
            let since = waiting.and_then(|it| it.since);
            let paused = Wait {
                reason: Some(stop.clone()),
                ..wait(State::Paused, "a user to resume it", since)
            };
            (Some(Mover::User), Some(paused))
        }
        _ => (Some(mover), waiting),
    }
}

fn for_place(place: &Place, since: DateTime<Utc>) -> (Mover, Option<Wait>) {
    let with = |reason: Option<&str>, waiting| {
        let reason = reason.map(str::to_owned);
        Some(Wait { reason, ..waiting })
    };
    if place.screening_since.is_some() {
        let waiting = wait(State::Screening, "a runner", place.screening_since);
        let reason = "It checks whether the change is needed.";
        return (Mover::Agent, with(Some(reason), waiting));
    }
    let reason = place.is_known_needed.then_some("The change is needed.");
    let (mover, whom) = match place.hold {
        Some(_) => (Mover::User, "a revision of its campaign"),
        None => (Mover::OtherWork, "a place under --max-open"),
    };
    (mover, with(reason, wait(State::Waiting, whom, Some(since))))
}

fn for_turn(turn: Turn) -> (Mover, Option<Wait>) {
    let queued = |whom| Some(wait(State::Queued, whom, turn.since));
    match (turn.status, turn.proposal) {
        (_, Some(ProposalState::Publishing)) => {
            let waiting = wait(State::Publishing, "devart's pacing", turn.since);
            (Mover::Devart, Some(waiting))
        }
        (TaskStatus::Todo, _) => (Mover::Agent, queued("a runner")),
        (TaskStatus::Scheduled, _) => (Mover::Agent, queued("its next attempt")),
        (TaskStatus::Blocked, _) => (Mover::Agent, queued("an earlier turn or a trial")),
        _ => (Mover::Agent, None),
    }
}

fn for_pull(pull: &Pull) -> (Mover, Option<Wait>) {
    let (mut status, change) = (merge::status(&pull.merge), &pull.merge.change);
    if pull.is_missing {
        "GitHub no longer shows the pull request to devart.".clone_into(&mut status.reason);
    }
    let mut mover = match status.state {
        State::Trial => Mover::Agent,
        State::InReview | State::ChecksRunning | State::InMergeQueue | State::Merging => {
            Mover::Host
        }
        _ => Mover::User,
    };
    if status.state == State::Ready {
        if let Some(reason) = merge::unfit(change).filter(|_| change.is_mergeable) {
            reason.clone_into(&mut status.reason);
            status.waits_for = "you".to_owned();
        } else if is_taken_by_order(pull) {
            (mover, status.waits_for) = (Mover::Host, "the standing order".to_owned());
        }
    }
    let order_problem = pull.order_problem.as_ref();
    let order_problem = order_problem.filter(|it| **it != status.reason);
    let parts = [Some(&status.reason), pull.failures.as_ref(), order_problem];
    let waiting = Wait {
        state: status.state,
        reason: Some(Vec::from_iter(parts.into_iter().flatten().map(String::as_str)).join(" ")),
        waits_for: Some(status.waits_for),
        since: match pull.read_state == Some(status.state) {
            true => pull.read_state_since,
            false => pull.changed_at,
        },
    };
    (mover, Some(waiting))
}

/// Whether a standing order will take the next step by itself.
pub(super) fn is_taken_by_order(pull: &Pull) -> bool {
    pull.merge.order.is_some() && !matches!(merge::decide(&pull.merge), Step::Never(_))
}
