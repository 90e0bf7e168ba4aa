//! Explains why a statement that requires the current lease matched no row.
//!
//! The statements check the lease themselves: lease.sql, complete.sql, failing.sql and release.sql.
//! money/payer.rs has its own check for charges.

use pgrx::datum::Uuid;

use crate::error::Error;
use crate::pg::spi::{Session, statement};
use crate::projects;

statement!(
    HOLDER,
    "select t.status::text, t.agent_id from devart.tasks t where t.id = $1",
    [UUIDOID]
);

/// Returns the error for a failed lease check: the task does not exist, belongs to another agent,
/// or has a different lease.
pub fn explain(session: &Session, task_id: Uuid, agent_id: Option<Uuid>) -> Error {
    let project = projects::of_task(session, task_id);
    let is_visible = agent_id.is_none_or(|agent| projects::of_agent(session, agent) == project);
    HOLDER.with(|statement| {
        let rows = statement.rows(session, &[task_id.into()]);
        let Some(row) = rows.first().filter(|_| is_visible) else {
            return Error::not_found("task_id", format!("No task has the id {task_id}."));
        };
        let holder: Option<Uuid> = row.get(2);
        match (agent_id, holder) {
            (Some(agent), Some(holder)) if agent != holder => {
                Error::Forbidden("the task belongs to another agent")
            }
            _ => Error::lease_lost(format!(
                "is not the current lease of the task, which is {}",
                row.required::<String>(1)
            )),
        }
    })
}
