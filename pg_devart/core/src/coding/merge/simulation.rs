//! Drives the decider through random revisions, approvals, pushes and moves of one base.
//!
//! The model knows what each check really covered. The decider gets only the facts that the database
//! would load.

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::json;

use super::*;
use crate::coding::state::ProposalState;
use crate::coding::verification::GoalStatus;
use crate::coding::view::{self, Action, Mover, View};
use crate::status::TaskStatus;

/// The commit, the instructions and the base that a check has covered.
#[derive(Clone)]
struct Covered {
    head: u32,
    revision: u32,
    base: u32,
    check: Check,
}

#[derive(Clone)]
struct Proposal {
    covered: Covered,
    is_same_tree: bool,
}

#[derive(Clone)]
struct Row {
    head: u32,
    published: Covered,
    redone: Option<Covered>,
    /// The second member is the number of devart's merges before it began.
    trial: Option<(Covered, u32)>,
    is_in_trial: bool,
    waiting_diff: Option<Proposal>,
    /// Whether a merge is open, and whether it is the order's.
    request: Option<bool>,
    is_merged: bool,
}

struct World {
    dice: StdRng,
    /// The facts of a pull request that is ready.
    ready: Facts,
    revision: u32,
    base: u32,
    commits: u32,
    merges: u32,
    holder: Option<usize>,
    order: Order,
    rows: Vec<Row>,
}

impl World {
    fn new(seed: u64) -> Self {
        let mut world = Self {
            dice: StdRng::seed_from_u64(seed),
            ready: tests::by_user(&json!({})),
            revision: 0,
            base: 0,
            commits: 0,
            merges: 0,
            holder: None,
            order: Order::default(),
            rows: Vec::new(),
        };
        for _ in 0..4 {
            let head = world.commit();
            let published = world.check(head, 0, 0);
            world.rows.push(Row {
                head,
                published,
                redone: None,
                trial: None,
                is_in_trial: false,
                waiting_diff: None,
                request: None,
                is_merged: false,
            });
        }
        world
    }

    fn commit(&mut self) -> u32 {
        self.commits += 1;
        self.commits
    }

    fn check(&mut self, head: u32, revision: u32, base: u32) -> Covered {
        let verdict = match self.dice.random_range(0..10) {
            0 => Verdict::Failed,
            1 => Verdict::TestsChanged,
            _ => Verdict::Verified,
        };
        let goal = match self.dice.random_ratio(1, 10) {
            true => GoalStatus::Failed,
            false => GoalStatus::Met,
        };
        Covered {
            head,
            revision,
            base,
            check: Check::of(verdict, Some(goal)),
        }
    }

    fn facts(&self, at: usize, is_by_order: bool) -> Facts {
        let row = &self.rows[at];
        let mut facts = self.ready.clone();
        facts.state.pull.as_mut().expect("a reading").base_head = Some(self.base.to_string());
        facts.state.is_own = row.head == row.published.head;
        facts.state.has_open_turn = row.waiting_diff.is_some();
        facts.state.is_merging = row.request.is_some();
        facts.change = Change {
            has_earlier_instructions: row.last().revision != self.revision,
            has_goal: true,
            published: row.published.check.clone(),
            redone: row.redone.as_ref().map(|it| it.check.clone()),
            base_commit: Some(row.published.base.to_string()),
            ..facts.change
        };
        facts.trial = row.trial.as_ref().map(|(it, merges)| Trial {
            is_running: row.is_in_trial,
            base_commit: Some(it.base.to_string()),
            check: (!row.is_in_trial).then(|| it.check.clone()),
            is_undisturbed: self.holder == Some(at) && *merges == self.merges,
        });
        facts.is_base_taken = self.holder.is_some_and(|it| it != at);
        facts.order = is_by_order.then(|| self.order.clone());
        facts
    }

    fn view(&self, at: usize) -> View {
        let row = &self.rows[at];
        let mut facts = view::tests::published(self.facts(at, true));
        facts.instructions.are_earlier = row.last().revision != self.revision;
        if let Some(diff) = &row.waiting_diff {
            let pending = Some(ProposalState::Pending);
            facts.turn = Some(view::tests::turn(TaskStatus::AwaitingApproval, pending));
            facts.approval = Some(view::Approval {
                is_for_budget: false,
                since: facts.created_at,
            });
            facts.instructions.are_earlier = diff.covered.revision != self.revision;
        }
        view::decide(&facts)
    }

    fn step(&mut self) {
        let at = self.dice.random_range(0..self.rows.len());
        if self.rows[at].is_merged {
            return;
        }
        let actions = self.view(at).actions;
        match self.dice.random_range(0..40) {
            0 => self.revision += 1,
            1..4 => self.base = self.commit(),
            4 if self.dice.random_ratio(1, 4) => self.rows[at].head = self.commit(),
            5..10 if actions.get(Action::Redo).is_allowed() => self.redo(at),
            10..12 if actions.get(Action::Update).is_allowed() => self.update(at),
            12..17 => self.rows[at].approve(),
            17 => self.rows[at].waiting_diff = None,
            18..24 => self.rows[at].is_in_trial = false,
            24..27 if actions.get(Action::Merge).is_allowed() => {
                self.rows[at].request.get_or_insert(false);
            }
            // The hold of a slow merge expires.
            27 => self.holder = None,
            28..31 => self.order.confirmed += std::mem::take(&mut self.order.unconfirmed).len(),
            _ => self.read(at),
        }
    }

    fn redo(&mut self, at: usize) {
        let is_same_tree = self.dice.random_bool(0.5);
        let head = match is_same_tree {
            true => self.rows[at].head,
            false => self.commit(),
        };
        let covered = self.check(head, self.revision, self.rows[at].published.base);
        self.rows[at].waiting_diff = Some(Proposal {
            covered,
            is_same_tree,
        });
    }

    fn update(&mut self, at: usize) {
        let (head, revision) = (self.commit(), self.rows[at].last().revision);
        self.rows[at].waiting_diff = Some(Proposal {
            covered: self.check(head, revision, self.base),
            is_same_tree: false,
        });
    }

    /// What the database does after a reading of the pull request.
    fn read(&mut self, at: usize) {
        let is_by_order = self.rows[at].request.unwrap_or(true);
        match decide(&self.facts(at, is_by_order)) {
            Step::Merge(_) => self.merge(at, is_by_order),
            Step::StartTrial => {
                let (head, revision) = (self.rows[at].head, self.rows[at].last().revision);
                self.rows[at].trial = Some((self.check(head, revision, self.base), self.merges));
                self.rows[at].is_in_trial = true;
                (self.rows[at].request, self.holder) = (Some(is_by_order), Some(at));
            }
            Step::Hold(_) => {}
            step => {
                let row = &mut self.rows[at];
                row.trial.take_if(|_| row.is_in_trial);
                (row.request, row.is_in_trial) = (None, false);
                self.holder.take_if(|it| *it == at);
                if step == Step::Update {
                    self.update(at);
                }
            }
        }
    }

    fn merge(&mut self, at: usize, is_by_order: bool) {
        let row = &self.rows[at];
        let last = row.last();
        assert_eq!((last.head, last.revision), (row.head, self.revision));
        assert!(last.check.meets_goal() && row.waiting_diff.is_none());
        assert!(self.holder.is_none_or(|it| it == at));
        if last.base != self.base {
            let (trial, merges) = row.trial.as_ref().expect("a trial");
            assert_eq!((trial.head, trial.revision), (row.head, self.revision));
            assert!(!row.is_in_trial && *merges == self.merges && trial.check.meets_goal());
            assert!(
                trial.check.verdict != Verdict::Failed || last.check.verdict == Verdict::Failed
            );
        }
        if is_by_order {
            assert_ne!(last.check.verdict, Verdict::Failed);
            assert!(self.order.unconfirmed.len() <= self.order.confirmed);
            self.order.unconfirmed.push(at.to_string());
        }
        (self.rows[at].is_merged, self.holder) = (true, None);
        (self.base, self.merges) = (self.commit(), self.merges + 1);
    }

    fn assert_each_wait_has_a_mover(&self) {
        for (at, _) in self.rows.iter().enumerate().filter(|it| !it.1.is_merged) {
            let view = self.view(at);
            let waiting = view.waiting.as_ref().expect("a wait");
            assert!(waiting.waits_for.as_ref().is_some_and(|it| !it.is_empty()));
            match view.mover.expect("a mover") {
                Mover::Agent => assert!(self.rows[at].is_in_trial),
                Mover::User if view.shown_state == State::Ready => assert!(
                    view.next_action.is_some() || waiting.waits_for.as_deref() == Some("you")
                ),
                Mover::User => {}
                // The open merge or the standing order goes on at a later reading.
                _ => assert!(
                    self.rows[at].request.is_some()
                        || !matches!(decide(&self.facts(at, true)), Step::Never(_))
                ),
            }
        }
    }
}

impl Row {
    fn last(&self) -> &Covered {
        self.redone.as_ref().unwrap_or(&self.published)
    }

    /// A diff is withdrawn if a user has pushed meanwhile.
    fn approve(&mut self) {
        let diff = self.waiting_diff.take();
        let Some(diff) = diff.filter(|_| self.head == self.published.head) else {
            return;
        };
        (self.trial, self.is_in_trial) = (None, false);
        match diff.is_same_tree {
            true => self.redone = Some(diff.covered),
            false => {
                (self.head, self.published, self.redone) = (diff.covered.head, diff.covered, None)
            }
        }
    }
}

#[test]
fn no_head_merges_unchecked_and_nothing_waits_without_a_mover() {
    let mut merges = 0;
    for seed in 0..200 {
        println!("seed {seed}");
        let mut world = World::new(seed);
        for _ in 0..150 {
            world.step();
            world.assert_each_wait_has_a_mover();
        }
        merges += world.merges;
    }
    // A decider that refuses everything would pass the assertions above.
    assert!(merges > 200, "{merges}");
}
