//! Sandboxes that run for a task end with its lease (sql/idempotent/sandboxes/sandboxes.sql). Asked of the
//! index: most tasks have none.

use pgrx::datum::Uuid;

use crate::pg::index::{Index, Key};
use crate::pg::spi::{Session, statement};

/// Those that have not ended.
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

/// The task has left its worker.
pub fn end(session: &Session, task_id: Uuid) {
    // The tables of an older devart, which is just being migrated, know nothing of this.
    if LIVE.exists() && LIVE.any(session, &[Key::equals(task_id)]) {
        END.with(|statement| statement.rows(session, &[task_id.into()]).len());
    }
}

/// Each of these tasks has left its worker.
pub fn end_of_each(session: &Session, task_ids: &[Uuid]) {
    if LIVE.exists() {
        for task_id in LIVE.having(session, c"task_id", task_ids) {
            end(session, task_id);
        }
    }
}
