//! An agent's token for one task: it counts as long as the lease that it was made for, and only for
//! what is done for this task. Programs that are trusted less than the agent get it, as the code in
//! a sandbox.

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

/// Refuses a token whose lease is over: given back, expired, finished, cancelled or somebody else's.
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
