use serde_json::{Value, json};

use super::*;
use crate::coding::verification::GoalStatus;

const SQUASH: Step = Step::Merge(Method::Squash);

pub fn by_user(state: &Value) -> Facts {
    Facts {
        state: serde_json::from_value(pull_state::tests::facts(state)).expect("facts"),
        change: Change {
            is_mergeable: true,
            has_ended: false,
            has_earlier_instructions: false,
            has_goal: false,
            is_empty: false,
            published: Check::of(Verdict::Verified, None),
            redone: None,
            base_commit: Some("tested".to_owned()),
            is_each_commit_approved: true,
            changes_workflows: false,
        },
        trial: None,
        is_base_taken: false,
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
        json!({"pull.base_head": null}),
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
        both(|it| it.has_goal = true),
        both(|it| it.is_empty = true),
    ] {
        assert!(matches!(steps, [Step::Never(_), Step::Never(_)]));
    }
}

#[test]
fn an_order_needs_a_verified_and_approved_change_without_workflows() {
    for steps in [
        both(|it| it.published.verdict = Verdict::Unproven),
        both(|it| it.published.verdict = Verdict::NoNewFailures),
        both(|it| it.published.verdict = Verdict::Failed),
        both(|it| it.published.verdict = Verdict::NotRun),
        both(|it| {
            (it.published.verdict, it.is_each_commit_approved) = (Verdict::TestsChanged, false)
        }),
        both(|it| it.is_each_commit_approved = false),
        both(|it| it.changes_workflows = true),
    ] {
        assert!(matches!(steps, [Step::Merge(_), Step::Never(_)]));
    }
}

#[test]
fn an_order_merges_changed_tests_that_were_approved() {
    assert_eq!(
        both(|it| it.published.verdict = Verdict::TestsChanged),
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

#[test]
fn a_redo_with_the_same_tree_replaces_the_verdict_and_the_goal() {
    let failed = both(|it| it.redone = Some(Check::of(Verdict::Failed, None)));
    let changed = both(|it| it.redone = Some(Check::of(Verdict::TestsChanged, None)));
    for steps in [failed, changed] {
        assert!(matches!(steps, [Step::Merge(_), Step::Never(_)]));
    }
    let met = both(|it| {
        it.has_goal = true;
        it.redone = Some(Check::of(Verdict::Verified, Some(GoalStatus::Met)));
    });
    assert_eq!(met, [SQUASH; 2]);
}

#[test]
fn a_moved_base_needs_a_trial_and_a_worse_result_needs_an_update() {
    let after = |verdict: Option<Verdict>, base: &str, is_undisturbed| {
        let mut facts = by_order(&json!({"pull.base_head": "newer"}), |_| ());
        facts.trial = Some(Trial {
            is_running: false,
            base_commit: Some(base.to_owned()),
            check: verdict.map(|it| Check::of(it, None)),
            is_undisturbed,
        });
        (decide(&facts), status(&facts).state)
    };
    let passed = Some(Verdict::Verified);
    assert_eq!(after(passed, "newer", false).0, SQUASH);
    assert_eq!(after(passed, "older", true).0, SQUASH);
    assert_eq!(after(passed, "older", false).0, Step::StartTrial);
    for verdict in [Some(Verdict::Failed), Some(Verdict::Unproven), None] {
        assert_eq!(after(verdict, "older", true), (Step::Update, State::Behind));
    }
    let mut moved = by_user(&json!({"pull.base_head": "newer"}));
    assert_eq!(decide(&moved), Step::StartTrial);
    moved.change.published.verdict = Verdict::NotRun;
    assert_eq!(decide(&moved), SQUASH);
    let queued = json!({"pull.base_head": "newer", "pull.needs_queue": true});
    assert_eq!(decide(&by_user(&queued)), SQUASH);
}

#[test]
fn an_order_doubles_its_merges_and_a_base_takes_one_at_a_time() {
    let mut facts = by_order(&json!({}), |_| ());
    let mut waves = Vec::new();
    for _ in 0..4 {
        while decide(&facts) == SQUASH {
            let order = facts.order.as_mut().expect("an order");
            order.unconfirmed.push("acme/app#1".to_owned());
        }
        let order = facts.order.as_mut().expect("an order");
        waves.push(order.unconfirmed.len());
        order.confirmed += std::mem::take(&mut order.unconfirmed).len();
    }
    assert_eq!(waves, [1, 2, 4, 8]);
    facts.is_base_taken = true;
    assert_eq!(decide(&facts), Step::Hold(BASE_IS_TAKEN.to_owned()));
}
