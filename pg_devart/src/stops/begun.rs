//! Records the work that this transaction starts and checks it again at commit, so that a stop that
//! commits first takes effect.

use std::cell::RefCell;
use std::rc::Rc;

use super::Work;
use super::in_force::{self, InForce};
use crate::pg::snapshot;
use crate::pg::transaction::{self, Ends, Subtransaction, Watch};

struct Begun {
    within: Subtransaction,
    work: Work,
    /// The stops that the work was checked against, if it was checked.
    asked: Option<Rc<InForce>>,
}

thread_local! {
    static BEGUN: RefCell<Vec<Begun>> = RefCell::default();
}

static ENDS: Watch = Watch::new(Ends {
    before_commit: check,
    before_prepare: refuse_to_prepare,
    committed: forget,
    given_up: forget,
    subtransaction_rolled_back: roll_back,
});

pub fn remember(work: Work, asked: Option<&Rc<InForce>>) {
    ENDS.begin();
    let begun = Begun {
        within: transaction::current_subtransaction(),
        work,
        asked: asked.cloned(),
    };
    BEGUN.with_borrow_mut(|all| {
        if !all.last().is_some_and(|last| last.is_as(&begun)) {
            all.push(begun);
        }
    });
}

/// Returns the work that this transaction has started so far.
pub fn so_far() -> Vec<Work> {
    BEGUN.with_borrow(|all| all.iter().map(|it| it.work).collect())
}

impl Begun {
    /// Whether this duplicates `other`. One call often checks the same work several times.
    fn is_as(&self, other: &Begun) -> bool {
        self.within == other.within && self.work == other.work && self.saw(other.asked.as_ref())
    }

    fn saw(&self, in_force: Option<&Rc<InForce>>) -> bool {
        match (&self.asked, in_force) {
            (Some(asked), Some(in_force)) => Rc::ptr_eq(asked, in_force),
            _ => false,
        }
    }
}

/// Aborts the commit if any of the work has been stopped since it was checked. A new stop waits for
/// transactions that have passed this point, which is brief because they are already committing.
fn check() {
    let begun = BEGUN.take();
    if begun.is_empty() {
        return;
    }
    let now = in_force::at_commit();
    // The common case: the stops are unchanged, so no new snapshot or check is needed.
    if begun.iter().all(|it| it.saw(Some(&now))) {
        return;
    }
    let is_stopped = |it: &Begun| !it.saw(Some(&now)) && now.refuses(&it.work).is_some();
    if snapshot::with_latest(|| begun.iter().any(is_stopped)) {
        snapshot::refuse("could not serialize access due to a concurrent stop or pause");
    }
}

/// Rejects PREPARE TRANSACTION, because another session could commit it after a stop without
/// checking its work.
fn refuse_to_prepare() {
    if !BEGUN.with_borrow(Vec::is_empty) {
        transaction::refuse_prepare(
            "a transaction that claims tasks or reserves money cannot be prepared",
        );
    }
}

fn forget() {
    BEGUN.take();
}

fn roll_back(subtransaction: Subtransaction) {
    BEGUN.with_borrow_mut(|all| all.retain(|it| it.within < subtransaction));
}
