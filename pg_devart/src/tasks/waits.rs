//! The waits that agents register when they suspend a task (sql/idempotent/steps/waits.sql). Most
//! tasks and parents have none, so the index is probed first.

use pgrx::datum::Uuid;

use crate::pg::index::{Index, Key};
use crate::pg::spi::{Session, statement};

const WAITS: Index = Index {
    schema: c"devart",
    table: c"task_waits",
    name: c"task_waits_pkey",
};

statement!(END, "select devart_private.end_agents_wait($1)", [UUIDOID]);
statement!(
    HAS_MOVED,
    "select w.approval_id is not null from devart.task_waits w
     where w.task_id operator(pg_catalog.=) $1",
    [UUIDOID]
);
statement!(
    CHILD_ENDED,
    "select devart_private.child_ended($1, $2)",
    [UUIDOID, UUIDOID]
);

/// Whether the task has a registered wait.
pub fn any(session: &Session, task_id: Uuid) -> bool {
    WAITS.any(session, &[Key::equals(task_id)])
}

/// Whether a waiting task's wait already fits its new status. Only the wait for a proposal changes
/// its kind (sql/idempotent/coding/proposal_decisions.sql).
pub fn has_moved(session: &Session, task_id: Uuid, is_for_approval: bool) -> bool {
    any(session, task_id)
        && HAS_MOVED.with(|statement| {
            let rows = statement.rows(session, &[task_id.into()]);
            rows.first().map(|row| row.required(1)) == Some(is_for_approval)
        })
}

/// Ends the wait of a task that resumes or finishes.
pub fn end(session: &Session, task_id: Uuid) {
    if any(session, task_id) {
        END.with(|statement| statement.rows(session, &[task_id.into()]).len());
    }
}

/// Notifies a waiting parent that one of its children has finished.
pub fn child_ended(session: &Session, parent: Uuid, child: Uuid) {
    if any(session, parent) {
        CHILD_ENDED.with(|statement| {
            statement
                .rows(session, &[parent.into(), child.into()])
                .len()
        });
    }
}
