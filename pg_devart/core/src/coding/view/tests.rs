use std::collections::BTreeSet;

use serde_json::json;

use super::*;
use crate::coding::merge::{self, Order};

/// An assignment whose first turn is queued.
pub fn queued() -> Facts {
    Facts {
        id: "ID".to_owned(),
        repository: "acme/shop".to_owned(),
        status: TaskStatus::Waiting,
        outcome: None,
        created_at: DateTime::UNIX_EPOCH,
        skip_reason: None,
        is_started: true,
        needs_approval: false,
        can_reopen: false,
        run: None,
        rule: Some(Rule {
            is_assignable: true,
        }),
        stop: None,
        place: None,
        turn: Some(turn(TaskStatus::Todo, None)),
        approval: None,
        progress: None,
        instructions: Instructions {
            has_prompt: true,
            ..Instructions::default()
        },
        change: None,
        pull_state: None,
        pull_size: None,
        pull: None,
        is_branch_gone: false,
        obstacle: None,
        has_commit: false,
        is_half_closed: false,
        is_named: false,
        method: None,
    }
}

pub fn turn(status: TaskStatus, proposal: Option<ProposalState>) -> Turn {
    Turn {
        status,
        proposal,
        since: None,
    }
}

pub fn published(merge: merge::Facts) -> Facts {
    Facts {
        turn: Some(turn(TaskStatus::Done, Some(ProposalState::Published))),
        pull_state: Some(PullState::Open),
        pull: Some(Pull {
            merge,
            is_missing: false,
            failures: None,
            order_problem: None,
            read_state: None,
            read_state_since: None,
            changed_at: None,
        }),
        has_commit: true,
        ..queued()
    }
}

fn ready() -> Facts {
    published(merge::tests::by_user(&json!({})))
}

fn change(state: ProposalState, files: Option<u64>) -> Option<Change> {
    Some(Change {
        state,
        verdict: Verdict::Verified,
        is_flaky: false,
        required_goal: None,
        size: files.map(size_of),
    })
}

fn size_of(files: u64) -> Size {
    Size {
        files,
        additions: 1,
        deletions: 0,
    }
}

fn waits_for(view: &View) -> Option<&str> {
    view.waiting.as_ref()?.waits_for.as_deref()
}

#[test]
fn an_assignment_shows_its_own_state_which_can_differ_from_its_conversations() {
    use TaskStatus::{Cancelled, Done, Failed, Skipped};
    for (status, outcome, conversation, shown) in [
        (
            Done,
            Some(Outcome::Replied),
            State::NoChange,
            State::Replied,
        ),
        (Done, Some(Outcome::Needed), State::Needed, State::Needed),
        (
            Cancelled,
            Some(Outcome::Declined),
            State::InReview,
            State::Declined,
        ),
        (
            Skipped,
            Some(Outcome::AlreadyOpen),
            State::AlreadyOpen,
            State::AlreadyOpen,
        ),
        (Cancelled, None, State::Cancelled, State::Cancelled),
        (Failed, None, State::Failed, State::Failed),
    ] {
        let view = decide(&Facts {
            status,
            outcome,
            ..ready()
        });
        assert_eq!((view.state, view.shown_state), (conversation, shown));
        assert_eq!((view.mover, view.next_action), (None, None));
    }
}

#[test]
fn a_paused_turn_waits_for_a_user_and_not_for_a_runner() {
    assert_eq!(waits_for(&decide(&queued())), Some("a runner"));
    let view = decide(&Facts {
        stop: Some("It is paused: a drill.".to_owned()),
        ..queued()
    });
    assert_eq!(
        (view.shown_state, view.mover),
        (State::Paused, Some(Mover::User))
    );
    assert_eq!(waits_for(&view), Some("a user to resume it"));
}

#[test]
fn a_redo_is_advised_only_until_it_is_queued() {
    let mut facts = ready();
    facts.instructions.are_earlier = true;
    let view = decide(&facts);
    assert!(view.has_earlier_instructions && view.next_action == Some(Action::Redo));
    facts.instructions.is_sent_back = true;
    facts.turn = queued().turn;
    let view = decide(&facts);
    assert!(!view.has_earlier_instructions && !view.actions.redo.is_offered);
    assert_eq!(
        (view.next_action, waits_for(&view)),
        (None, Some("a runner"))
    );
}

#[test]
fn earlier_work_that_cannot_be_redone_is_listed_with_the_reason() {
    let mut facts = ready();
    facts.instructions.are_earlier = true;
    facts.instructions.has_new_condition = true;
    let view = decide(&facts);
    assert!(view.actions.redo.is_offered && !view.actions.redo.is_allowed());
    assert_ne!(view.next_action, Some(Action::Redo));
    facts.status = TaskStatus::Cancelled;
    assert!(!decide(&facts).actions.redo.is_offered);
    (facts.status, facts.outcome) = (TaskStatus::Failed, Some(Outcome::Declined));
    assert!(!decide(&facts).actions.redo.is_offered);
}

#[test]
fn each_state_of_a_pull_request_has_its_next_action_unless_an_order_takes_it() {
    for (state, action) in [
        (json!({"pull.is_draft": true}), Some(Action::Ready)),
        (json!({"pull.merge_state": "DIRTY"}), Some(Action::Update)),
        (json!({"pull.merge_state": "BEHIND"}), Some(Action::Update)),
        (json!({}), Some(Action::Merge)),
        (json!({"checks.running": ["CI"]}), None),
    ] {
        let mut merge = merge::tests::by_user(&state);
        assert_eq!(decide(&published(merge.clone())).next_action, action);
        merge.order = Some(Order::default());
        assert_eq!(decide(&published(merge.clone())).next_action, None);
        merge.change.is_each_commit_approved = false;
        assert_eq!(decide(&published(merge)).next_action, action);
    }
}

#[test]
fn the_size_is_against_the_base_and_a_rejected_change_has_none() {
    use ProposalState::{Pending, Published, Rejected};
    let files = |mut facts: Facts, change, of_pull: Option<u64>| {
        (facts.change, facts.pull_size) = (change, of_pull.map(size_of));
        decide(&facts).files
    };
    assert_eq!(files(queued(), change(Pending, Some(2)), None), Some(2));
    assert_eq!(files(queued(), change(Rejected, Some(2)), None), None);
    assert_eq!(files(ready(), change(Published, Some(2)), None), Some(2));
    assert_eq!(files(ready(), change(Published, None), Some(7)), Some(7));
    assert_eq!(files(ready(), change(Pending, None), Some(7)), Some(7));
    let closed = Facts {
        pull_state: Some(PullState::Closed),
        ..queued()
    };
    assert_eq!(files(closed, change(Published, Some(2)), Some(2)), None);
}

#[test]
fn a_waiting_diff_is_a_failure_if_it_fails_is_flaky_or_misses_a_required_goal() {
    let fails = |edit: fn(&mut Change)| {
        let mut facts = queued();
        facts.change = change(ProposalState::Pending, None);
        facts.change.iter_mut().for_each(edit);
        decide(&facts).failure.is_some()
    };
    assert!(!fails(|it| it.verdict = Verdict::NotRun));
    assert!(!fails(|it| it.required_goal = Some(GoalStatus::Met)));
    assert!(fails(|it| it.required_goal = Some(GoalStatus::Failed)));
    assert!(fails(|it| it.required_goal = Some(GoalStatus::NotRun)));
    assert!(fails(|it| it.verdict = Verdict::Failed) && fails(|it| it.is_flaky = true));
}

#[test]
fn the_guides_diagram_has_exactly_the_states() {
    let guide = include_str!("../../../../../docs/guides/merging.md");
    let (_, diagram) = guide.split_once("stateDiagram-v2").expect("a diagram");
    let lines = diagram.lines().take_while(|it| *it != "```");
    let names = lines.flat_map(|it| it.split(':').next().unwrap_or_default().split("-->"));
    // A group has a capital letter, and the start and the end are no words.
    let is_state =
        |it: &&str| !it.is_empty() && it.chars().all(|it| it == '_' || it.is_lowercase());
    let drawn = BTreeSet::from_iter(names.map(str::trim).filter(is_state));
    // Only a conversation has these. Its assignment is then declined, or has replied.
    let of_conversation = [State::Closed, State::Rejected, State::NoChange];
    let states = State::ALL.iter().filter(|it| !of_conversation.contains(it));
    assert_eq!(drawn, BTreeSet::from_iter(states.map(|it| it.as_str())));
}

#[test]
fn a_branch_waits_for_its_user_and_devart_never_merges_it() {
    let on_branch = |mut changes: serde_json::Value, problem: Option<&str>| {
        changes["branch"] =
            json!({"name": "devart/task-1", "is_in_folder": true, "problem": problem});
        let mut facts = published(merge::tests::by_user(&changes));
        let progress = json!({"stage": "started", "pull_request": "open", "has_open_turn": false});
        facts.progress = serde_json::from_value(progress).expect("facts");
        decide(&facts)
    };
    let view = on_branch(json!({"is_own": false}), None);
    assert_eq!(
        (view.shown_state, view.mover),
        (State::OnBranch, Some(Mover::User))
    );
    let refusal = view.actions.merge.refusal.expect("a refusal");
    assert!(refusal.ends_with("git merge devart/task-1") && !view.actions.merge.is_offered);
    let conflict = on_branch(json!({"pull.merge_state": "DIRTY"}), None);
    assert_eq!(conflict.next_action, Some(Action::Update));
    let moved = on_branch(json!({}), Some("The folder was moved."));
    assert_eq!(moved.shown_state, State::NeedsAttention);
}

#[test]
fn a_states_word_is_its_name_in_json() {
    for state in State::ALL {
        assert_eq!(json!(state), state.as_str());
    }
}
