//! Updates a task's dependents. Most tasks have none, so the index is probed before running any
//! statement.

use std::thread::LocalKey;

use pgrx::datum::Uuid;

use crate::pg::index::{Index, Key, Purpose};
use crate::pg::snapshot;
use crate::pg::spi::{Session, Statement, statement};

const DEPENDENTS: Index = Index {
    schema: c"devart",
    table: c"task_dependencies",
    name: c"task_dependencies_depends_on_idx",
};

statement!(
    UNBLOCK,
    "select devart_private.unblock_dependents($1)",
    [UUIDOID]
);
statement!(
    BLOCK,
    "select devart_private.block_dependents($1)",
    [UUIDOID]
);
statement!(
    CANCEL,
    "select devart_private.cancel_dependents($1)",
    [UUIDOID]
);

/// Unblocks the dependents of a task that is done or skipped.
pub fn unblock(session: &Session, task_id: Uuid) {
    if_any(session, task_id, &UNBLOCK);
}

/// Like `unblock`, for many tasks. Requires READ COMMITTED.
pub fn unblock_of_each(session: &Session, task_ids: &[Uuid]) {
    for task_id in DEPENDENTS.having(session, c"depends_on", task_ids) {
        unblock(session, task_id);
    }
}

/// Blocks the dependents of a reopened task again.
pub fn block(session: &Session, task_id: Uuid) {
    if_any(session, task_id, &BLOCK);
}

/// Cancels the dependents of a cancelled task.
pub fn cancel(session: &Session, task_id: Uuid) {
    if_any(session, task_id, &CANCEL);
}

fn if_any(session: &Session, task_id: Uuid, action: &'static LocalKey<Statement>) {
    // A dependent added after this transaction's snapshot would be missed, and would wait forever.
    if DEPENDENTS.differs_by_now(session, || [Key::equals(task_id)]) {
        snapshot::refuse("could not serialize access due to a new dependency");
    }
    if DEPENDENTS.any(session, &[Key::equals(task_id)]) {
        action.with(|statement| statement.rows(session, &[task_id.into()]));
    }
}

/// Whether anything depends on any of these tasks.
pub fn of_any(session: &Session, task_ids: &[Uuid]) -> bool {
    !DEPENDENTS
        .having(session, c"depends_on", task_ids)
        .is_empty()
}

/// Whether the task has an older dependent, that is, one with a lower id.
pub fn is_any_older(session: &Session, task_id: Uuid) -> bool {
    DEPENDENTS.scan(session, Purpose::Read, 1, |scan| {
        scan.seek(&[Key::equals(task_id)]);
        while let Some(found) = scan.next() {
            if found.required::<Uuid>(c"task_id") < task_id {
                return true;
            }
        }
        false
    })
}
