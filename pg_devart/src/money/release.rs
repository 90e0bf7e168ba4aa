//! Releases a hold without spending it.

use pgrx::datum::Uuid;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use super::hold::Hold;
use crate::caller;
use crate::error::Error;
use crate::pg::spi::{self, statement};

statement!(
    RELEASE,
    "select devart_private.release_holds(array[$1], 'RELEASED')",
    [UUIDOID]
);

/// Releases a hold. Returns false if it was already settled, released or expired. Supervisors may
/// release any hold.
///
/// Errors: P0002 no such hold, 42501 another agent's hold, 55000 the hold belongs to a sandbox,
/// which would keep running unpaid.
#[pg_extern(volatile, parallel_unsafe, security_definer)]
#[search_path(pg_catalog, pg_temp)]
fn release_charge(hold_id: Uuid) -> Result<bool, ErrorReport> {
    let acting = caller::releasing()?;
    Ok(spi::connect(|session| {
        let hold = Hold::lock(session, hold_id, acting)?;
        if hold.is_open() {
            RELEASE.with(|statement| statement.rows(session, &[hold_id.into()]).len());
        }
        Ok::<_, Error>(hold.is_open())
    })?)
}
