//! Dispatching: from here on the call that a hold is for may have gone out.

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

/// Says that the call which the hold is for goes out now. From then on the end of the hold's time
/// does not give the money back: without a settlement, what is held counts as spent. True: it is
/// so, or was already; false: the hold is over or its service disabled, and the call must not be
/// made with it. With `first` it is false as well when it was so already: another call went out
/// with this hold, and nobody may ever say what that cost.
/// `lease_token`: must be the current lease of the hold's task. Errors: P0002 no such hold, 42501
/// another agent's, 55P03 not the current lease, 55000 stopped or paused (DETAIL
/// `{"code": "stopped"}`), or it pays for a sandbox: the hold stays as it is.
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
