//! The queue ranges that this session skips because their tasks are stopped or their services are
//! deferred. See [`devart_core::passed_over`].

use std::cell::RefCell;
use std::rc::Rc;

use devart_core::cursor::{Position, Queue, START};
use devart_core::passed_over::PassedOver;

use crate::money::deferrals::Deferrals;
use crate::pg::clock;
use crate::stops::InForce;

thread_local! {
    /// The skipped ranges, with the stops for which they are valid.
    static PASSED: RefCell<(Rc<InForce>, PassedOver)> = RefCell::default();
    /// The skipped ranges, with the deferrals for which they are valid and the time of the last
    /// check.
    static DEFERRED: RefCell<(Option<Rc<Deferrals>>, i64, PassedOver)> = RefCell::default();
}

/// Returns the position at which to start scanning a queue under these stops.
pub fn position(stops: &Rc<InForce>, queue: Queue) -> Position {
    PASSED.with_borrow_mut(|(known, passed)| {
        if !Rc::ptr_eq(known, stops) {
            *known = Rc::clone(stops);
            *passed = PassedOver::default();
        }
        passed.position(queue, clock::now_us())
    })
}

/// Records that all tasks up to `last` are stopped. `next` is the following position, and the scan
/// began at `began_us`.
pub fn walked(queue: Queue, last: Position, next: Option<Position>, began_us: i64) {
    PASSED.with_borrow_mut(|(_, passed)| {
        passed.walked(queue, behind(last, next), began_us, clock::now_us());
    });
}

/// Returns the position at which to start scanning a queue while these services are deferred.
pub fn position_behind_deferred(deferrals: &Rc<Deferrals>, queue: Queue) -> Position {
    if deferrals.is_empty() {
        return START;
    }
    let now = clock::now_us();
    DEFERRED.with_borrow_mut(|(known, looked_at, passed)| {
        let is_known = known
            .as_ref()
            .is_some_and(|known| Rc::ptr_eq(known, deferrals));
        if !is_known || deferrals.any_ended(*looked_at, now) {
            *known = Some(Rc::clone(deferrals));
            *passed = PassedOver::default();
        }
        *looked_at = now;
        passed.position(queue, now)
    })
}

/// Tracks a scan over the tasks of deferred services at the head of a queue.
pub struct DeferredWalk {
    queue: Queue,
    began_us: i64,
    last: Option<Position>,
    is_over: bool,
}

impl DeferredWalk {
    pub fn begin(queue: Queue) -> Self {
        DeferredWalk {
            queue,
            began_us: clock::now_us(),
            last: None,
            is_over: false,
        }
    }

    /// Visits the next task. The walk ends at the first task whose service is not deferred.
    pub fn meet(&mut self, position: Position, is_deferred: bool) {
        match is_deferred {
            _ if self.is_over => (),
            true => self.last = Some(position),
            false => self.end(Some(position)),
        }
    }

    /// Ends the walk and records the skipped range. `next` is the following position.
    pub fn end(&mut self, next: Option<Position>) {
        if std::mem::replace(&mut self.is_over, true) {
            return;
        }
        if let Some(last) = self.last {
            let position = behind(last, next);
            DEFERRED.with_borrow_mut(|(_, _, passed)| {
                let now = clock::now_us();
                passed.walked_over_deferred(self.queue, position, self.began_us, now);
            });
        }
    }
}

/// Returns the position to resume from. Tasks can share a position, so it stays at `last` if the
/// next task has it too.
fn behind(last: Position, next: Option<Position>) -> Position {
    if next == Some(last) { last } else { last + 1 }
}
