//! Finished tasks, for webhooks and traces (sql/idempotent/outbox/finished_tasks.sql).

use pgrx::datum::Uuid;

use crate::pg::spi::{Session, statement};
use crate::settings;

statement!(
    FINISHED,
    "select devart_private.tasks_finished($1)",
    [UUIDARRAYOID]
);

/// Queues webhooks and traces for finished tasks. Runs no statement unless there is a webhook
/// endpoint or a trace exporter.
pub fn announce(session: &Session, task_ids: &[Uuid]) {
    if !task_ids.is_empty() && settings::current(session).announces_finished_tasks {
        FINISHED.with(|statement| statement.rows(session, &[task_ids.to_vec().into()]).len());
    }
}
