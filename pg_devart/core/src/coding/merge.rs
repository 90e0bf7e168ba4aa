//! Decides whether devart merges a pull request, and what a standing order does next with one.

#[cfg(test)]
mod simulation;
#[cfg(test)]
pub(super) mod tests;

use serde::{Deserialize, Serialize};

use super::check::Check;
use super::pull_state::{self, Method, Pull, Status};
use super::state::State;
use super::verification::Verdict;

/// A base that moves faster than CI would otherwise be chased without end.
const MOST_UPDATES: u32 = 3;

const IN_TRIAL: &str =
    "Its base has moved, so its tests and its goal run on the merged result first.";
const BASE_IS_TAKEN: &str = "devart first finishes another merge into the same base.";

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Facts {
    pub state: pull_state::Facts,
    pub change: Change,
    /// The last trial of its head, since the last check of that head.
    pub trial: Option<Trial>,
    /// Whether another of devart's merges holds its base, or has moved it since it was read.
    pub is_base_taken: bool,
    /// The method that the user has asked for.
    pub method: Option<Method>,
    /// `None` if a user asks for this one merge.
    pub order: Option<Order>,
}

/// What devart knows about the head without asking GitHub.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Change {
    /// Whether the repository's rule allows merging.
    pub is_mergeable: bool,
    /// Whether the assignment is cancelled, or has ended in another way.
    pub has_ended: bool,
    /// Whether the instructions have changed since the head's last check.
    pub has_earlier_instructions: bool,
    pub has_goal: bool,
    /// Whether the pull request no longer differs from its base.
    pub is_empty: bool,
    /// The check with which the head was published.
    pub published: Check,
    /// That of a later redo which gave the same tree.
    pub redone: Option<Check>,
    /// The commit of the base on which both ran.
    pub base_commit: Option<String>,
    pub is_each_commit_approved: bool,
    pub changes_workflows: bool,
}

/// A check of the head, merged with a newer commit of its base.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Trial {
    pub is_running: bool,
    pub base_commit: Option<String>,
    /// `None` if it has failed to produce one, as after a conflict.
    pub check: Option<Check>,
    /// Whether it belongs to the open merge, and no other merge of devart has held the base since.
    pub is_undisturbed: bool,
}

/// What has happened so far, as far as it limits a standing order.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Order {
    /// Whether the pull request has been ready for review, or devart has tried to mark it so.
    pub was_ready: bool,
    pub updates: u32,
    /// Whether an approver has rejected an update of this head.
    pub was_update_rejected: bool,
    /// Whether this head has been in the merge queue.
    pub was_enqueued: bool,
    /// Whether GitHub or a policy has lately refused to merge this head.
    pub was_refused: bool,
    /// The order's merges after which the base's checks have passed.
    pub confirmed: usize,
    /// The pull requests of its other merges that have begun and are not confirmed, oldest first.
    pub unconfirmed: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "step", content = "detail", rename_all = "snake_case")]
pub enum Step {
    Merge(Method),
    /// It is merged if a trial confirms its check.
    StartTrial,
    /// A merge that was asked for goes on when this has passed.
    Hold(String),
    MarkReady,
    Update,
    /// It is not merged now, for this reason.
    Wait(String),
    /// It is not merged until a user does something about this reason.
    Never(String),
}

impl Order {
    /// The oldest merge that keeps it from beginning another.
    fn waits_for(&self) -> Option<&String> {
        let is_full = self.unconfirmed.len() > self.confirmed;
        self.unconfirmed.first().filter(|_| is_full)
    }
}

impl Change {
    pub fn last_check(&self) -> &Check {
        self.redone.as_ref().unwrap_or(&self.published)
    }

    pub fn misses_goal(&self) -> bool {
        self.has_goal && !self.last_check().meets_goal()
    }
}

impl Facts {
    fn is_in_trial(&self) -> bool {
        self.trial.as_ref().is_some_and(|it| it.is_running)
    }

    /// What a trial has lost. It names no test, so every member may read it.
    fn lost_in_trial(&self) -> Option<String> {
        let trial = self.trial.as_ref().filter(|it| !it.is_running)?;
        Some(match &trial.check {
            Some(it) if it.confirms(self.change.last_check()) => return None,
            Some(it) if self.change.has_goal && !it.meets_goal() => {
                "it does not meet the goal".to_owned()
            }
            Some(it) => format!("its verdict is \"{}\"", it.verdict.in_words()),
            None => "it could not be tested".to_owned(),
        })
    }

    /// Others' commits during a trial start no second one, or a busy base would never get its merge.
    fn needs_trial(&self, pull: &Pull) -> bool {
        let is_current = |base: &Option<String>| *base == pull.base_head;
        let covers = |it: &Trial| it.is_undisturbed || is_current(&it.base_commit);
        self.change.last_check().vouches_for_something()
            && !is_current(&self.change.base_commit)
            && !self.trial.as_ref().is_some_and(covers)
    }
}

/// What the pull request waits for.
pub fn status(facts: &Facts) -> Status {
    let status = pull_state::judge(&facts.state);
    match (status.state, facts.lost_in_trial()) {
        (State::Merging, _) if facts.is_in_trial() => {
            pull_state::status(State::Trial, IN_TRIAL, "a runner")
        }
        (State::Merging, _) if facts.is_base_taken => {
            pull_state::status(State::Merging, BASE_IS_TAKEN, "devart")
        }
        (State::Ready, Some(loss)) => {
            let reason = format!("Its base has moved, and in a trial on the merged result {loss}.");
            pull_state::status(State::Behind, reason, "an update")
        }
        _ => status,
    }
}

/// A merge that is open does not count against itself. Without an order, the step is never
/// `MarkReady` or `Update`.
pub fn decide(facts: &Facts) -> Step {
    if let Some(branch) = &facts.state.branch {
        return Step::Never(format!(
            "devart never pushes to a base. {}",
            branch.how_to_merge()
        ));
    }
    let mut facts = facts.clone();
    facts.state.is_merging = false;
    let (status, facts) = (status(&facts), &facts);
    if status.state == State::ChangedByUser {
        return Step::Never(status.reason);
    }
    let by_order = (facts.order.as_ref()).and_then(|_| unfit_for_order(&facts.change));
    match unfit(&facts.change).or(by_order) {
        // The turn may be the cure.
        Some(reason) if facts.state.has_open_turn => return Step::Wait(reason.to_owned()),
        Some(reason) => return Step::Never(reason.to_owned()),
        None => {}
    }
    let is_tried = |it: &Trial| it.is_running || it.is_undisturbed;
    if status.state == State::ChecksRunning && facts.trial.as_ref().is_some_and(is_tried) {
        // A check that starts during a trial, such as a labeler, does not waste that trial.
        return Step::Hold(status.reason);
    }
    let Some(order) = facts.order.as_ref().filter(|_| !facts.state.has_open_turn) else {
        return match status.state {
            State::Ready => merge(facts),
            _ => Step::Wait(status.reason),
        };
    };
    let never = |reason: &str| Step::Never(reason.to_owned());
    match status.state {
        State::Draft if order.was_ready => {
            never("A standing order marks a pull request ready only once.")
        }
        State::Draft => Step::MarkReady,
        State::Conflict | State::Behind if order.updates >= MOST_UPDATES => {
            never("A standing order updates a pull request at most three times.")
        }
        State::Conflict | State::Behind if order.was_update_rejected => {
            never("Its update was rejected, so a standing order does not update it again.")
        }
        State::Conflict | State::Behind => Step::Update,
        State::Ready if order.was_enqueued => {
            never("It has left the merge queue, and a standing order enqueues each commit once.")
        }
        State::Ready if order.was_refused => {
            Step::Wait("The standing order tries again an hour after a refusal.".to_owned())
        }
        State::Ready => merge(facts),
        _ => Step::Wait(status.reason),
    }
}

/// Why devart merges a change for nobody.
pub(super) fn unfit(change: &Change) -> Option<&'static str> {
    Some(if !change.is_mergeable {
        "The repository's work rule does not allow merging. An admin can add --mergeable to it."
    } else if change.has_ended {
        "Its assignment was cancelled, or has ended."
    } else if change.has_earlier_instructions {
        "It was made with earlier instructions."
    } else if change.is_empty {
        "It no longer changes anything. Close it."
    } else if change.misses_goal() {
        "Its last commit does not meet the goal."
    } else {
        return None;
    })
}

fn unfit_for_order(change: &Change) -> Option<&'static str> {
    let check = change.last_check();
    Some(if change.changes_workflows {
        "A standing order merges no change to workflows."
    } else if !matches!(check.verdict, Verdict::Verified | Verdict::TestsChanged) {
        "Its last commit is not verified. A standing order merges only the verdicts \"verified\" \
         and \"tests changed\"."
    } else if !change.is_each_commit_approved {
        "A commit was published without approval, and a standing order merges only approved ones."
    } else if change.redone.is_some() && !check.is_no_worse_than(&change.published) {
        "Its verdict is worse than the one that was approved, so a standing order leaves it."
    } else {
        return None;
    })
}

/// The step for a pull request that is ready.
fn merge(facts: &Facts) -> Step {
    let Some(pull) = facts
        .state
        .pull
        .as_ref()
        .filter(|it| it.base_head.is_some())
    else {
        return Step::Wait("devart has not read its base yet.".to_owned());
    };
    let is_possible =
        |it: &Method| pull.methods.contains(it) && facts.method.is_none_or(|own| own == *it);
    let methods = [Method::Squash, Method::Merge, Method::Rebase];
    let Some(method) = methods.into_iter().find(is_possible) else {
        return Step::Never("Its repository does not allow this merge method.".to_owned());
    };
    let hold = |reason: &str| Step::Hold(reason.to_owned());
    if facts.is_in_trial() {
        hold(IN_TRIAL)
    } else if let Some(earlier) = facts.order.as_ref().and_then(Order::waits_for) {
        Step::Hold(format!(
            "The standing order first waits for the merge of {earlier}, and for the base's checks \
             after it."
        ))
    } else if pull.needs_queue {
        // The queue tests the merged result itself.
        Step::Merge(method)
    } else if facts.is_base_taken {
        hold(BASE_IS_TAKEN)
    } else if facts.needs_trial(pull) {
        Step::StartTrial
    } else {
        Step::Merge(method)
    }
}
