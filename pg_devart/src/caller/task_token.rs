//! Task tokens, which are valid only for one task and only during its lease. They are issued to
//! programs that are less trusted than the agent, such as sandboxed code.

use devart_core::status::TaskStatus;
use pgrx::datum::{TimestampWithTimeZone, Uuid};
use pgrx::pg_sys;

use super::claims::TaskLease;
use crate::error::Error;
use crate::lease_token;
use crate::pg::index::{Found, Index, Key};
use crate::pg::{clock, labels, spi};

const TASKS: Index = Index {
    schema: c"devart",
    table: c"tasks",
    name: c"tasks_pkey",
};

/// Rejects a token whose lease has expired or was replaced, or whose task was released, finished or
/// cancelled.
///
/// # Errors
/// [`Error::Forbidden`].
pub fn check(agent_id: Uuid, lease: &TaskLease) -> Result<(), Error> {
    let sealed = lease_token::seal(lease.lease_token);
    let is_current = |task: &Found| {
        let expires_at: Option<TimestampWithTimeZone> = task.get(c"lease_expires_at");
        is_in_progress(task)
            && task.get(c"agent_id") == Some(agent_id)
            && task.get(c"lease_token") == Some(sealed)
            && expires_at.is_some_and(|at| i64::from(at) > clock::now_us())
    };
    let found = spi::connect(|session| {
        TASKS.first_by_now(session, &[Key::equals(lease.task_id)], is_current)
    });
    match found {
        Some(true) => Ok(()),
        _ => Err(Error::Forbidden(
            "the lease that the token was issued for has ended",
        )),
    }
}

fn is_in_progress(task: &Found) -> bool {
    let status: pg_sys::Oid = task.required(c"status");
    status
        == labels::oid(
            task.enumeration_of(c"status"),
            TaskStatus::InProgress.as_c_str(),
        )
}
