//! Uses the lease as a fencing token, for functions that change a task or its related rows.

use pgrx::datum::Uuid;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use super::lease_refusal;
use crate::caller;
use crate::error::{Error, given};
use crate::pg::spi::{self, Session, statement};

statement!(
    LOCK,
    "select t.attempt from devart.tasks t
     where t.id = $1 and t.lease_token = devart_private.seal_lease_token($2)
       and t.status = 'IN_PROGRESS' and ($3 is null or t.agent_id = $3)
     for no key update",
    [UUIDOID, UUIDOID, UUIDOID]
);

/// Locks the task under its lease and returns its attempt. If `agent` is given, the task must
/// belong to it.
///
/// # Errors
/// Those of [`lease_refusal::explain`].
pub fn lock(
    session: &Session,
    task_id: Uuid,
    lease_token: Uuid,
    agent: Option<Uuid>,
) -> Result<i32, Error> {
    LOCK.with(|statement| {
        let rows = statement.rows(session, &[task_id.into(), lease_token.into(), agent.into()]);
        let attempt = rows.first().map(|row| row.required(1));
        attempt.ok_or_else(|| lease_refusal::explain(session, task_id, agent))
    })
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// Locks the task, which the caller must hold under this lease, and returns its attempt.
    ///
    /// Errors: P0002 no such task, 42501 another agent's task, 55P03 not the current lease, 22023
    /// an argument is missing.
    #[pg_extern(volatile, parallel_unsafe)]
    fn lock_lease(task_id: Option<Uuid>, lease_token: Option<Uuid>) -> Result<i32, ErrorReport> {
        let task_id = given("task_id", task_id)?;
        let lease_token = given("lease_token", lease_token)?;
        let agent = caller::acting()?.on(Some(task_id))?;
        Ok(spi::connect(|session| {
            lock(session, task_id, lease_token, agent)
        })?)
    }
}
