//! Marks a hold as dispatched, which means that its call may have been sent.

use pgrx::datum::Uuid;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use super::disabled;
use super::hold::Hold;
use super::payer::Payer;
use crate::caller;
use crate::error::{Error, given};
use crate::pg::spi::{self, Session, statement};
use crate::stops;

statement!(
    MARK,
    "update devart.holds h set dispatched = true
     where h.id = $1 and devart_private.hold_is_alive(h) and not ($2 and h.dispatched)
       and (h.dispatched or not $3)
     returning true",
    [UUIDOID, BOOLOID, BOOLOID]
);

/// Records that the hold's call is about to be sent. If the hold then expires without a settlement,
/// it is charged instead of released.
///
/// Returns true if the hold is marked, or already was. Returns false if the hold has ended or its
/// service is disabled, and the call must then not be sent. With `first`, also returns false if the
/// hold was already marked, because the cost of the earlier call may never be reported.
/// `lease_token` must be the current lease of the hold's task.
///
/// Errors, which leave the hold unchanged: P0002 no such hold, 42501 another agent's hold, 55P03
/// not the current lease, 55000 stopped or paused (DETAIL `{"code": "stopped"}`) or the hold
/// belongs to a sandbox.
#[pg_extern(volatile, parallel_unsafe, security_definer)]
#[search_path(pg_catalog, pg_temp)]
fn mark_dispatched(
    hold_id: Option<Uuid>,
    lease_token: default!(Option<Uuid>, "NULL"),
    first: default!(Option<bool>, "false"),
) -> Result<bool, ErrorReport> {
    let hold_id = given("hold_id", hold_id)?;
    let first = given("first", first)?;
    let acting = caller::acting()?;
    Ok(spi::connect(|session| {
        let hold = Hold::lock(session, hold_id, acting)?;
        let agent = acting.on(hold.payer.task_id)?;
        check_lease(session, &hold, agent, lease_token)?;
        stops::require_none(hold.payer.work(hold.service_id))?;
        let is_disabled = disabled::by_now(session, hold.service_id);
        let arguments = [hold_id.into(), first.into(), is_disabled.into()];
        let marked = MARK.with(|statement| statement.rows(session, &arguments).len());
        Ok::<_, Error>(marked > 0)
    })?)
}

fn check_lease(
    session: &Session,
    hold: &Hold,
    agent: Option<Uuid>,
    lease_token: Option<Uuid>,
) -> Result<(), Error> {
    if lease_token.is_none() {
        return Ok(());
    }
    if hold.payer.task_id.is_none() {
        return Err(Error::lease_lost(
            "cannot be used with a hold that has no task",
        ));
    }
    Payer::check(session, agent, hold.payer.task_id, lease_token).map(drop)
}
