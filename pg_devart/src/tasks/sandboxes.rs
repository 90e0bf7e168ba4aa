//! Ends a task's sandboxes when its lease ends (sql/idempotent/sandboxes/sandboxes.sql). Most tasks
//! have none, so the index is probed first.

use pgrx::datum::Uuid;

use crate::pg::index::{Index, Key};
use crate::pg::spi::{Session, statement};

/// The sandboxes that have not ended, by task.
const LIVE: Index = Index {
    schema: c"devart",
    table: c"agent_sandboxes",
    name: c"agent_sandboxes_task_idx",
};

statement!(
    END,
    "select devart_private.end_sandboxes_of_task($1)",
    [UUIDOID]
);

/// Ends the sandboxes of a task whose lease has ended.
pub fn end(session: &Session, task_id: Uuid) {
    if LIVE.any(session, &[Key::equals(task_id)]) {
        END.with(|statement| statement.rows(session, &[task_id.into()]).len());
    }
}

/// Like `end`, for many tasks.
pub fn end_of_each(session: &Session, task_ids: &[Uuid]) {
    for task_id in LIVE.having(session, c"task_id", task_ids) {
        end(session, task_id);
    }
}
