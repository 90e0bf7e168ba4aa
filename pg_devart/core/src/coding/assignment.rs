//! Decides what happens next to an assignment, and how it ends.

use serde::{Deserialize, Serialize};

/// The state of an assignment and of its conversation.
#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Facts {
    pub stage: Stage,
    pub pull_request: Option<PullRequest>,
    pub has_open_turn: bool,
    /// The turn that finished last.
    pub last_turn: Option<Turn>,
    pub goal: Option<Goal>,
    /// Why another assignment with its key keeps it from starting, or from opening a pull request.
    pub taken_key: Option<TakenKey>,
    /// Set only while it waits for nothing but a place in its campaign.
    pub screening: Option<Screening>,
}

/// A cheap check of whether the repository needs the change, which takes no place.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Screening {
    Due,
    RuledOut,
    Failed,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Goal {
    Required,
    DryRun,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TakenKey {
    /// It is unfinished, or its pull request is open.
    Open,
    Declined,
    /// The same instructions were merged, and no goal can tell whether they are needed again.
    Merged,
}

/// Whether the work was done before any change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OnBase {
    Met,
    Failed,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// It waits for a dependency, a time or its own approval.
    Held,
    /// Nothing holds it, and it has had no turn.
    New,
    /// Nothing holds it, and it has not started since a retry.
    Retried,
    Started,
    Done,
    Failed,
    Cancelled,
    /// It has ended as declined.
    Declined,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PullRequest {
    Open,
    /// It was open, and GitHub no longer shows it to the bridge.
    Missing,
    /// It is open, but its repository is archived, so nobody can merge it.
    Archived,
    Closed,
    Merged,
}

#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Turn {
    pub end: TurnEnd,
    /// Whether failed checks started it.
    pub is_for_checks: bool,
    /// Whether GitHub may have its commit.
    pub is_pushed: bool,
    /// Whether it only replied, and left a change that no pull request has.
    pub leaves_change: bool,
    pub goal_on_base: Option<OnBase>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TurnEnd {
    Done,
    Failed,
    /// An approver rejected its proposal.
    Rejected,
    Cancelled,
}

/// The next step. Its JSON has the members `step` and `detail`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(tag = "step", content = "detail", rename_all = "snake_case")]
pub enum Step {
    Wait,
    /// It stays open, but only a user can move it on, for this reason.
    NeedsAttention(&'static str),
    StartTurn,
    StartScreening,
    /// Its pull request is closed, so the work gets a new branch.
    StartConversation,
    /// The last turn only has to open the pull request, which costs nothing.
    RetryTurn,
    /// It was retried, and has a turn or a pull request to wait for.
    Follow,
    /// It has failed, but one of its turns was retried or published since.
    Reopen,
    /// It was declined, but its pull request is open again or merged.
    Resume,
    /// It was cancelled, and its pull request must say so.
    AnnounceCancellation,
    End(Outcome),
    /// It fails with the error of its last turn.
    Fail,
    /// It fails, because the agent has finished without a change and the goal is not met.
    MissGoal,
}

/// How an assignment has ended, unless it failed or a user cancelled it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = AssignmentOutcome))]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    Merged,
    NotNeeded,
    Needed,
    Replied,
    Declined,
    AlreadyOpen,
    AlreadyMerged,
}

pub fn decide(facts: &Facts) -> Step {
    let step = next_step(facts);
    let needs_key = match step {
        Step::StartTurn | Step::StartConversation | Step::RetryTurn => true,
        // A turn is cancelled if it finds its key taken when it publishes.
        Step::Fail => facts
            .last_turn
            .is_some_and(|it| it.end == TurnEnd::Cancelled),
        _ => false,
    };
    match facts.taken_key.filter(|_| needs_key) {
        Some(TakenKey::Open) => Step::End(Outcome::AlreadyOpen),
        Some(TakenKey::Declined) => Step::End(Outcome::Declined),
        Some(TakenKey::Merged) => Step::End(Outcome::AlreadyMerged),
        None => step,
    }
}

fn next_step(facts: &Facts) -> Step {
    let is_open = matches!(
        facts.pull_request,
        Some(PullRequest::Open | PullRequest::Missing)
    );
    match (facts.stage, facts.pull_request) {
        (Stage::Failed, pull) if facts.has_open_turn || pull.is_some() => Step::Reopen,
        (Stage::Cancelled, Some(PullRequest::Open)) => Step::AnnounceCancellation,
        (Stage::Declined, Some(PullRequest::Open | PullRequest::Merged)) => Step::Resume,
        (Stage::Held, _) => match facts.screening {
            Some(Screening::Due) if facts.taken_key.is_none() => Step::StartScreening,
            Some(Screening::RuledOut) => Step::End(Outcome::NotNeeded),
            Some(Screening::Failed) => Step::Fail,
            _ => Step::Wait,
        },
        (Stage::Done | Stage::Failed | Stage::Cancelled | Stage::Declined, _) => Step::Wait,
        (_, Some(PullRequest::Merged)) => Step::End(Outcome::Merged),
        (_, Some(PullRequest::Archived)) => Step::End(Outcome::Declined),
        (Stage::New | Stage::Retried, Some(PullRequest::Closed)) => Step::StartConversation,
        (Stage::New, _) => Step::StartTurn,
        (Stage::Retried, _) if is_open || facts.has_open_turn => Step::Follow,
        (Stage::Retried, _) => match facts.last_turn {
            Some(turn) if turn.end == TurnEnd::Failed && turn.is_pushed => Step::RetryTurn,
            _ => Step::StartTurn,
        },
        (Stage::Started, Some(PullRequest::Closed)) => Step::End(Outcome::Declined),
        (Stage::Started, _) if facts.has_open_turn => Step::Wait,
        (Stage::Started, Some(PullRequest::Missing)) => Step::NeedsAttention(
            "GitHub no longer shows the pull request to devart. Check the access to its repository.",
        ),
        (Stage::Started, Some(PullRequest::Open)) => {
            facts.last_turn.map_or(Step::Wait, with_pull_request)
        }
        (Stage::Started, None) => {
            let step = |turn| before_pull_request(turn, facts.goal);
            facts.last_turn.map_or(Step::Fail, step)
        }
    }
}

const UNPUBLISHED: &str = "The agent only replied, and its earlier change is still unpublished.";

fn before_pull_request(turn: Turn, goal: Option<Goal>) -> Step {
    match turn.end {
        TurnEnd::Done => match (goal, turn.goal_on_base) {
            (_, Some(OnBase::Met)) => Step::End(Outcome::NotNeeded),
            _ if turn.leaves_change => Step::NeedsAttention(UNPUBLISHED),
            (None, _) => Step::End(Outcome::Replied),
            (Some(Goal::DryRun), Some(OnBase::Failed)) => Step::End(Outcome::Needed),
            (Some(_), _) => Step::MissGoal,
        },
        TurnEnd::Rejected => Step::End(Outcome::Declined),
        TurnEnd::Failed | TurnEnd::Cancelled => Step::Fail,
    }
}

fn with_pull_request(turn: Turn) -> Step {
    match turn.end {
        TurnEnd::Done if turn.leaves_change => Step::NeedsAttention(UNPUBLISHED),
        TurnEnd::Done => Step::Wait,
        // A newer commit cancels such a turn.
        TurnEnd::Cancelled if turn.is_for_checks => Step::Wait,
        TurnEnd::Cancelled => Step::NeedsAttention("The last turn was cancelled."),
        TurnEnd::Rejected => Step::NeedsAttention("The last change was rejected."),
        TurnEnd::Failed => Step::NeedsAttention("The last turn failed."),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::Outcome::{Declined, Replied};
    use super::PullRequest::{Archived, Closed, Merged, Missing, Open};
    use super::Stage::{Held, New, Retried, Started};
    use super::Step::*;
    use super::*;

    const DONE: Turn = Turn {
        end: TurnEnd::Done,
        is_for_checks: false,
        is_pushed: false,
        leaves_change: false,
        goal_on_base: None,
    };
    const FAILED: Turn = ended(TurnEnd::Failed);
    const REJECTED: Turn = ended(TurnEnd::Rejected);
    const CANCELLED: Turn = ended(TurnEnd::Cancelled);
    const LEAVES: Turn = Turn {
        leaves_change: true,
        ..DONE
    };
    const PUSHED: Turn = Turn {
        is_pushed: true,
        ..FAILED
    };
    const OVERTAKEN: Turn = Turn {
        is_for_checks: true,
        ..CANCELLED
    };
    const ATTENTION: Step = NeedsAttention("");

    const fn ended(end: TurnEnd) -> Turn {
        Turn { end, ..DONE }
    }

    fn step(stage: Stage, pull: Option<PullRequest>, is_open: bool, turn: Option<Turn>) -> Step {
        let facts = Facts {
            screening: None,
            stage,
            pull_request: pull,
            has_open_turn: is_open,
            last_turn: turn,
            goal: None,
            taken_key: None,
        };
        match decide(&facts) {
            NeedsAttention(_) => ATTENTION,
            step => step,
        }
    }

    #[test]
    fn the_next_step_follows_the_table() {
        let merged = End(Outcome::Merged);
        for (stage, pull, has_open_turn, turn, expected) in [
            (Held, None, false, None, Wait),
            (New, None, false, None, StartTurn),
            (New, Some(Open), true, Some(DONE), StartTurn),
            (Started, None, true, None, Wait),
            (Started, None, true, Some(CANCELLED), Wait),
            (Started, None, false, Some(DONE), End(Replied)),
            (Started, None, false, Some(LEAVES), ATTENTION),
            (Started, None, false, Some(REJECTED), End(Declined)),
            (Started, None, false, Some(FAILED), Fail),
            (Started, None, false, Some(CANCELLED), Fail),
            (Started, None, false, None, Fail),
            (Started, Some(Open), false, Some(DONE), Wait),
            (Started, Some(Open), false, Some(OVERTAKEN), Wait),
            (Started, Some(Open), true, Some(FAILED), Wait),
            (Started, Some(Open), false, Some(FAILED), ATTENTION),
            (Started, Some(Open), false, Some(REJECTED), ATTENTION),
            (Started, Some(Open), false, Some(CANCELLED), ATTENTION),
            (Started, Some(Open), false, Some(LEAVES), ATTENTION),
            (Started, Some(Missing), false, Some(DONE), ATTENTION),
            (Started, Some(Closed), false, Some(DONE), End(Declined)),
            (Started, Some(Merged), false, Some(FAILED), merged),
            (Retried, None, false, Some(FAILED), StartTurn),
            (Retried, None, false, Some(REJECTED), StartTurn),
            (Retried, None, false, Some(PUSHED), RetryTurn),
            (Retried, None, true, Some(FAILED), Follow),
            (Retried, Some(Open), false, Some(CANCELLED), Follow),
            (Retried, Some(Closed), false, Some(DONE), StartConversation),
            (Retried, Some(Merged), false, Some(DONE), merged),
            (Stage::Failed, None, false, Some(FAILED), Wait),
            (Stage::Failed, None, true, None, Reopen),
            (Stage::Failed, Some(Open), false, Some(CANCELLED), Reopen),
            (
                Stage::Cancelled,
                Some(Open),
                false,
                None,
                AnnounceCancellation,
            ),
            (Stage::Cancelled, Some(Merged), false, None, Wait),
            (Stage::Done, None, true, Some(DONE), Wait),
            (Started, Some(Archived), false, Some(DONE), End(Declined)),
            (Stage::Declined, Some(Open), false, Some(DONE), Resume),
            (Stage::Declined, Some(Merged), false, Some(DONE), Resume),
            (Stage::Declined, Some(Archived), false, Some(DONE), Wait),
            (Stage::Declined, Some(Closed), false, Some(DONE), Wait),
            (Stage::Declined, None, false, Some(REJECTED), Wait),
        ] {
            let found = step(stage, pull, has_open_turn, turn);
            assert_eq!(
                found, expected,
                "{stage:?} {pull:?} {has_open_turn} {turn:?}"
            );
        }
    }

    #[test]
    fn only_a_merge_is_merged_and_only_a_new_or_retried_assignment_starts_a_turn() {
        let turns = [DONE, FAILED, REJECTED, CANCELLED, LEAVES, PUSHED].map(Some);
        for stage in [
            Held,
            New,
            Retried,
            Started,
            Stage::Done,
            Stage::Failed,
            Stage::Cancelled,
        ] {
            for pull in [None, Some(Open), Some(Missing), Some(Closed), Some(Merged)] {
                for turn in turns.into_iter().chain([None]) {
                    for has_open_turn in [false, true] {
                        match step(stage, pull, has_open_turn, turn) {
                            End(Outcome::Merged) => assert_eq!(pull, Some(Merged)),
                            End(Replied) | Fail => assert!(pull.is_none() && !has_open_turn),
                            StartTurn | RetryTurn | StartConversation => {
                                assert!(matches!(stage, New | Retried))
                            }
                            _ => (),
                        }
                    }
                }
            }
        }
    }

    #[test]
    fn only_a_goal_that_passed_on_the_base_is_not_needed() {
        let (met, failed) = (Some(OnBase::Met), Some(OnBase::Failed));
        for (goal, turn, goal_on_base, expected) in [
            (Goal::Required, DONE, met, End(Outcome::NotNeeded)),
            (Goal::Required, LEAVES, met, End(Outcome::NotNeeded)),
            (Goal::DryRun, DONE, met, End(Outcome::NotNeeded)),
            (Goal::DryRun, DONE, failed, End(Outcome::Needed)),
            (Goal::Required, DONE, failed, MissGoal),
            (Goal::Required, DONE, None, MissGoal),
            (Goal::DryRun, DONE, None, MissGoal),
            (Goal::Required, FAILED, met, Fail),
            (Goal::Required, REJECTED, failed, End(Declined)),
        ] {
            let facts = Facts {
                stage: Started,
                screening: None,
                pull_request: None,
                has_open_turn: false,
                last_turn: Some(Turn {
                    goal_on_base,
                    ..turn
                }),
                goal: Some(goal),
                taken_key: None,
            };
            assert_eq!(decide(&facts), expected, "{facts:?}");
        }
    }

    #[test]
    fn a_taken_key_stops_every_start_and_a_first_publication() {
        let skipped = End(Outcome::AlreadyOpen);
        for (stage, pull_request, last_turn, key, expected) in [
            (New, None, None, TakenKey::Open, skipped),
            (New, None, None, TakenKey::Declined, End(Declined)),
            (
                New,
                None,
                None,
                TakenKey::Merged,
                End(Outcome::AlreadyMerged),
            ),
            (Retried, None, Some(PUSHED), TakenKey::Open, skipped),
            (Retried, Some(Closed), Some(DONE), TakenKey::Open, skipped),
            (Retried, Some(Open), Some(DONE), TakenKey::Open, Follow),
            (Started, Some(Open), Some(DONE), TakenKey::Declined, Wait),
            (Held, None, None, TakenKey::Open, Wait),
            (Started, None, Some(CANCELLED), TakenKey::Open, skipped),
            (Started, None, Some(FAILED), TakenKey::Open, Fail),
        ] {
            let facts = Facts {
                screening: None,
                stage,
                pull_request,
                has_open_turn: false,
                last_turn,
                goal: None,
                taken_key: Some(key),
            };
            assert_eq!(decide(&facts), expected, "{facts:?}");
        }
    }

    #[test]
    fn a_step_has_the_json_that_sql_reads() {
        assert_eq!(json!(StartTurn), json!({"step": "start_turn"}));
        assert_eq!(
            json!(End(Replied)),
            json!({"step": "end", "detail": "replied"})
        );
    }
}
