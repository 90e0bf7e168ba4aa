//! Cancels and restores the descendants of a task (sql/idempotent/tasks/cancelled_descendants.sql).
//! Most tasks have none, so the index is probed before running any statement.

use pgrx::datum::{TimestampWithTimeZone, Uuid};

use crate::pg::index::{Index, Key};
use crate::pg::spi::{Session, statement};

const CHILDREN: Index = Index {
    schema: c"devart",
    table: c"tasks",
    name: c"tasks_parent_idx",
};

statement!(
    CANCEL,
    "select devart_private.cancel_descendants($1)",
    [UUIDOID]
);
statement!(
    RESTORE,
    "select devart_private.restore_descendants($1, $2)",
    [UUIDOID, TIMESTAMPTZOID]
);

/// Cancels the unfinished descendants of a cancelled task.
pub fn cancel(session: &Session, task_id: Uuid) {
    if CHILDREN.any(session, &[Key::equals(task_id)]) {
        CANCEL.with(|statement| statement.rows(session, &[task_id.into()]).len());
    }
}

/// Requeues the descendants that were cancelled with a task that runs again.
pub fn restore(session: &Session, task_id: Uuid, cancelled_at: TimestampWithTimeZone) {
    if CHILDREN.any(session, &[Key::equals(task_id)]) {
        let arguments = [task_id.into(), cancelled_at.into()];
        RESTORE.with(|statement| statement.rows(session, &arguments).len());
    }
}
