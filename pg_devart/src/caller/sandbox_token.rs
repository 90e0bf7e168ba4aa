//! Sandbox tokens: task tokens that are valid only while their sandbox is active.

use devart_core::status::SandboxStatus;
use pgrx::datum::Uuid;
use pgrx::pg_sys;

use crate::error::Error;
use crate::pg::index::{Found, Index, Key};
use crate::pg::{labels, spi};

const SANDBOXES: Index = Index {
    schema: c"devart",
    table: c"agent_sandboxes",
    name: c"agent_sandboxes_pkey",
};

/// The sandbox statuses in which the token is valid.
const ALIVE: [SandboxStatus; 2] = [SandboxStatus::Provisioning, SandboxStatus::Running];

/// Rejects a token whose sandbox has ended or is suspended.
///
/// # Errors
/// [`Error::Forbidden`].
pub fn check(sandbox_id: Uuid) -> Result<(), Error> {
    let found = spi::connect(|session| {
        SANDBOXES.first_by_now(session, &[Key::equals(sandbox_id)], is_alive)
    });
    match found {
        Some(true) => Ok(()),
        _ => Err(Error::Forbidden(
            "the sandbox that the token was issued for has ended",
        )),
    }
}

fn is_alive(sandbox: &Found) -> bool {
    let status: pg_sys::Oid = sandbox.required(c"status");
    let enumeration = sandbox.enumeration_of(c"status");
    let mut alive = ALIVE.iter();
    alive.any(|it| status == labels::oid(enumeration, it.as_c_str()))
}
