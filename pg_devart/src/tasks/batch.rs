//! Claims and completions of many plain tasks in one statement. What follows from them is done once
//! for all, after the statement: row by row, opening the history and three indexes costs more than
//! the change itself. Any other task takes the usual way (`history.rs`).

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
    /// A change in another subtransaction could be rolled back without the batch.
    within: Subtransaction,
    events: Vec<Event>,
}

thread_local! {
    static OPEN: RefCell<Option<Batch>> = const { RefCell::new(None) };
}

/// Puts the batch back that was open before, also after an error.
struct Outer(Option<Batch>);

impl Drop for Outer {
    fn drop(&mut self) {
        OPEN.set(self.0.take());
    }
}

/// Runs a statement that claims or completes so many tasks. The current user must own them.
pub fn gather<R>(session: &Session, tasks: usize, statement: impl FnOnce() -> R) -> R {
    // A transaction that sees the past also has to look for dependents that it does not see.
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

/// Triggers that users add may read what follows from a change.
fn has_other_triggers(session: &Session) -> bool {
    *cached::get(session, &TASKS, "other triggers", |session| {
        HAS_OTHER_TRIGGERS.with(|statement| {
            let rows = statement.rows(session, &[]);
            rows.first().is_some_and(|row| row.required(1))
        })
    })
}

/// Whether all that follows from this change of a task can be left to an open batch.
pub fn takes(task: &NewRow, from: TaskStatus, to: TaskStatus) -> bool {
    let is_own = |batch: &Batch| batch.within == transaction::current_subtransaction();
    OPEN.with_borrow(|open| open.as_ref().is_some_and(is_own)) && is_plain(task, from, to)
}

/// Leaves a change to the batch that [`takes`] it.
pub fn add(event: Event) {
    OPEN.with_borrow_mut(|open| open.as_mut().expect("a batch is open").events.push(event));
}

/// Whether nothing follows but what [`follow_up`] does.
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
