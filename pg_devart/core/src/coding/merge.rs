//! Decides whether devart merges a pull request, and what a standing order does next with one.

use serde::{Deserialize, Serialize};

use super::pull_state::{self, Method, State};
use super::verification::Verdict;

/// A base that moves faster than CI would otherwise be chased without end.
const MOST_UPDATES: u32 = 3;

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Facts {
    pub state: pull_state::Facts,
    pub change: Change,
    /// The method that the user has asked for.
    pub method: Option<Method>,
    /// `None` if a user asks for this one merge.
    pub order: Option<Order>,
}

/// What devart knows about the change without asking GitHub.
#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Change {
    /// Whether the repository's rule allows merging.
    pub is_mergeable: bool,
    /// Whether the assignment is cancelled, or has ended in another way.
    pub has_ended: bool,
    pub has_earlier_instructions: bool,
    pub misses_goal: bool,
    /// Whether the pull request no longer differs from its base.
    pub is_empty: bool,
    /// Of the last commit.
    pub verdict: Verdict,
    pub is_each_commit_approved: bool,
    pub changes_workflows: bool,
}

/// What has happened to the pull request so far, as far as it limits a standing order.
#[derive(Debug, Clone, Copy, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Order {
    /// Whether it has been ready for review, or devart has tried to mark it so.
    pub was_ready: bool,
    pub updates: u32,
    /// Whether an approver has rejected an update of this head.
    pub was_update_rejected: bool,
    /// Whether this head has been in the merge queue.
    pub was_enqueued: bool,
    /// Whether GitHub or a policy has lately refused to merge this head.
    pub was_refused: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "step", content = "detail", rename_all = "snake_case")]
pub enum Step {
    Merge(Method),
    MarkReady,
    Update,
    /// It is not merged now, for this reason.
    Wait(String),
    /// It is not merged until a user does something about this reason.
    Never(String),
}

/// Without an order, the step is never `MarkReady` or `Update`.
pub fn decide(facts: &Facts) -> Step {
    let status = pull_state::judge(&facts.state);
    let by_order = facts.order.and_then(|_| unfit_for_order(facts.change));
    if status.state == State::ChangedByUser {
        return Step::Never(status.reason);
    }
    if let Some(reason) = unfit(facts.change).or(by_order) {
        return Step::Never(reason.to_owned());
    }
    let Some(order) = facts.order.filter(|_| !facts.state.has_open_turn) else {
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

fn unfit(change: Change) -> Option<&'static str> {
    Some(if !change.is_mergeable {
        "The repository's work rule does not allow merging. An admin can add --mergeable to it."
    } else if change.has_ended {
        "Its assignment was cancelled, or has ended."
    } else if change.has_earlier_instructions {
        "It was made with earlier instructions."
    } else if change.is_empty {
        "It no longer changes anything. Close it."
    } else if change.misses_goal {
        "Its last commit does not meet the goal."
    } else {
        return None;
    })
}

fn unfit_for_order(change: Change) -> Option<&'static str> {
    Some(if change.changes_workflows {
        "A standing order merges no change to workflows."
    } else if !matches!(change.verdict, Verdict::Verified | Verdict::TestsChanged) {
        "Its last commit is not verified. A standing order merges only the verdicts \"verified\" \
         and \"tests changed\"."
    } else if !change.is_each_commit_approved {
        "A commit was published without approval, and a standing order merges only approved ones."
    } else {
        return None;
    })
}

fn merge(facts: &Facts) -> Step {
    let allowed = facts.state.pull.as_ref().map_or(&[][..], |it| &it.methods);
    let mut methods = [Method::Squash, Method::Merge, Method::Rebase].into_iter();
    match methods.find(|it| allowed.contains(it) && facts.method.is_none_or(|own| own == *it)) {
        Some(method) => Step::Merge(method),
        None => Step::Never("Its repository does not allow this merge method.".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    const FIT: Change = Change {
        is_mergeable: true,
        has_ended: false,
        has_earlier_instructions: false,
        misses_goal: false,
        is_empty: false,
        verdict: Verdict::Verified,
        is_each_commit_approved: true,
        changes_workflows: false,
    };
    const SQUASH: Step = Step::Merge(Method::Squash);

    fn by_user(state: &Value) -> Facts {
        Facts {
            state: serde_json::from_value(pull_state::tests::facts(state)).expect("facts"),
            change: FIT,
            method: None,
            order: None,
        }
    }

    fn by_order(state: &Value, edit: fn(&mut Order)) -> Facts {
        let mut facts = by_user(state);
        edit(facts.order.insert(Order::default()));
        facts
    }

    /// The steps for a user and for an order.
    fn both(edit: fn(&mut Change)) -> [Step; 2] {
        [by_user(&json!({})), by_order(&json!({}), |_| ())].map(|mut facts| {
            edit(&mut facts.change);
            decide(&facts)
        })
    }

    #[test]
    fn only_a_ready_pull_request_is_merged() {
        assert_eq!(both(|_| ()), [SQUASH; 2]);
        for state in [
            json!({"pull": null}),
            json!({"checks": null}),
            json!({"checks.failed": ["CI"]}),
            json!({"checks.running": ["CI"]}),
            json!({"checks.problem": "403"}),
            json!({"quiet_seconds": 60}),
            json!({"has_open_turn": true}),
            json!({"is_own": false}),
            json!({"is_merging": true}),
            json!({"pull.base": "next"}),
            json!({"pull.is_draft": true}),
            json!({"pull.is_queued": true}),
            json!({"pull.objectors": ["bob"]}),
            json!({"pull.merge_state": "UNSTABLE"}),
            json!({"pull.merge_state": "UNKNOWN"}),
            json!({"pull.merge_state": "BEHIND"}),
        ] {
            for facts in [by_user(&state), by_order(&state, |_| ())] {
                assert!(!matches!(decide(&facts), Step::Merge(_)), "{state}");
            }
        }
    }

    #[test]
    fn some_changes_are_merged_for_nobody() {
        for steps in [
            both(|it| it.is_mergeable = false),
            both(|it| it.has_ended = true),
            both(|it| it.has_earlier_instructions = true),
            both(|it| it.misses_goal = true),
            both(|it| it.is_empty = true),
        ] {
            assert!(matches!(steps, [Step::Never(_), Step::Never(_)]));
        }
    }

    #[test]
    fn an_order_needs_a_verified_and_approved_change_without_workflows() {
        for steps in [
            both(|it| it.verdict = Verdict::Unproven),
            both(|it| it.verdict = Verdict::NoNewFailures),
            both(|it| it.verdict = Verdict::Failed),
            both(|it| it.verdict = Verdict::NotRun),
            both(|it| (it.verdict, it.is_each_commit_approved) = (Verdict::TestsChanged, false)),
            both(|it| it.is_each_commit_approved = false),
            both(|it| it.changes_workflows = true),
        ] {
            assert!(matches!(steps, [Step::Merge(_), Step::Never(_)]));
        }
    }

    #[test]
    fn an_order_merges_changed_tests_that_were_approved() {
        assert_eq!(
            both(|it| it.verdict = Verdict::TestsChanged),
            [SQUASH, SQUASH]
        );
    }

    #[test]
    fn an_order_marks_ready_once_updates_three_times_and_enqueues_once() {
        let is_never = |facts| matches!(decide(&facts), Step::Never(_));
        let draft = json!({"pull.is_draft": true});
        assert_eq!(decide(&by_order(&draft, |_| ())), Step::MarkReady);
        assert!(is_never(by_order(&draft, |it| it.was_ready = true)));
        for state in ["BEHIND", "DIRTY"] {
            let state = json!({"pull.merge_state": state});
            assert_eq!(decide(&by_order(&state, |it| it.updates = 2)), Step::Update);
            assert!(is_never(by_order(&state, |it| it.updates = 3)));
            assert!(is_never(
                by_order(&state, |it| it.was_update_rejected = true)
            ));
        }
        assert!(is_never(by_order(&json!({}), |it| it.was_enqueued = true)));
        for facts in [
            by_order(&json!({}), |it| it.was_refused = true),
            by_order(
                &json!({"pull.is_draft": true, "has_open_turn": true}),
                |_| (),
            ),
            by_user(&draft),
        ] {
            assert!(matches!(decide(&facts), Step::Wait(_)));
        }
    }

    #[test]
    fn it_squashes_unless_the_user_or_the_repository_says_otherwise() {
        let mut facts = by_user(&json!({"pull.methods": ["rebase", "merge"]}));
        assert_eq!(decide(&facts), Step::Merge(Method::Merge));
        facts.method = Some(Method::Rebase);
        assert_eq!(decide(&facts), Step::Merge(Method::Rebase));
        facts.method = Some(Method::Squash);
        assert!(matches!(decide(&facts), Step::Never(_)));
    }
}
