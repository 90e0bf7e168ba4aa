//! Batches the side effects of a statement that claims or completes many simple tasks.
//!
//! They run once, after the statement. Opening the history and three indexes for each row would
//! cost more than the update itself. All other tasks are handled row by row in `history.rs`.

use std::cell::RefCell;

use devart_core::status::TaskStatus;
use pgrx::datum::Uuid;

use super::events::{self, Event};
use super::{dependents, finished, reports, sandboxes, trust};
use crate::pg::cached;
use crate::pg::index::Index;
use crate::pg::labels::Label;
use crate::pg::new_row::NewRow;
use crate::pg::snapshot;
use crate::pg::spi::{Session, statement};
use crate::pg::transaction::{self, Subtransaction};

const TASKS: Index = Index {
    schema: c"devart",
    table: c"tasks",
    name: c"tasks_pkey",
};

statement!(
    HAS_OTHER_TRIGGERS,
    "select exists (
         select from pg_trigger t join pg_proc f on f.oid = t.tgfoid
         where t.tgrelid = 'devart.tasks'::regclass and not t.tgisinternal
           and f.pronamespace <> 'devart_private'::regnamespace)",
    []
);

struct Batch {
    /// Only changes in this subtransaction are batched. Another one could roll back without the
    /// batch.
    within: Subtransaction,
    events: Vec<Event>,
}

thread_local! {
    static OPEN: RefCell<Option<Batch>> = const { RefCell::new(None) };
}

/// Restores the enclosing batch on drop, including during an error.
struct Outer(Option<Batch>);

impl Drop for Outer {
    fn drop(&mut self) {
        OPEN.set(self.0.take());
    }
}

/// Runs a statement that claims or completes `tasks` tasks, and then its batched side effects. The
/// current user must own the tables.
pub fn gather<R>(session: &Session, tasks: usize, statement: impl FnOnce() -> R) -> R {
    // With a fixed snapshot, each task must also be checked for dependents that the snapshot cannot
    // see.
    if tasks < 2 || snapshot::is_for_the_whole_transaction() || has_other_triggers(session) {
        return statement();
    }
    let outer = Outer(OPEN.replace(Some(Batch {
        within: transaction::current_subtransaction(),
        events: Vec::with_capacity(tasks),
    })));
    let result = statement();
    let batch = OPEN.take();
    drop(outer);
    if let Some(batch) = batch.filter(|batch| !batch.events.is_empty()) {
        follow_up(session, &batch.events);
    }
    result
}

/// Whether users have added triggers to the table. Those may expect each row's side effects to be
/// visible.
fn has_other_triggers(session: &Session) -> bool {
    *cached::get(session, &TASKS, "other triggers", |session| {
        HAS_OTHER_TRIGGERS.with(|statement| {
            let rows = statement.rows(session, &[]);
            rows.first().is_some_and(|row| row.required(1))
        })
    })
}

/// Whether an open batch can handle all side effects of this change.
pub fn takes(task: &NewRow, from: TaskStatus, to: TaskStatus) -> bool {
    let is_own = |batch: &Batch| batch.within == transaction::current_subtransaction();
    OPEN.with_borrow(|open| open.as_ref().is_some_and(is_own)) && is_plain(task, from, to)
}

/// Adds a change to the open batch. [`takes`] must have returned true for it.
pub fn add(event: Event) {
    OPEN.with_borrow_mut(|open| open.as_mut().expect("a batch is open").events.push(event));
}

/// Whether the change has no side effects beyond those in [`follow_up`].
fn is_plain(task: &NewRow, from: TaskStatus, to: TaskStatus) -> bool {
    let lacks = |column| task.get::<Uuid>(column).is_none();
    let is_in_no_run = || lacks(c"workflow_run_id") && lacks(c"template_id");
    match (from, to) {
        (TaskStatus::Todo, TaskStatus::InProgress) => is_in_no_run(),
        (TaskStatus::InProgress, TaskStatus::Done) => {
            is_in_no_run()
                && lacks(c"parent_task_id")
                && lacks(c"service_id")
                && !trust::is_external(task)
        }
        _ => false,
    }
}

fn follow_up(session: &Session, events: &[Event]) {
    events::append(events);
    let is_done = |event: &&Event| Label(event.to).parse::<TaskStatus>() == TaskStatus::Done;
    let id_of = |event: &Event| event.task_id;
    let done: Vec<Uuid> = events.iter().filter(is_done).map(id_of).collect();
    sandboxes::end_of_each(session, &done);
    finished::announce(session, &done);
    dependents::unblock_of_each(session, &done);
    reports::tell_of_each(session, &events.iter().map(id_of).collect::<Vec<_>>());
}
