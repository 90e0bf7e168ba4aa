//! What a task waits for that its agent left (sql/idempotent/steps/waits.sql), asked of the index: most
//! tasks wait for nothing, and have no parent that does.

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
    CHILD_ENDED,
    "select devart_private.child_ended($1, $2)",
    [UUIDOID, UUIDOID]
);

/// Whether the task waits for something that its agent said.
pub fn any(session: &Session, task_id: Uuid) -> bool {
    // The tables of an older devart, which is just being migrated, know nothing of this.
    WAITS.exists() && WAITS.any(session, &[Key::equals(task_id)])
}

/// The task goes on, or has ended.
pub fn end(session: &Session, task_id: Uuid) {
    if any(session, task_id) {
        END.with(|statement| statement.rows(session, &[task_id.into()]).len());
    }
}

/// A child of `parent` has ended, for which that may have waited.
pub fn child_ended(session: &Session, parent: Uuid, child: Uuid) {
    if any(session, parent) {
        CHILD_ENDED.with(|statement| {
            statement
                .rows(session, &[parent.into(), child.into()])
                .len()
        });
    }
}
