//! Settles a hold by replacing it with the real cost.
//!
//! The cost is never clamped, and is rejected only if it is implausible (unreserved.rs). It counts
//! against the windows that admitted the hold, even if they have since closed. If the hold expired
//! and was charged a presumed cost, the real cost replaces that once.

use std::str::FromStr;

use devart_core::argument_error::ArgumentError;
use devart_core::cost::Cost;
use devart_core::settlement::Settlement;
use devart_core::status::ChargeKind;
use pgrx::JsonB;
use pgrx::datum::Uuid;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use rust_decimal::Decimal;
use serde_json::{Value, json};

use super::hold::Hold;
use super::ledger::{Entry, Place, SettlementEntries};
use super::{answer, budgets, cost, excess, prices, take, unreserved, usd};
use crate::caller::{self, Acting};
use crate::error::{Error, given};
use crate::pg::raw_json::RawJsonb;
use crate::pg::spi::{self, Row, Session, statement};
use crate::row_reader::RowReader;

statement!(
    LOCK_BUDGETS,
    "select b.id from devart.budgets b where b.id = any ($1) order by b.id for no key update",
    [UUIDARRAYOID]
);
statement!(
    SETTLE_BUDGETS,
    include_str!("settle_budgets.sql"),
    [UUIDARRAYOID, NUMERICOID, NUMERICOID, UUIDARRAYOID]
);
statement!(
    SETTLE_SERVICE,
    include_str!("settle_service.sql"),
    [UUIDOID, UUIDOID, NUMERICOID, NUMERICOID]
);
statement!(
    SETTLE_CLOSED,
    include_str!("settle_closed.sql"),
    [UUIDARRAYOID, NUMERICOID, NUMERICOID]
);
statement!(STANDING, include_str!("standing.sql"), [UUIDOID]);
statement!(
    CLOSE,
    "update devart.holds h
     set status = 'SETTLED', presumed = false, closed_at = clock_timestamp(), settlement = $2
     where h.id = $1",
    [UUIDOID, JSONBOID]
);
statement!(
    RELIEVE,
    "select devart_private.service_relieved($1)",
    [UUIDOID]
);
statement!(
    TAKE_BACK,
    "select devart_private.take_back_void_raises(u, array[$2]) from unnest($1) u",
    [UUIDARRAYOID, UUIDOID]
);
statement!(
    PRESUMED_ROW,
    "select c.id from devart.charges c where c.hold_id = $1 and c.kind = 'settle'",
    [UUIDOID]
);
statement!(
    WAKE,
    "select devart_private.wake_waiting(u)
     from unnest($1) u
     where exists (select from devart_private.budget_waits)",
    [UUIDARRAYOID]
);

/// Replaces the hold with the real cost: `amount_usd` US dollars, or the cost of `usage` at the
/// prices in force when the hold was created.
///
/// The unused part of the hold is released, and any excess is still charged. If the hold expired
/// and was charged a presumed cost, the real cost replaces that once.
///
/// Returns charged_usd, overage_usd (the part beyond the hold, or all of it if the hold was
/// released), late, presumed (whether it replaced a presumed cost), suspended and remaining_usd (of
/// the service; null without a hard limit).
///
/// Repeating the same cost returns the same result. A correction by `correct_charge` is kept and
/// returned. An agent may settle after it was deactivated or its task has ended, but a task token
/// may not.
///
/// Errors: P0002 no such hold, 42501 another agent's hold, 22023 no cost, usage without a price, or
/// over a million dollars beyond the hold (see `charge_service`), 55000 already settled with
/// another cost, or the hold belongs to a sandbox, which settles it when it ends.
#[pg_extern(volatile, parallel_unsafe, security_definer)]
#[search_path(pg_catalog, pg_temp)]
fn settle_charge(
    hold_id: Option<Uuid>,
    amount_usd: default!(Option<AnyNumeric>, "NULL"),
    usage: default!(Option<RawJsonb>, "NULL"),
) -> Result<JsonB, ErrorReport> {
    let hold_id = given("hold_id", hold_id)?;
    let cost = cost::of_arguments("amount_usd", amount_usd, usage)?;
    let acting = caller::settling()?;
    Ok(spi::connect(|session| {
        let hold = Hold::lock(session, hold_id, acting)?;
        settle_once(session, &hold, &cost).map(JsonB)
    })?)
}

/// Parses an optional hold and the cost to settle it with.
///
/// # Errors
/// [`Error::InvalidArgument`] for a hold without a cost, and a cost without a hold.
pub fn cost_of_hold(
    hold_id: Option<Uuid>,
    amount_usd: Option<AnyNumeric>,
    usage: Option<RawJsonb>,
) -> Result<Option<(Uuid, Cost)>, Error> {
    match (hold_id, cost::given("amount_usd", amount_usd, usage)?) {
        (None, None) => Ok(None),
        (Some(hold_id), Some(cost)) => Ok(Some((hold_id, cost))),
        (None, Some(_)) => Err(Error::invalid("hold_id", "must be given with a cost")),
        (Some(_), None) => Err(Error::invalid(
            "amount_usd",
            "or usage must be given with hold_id",
        )),
    }
}

/// Settles a hold of this task. Returns the result of [`settle_charge`] and the amount charged.
///
/// # Errors
/// Those of [`settle_charge`]; [`Error::InvalidArgument`] for a hold that is not the task's.
pub fn for_task(
    session: &Session,
    hold_id: Uuid,
    cost: &Cost,
    acting: Acting,
    task_id: Uuid,
) -> Result<(JsonB, AnyNumeric), Error> {
    let hold = Hold::lock(session, hold_id, acting)?;
    if hold.payer.task_id != Some(task_id) {
        return Err(Error::invalid(
            "hold_id",
            "The hold was reserved for other work.",
        ));
    }
    let answer = settle_once(session, &hold, cost)?;
    let charged = AnyNumeric::from_str(&answer["charged_usd"].to_string());
    Ok((JsonB(answer), charged.expect("an amount is a number")))
}

/// Settles a locked hold, or returns the stored response if it is already settled.
///
/// # Errors
/// Those of [`settle_charge`].
pub fn settle_once(session: &Session, hold: &Hold, cost: &Cost) -> Result<Value, Error> {
    match earlier_answer(session, hold, cost)? {
        Some(answer) => Ok(answer),
        None => settle(session, hold, cost),
    }
}

fn earlier_answer(session: &Session, hold: &Hold, cost: &Cost) -> Result<Option<Value>, Error> {
    let Some(settlement) = &hold.settlement else {
        return Ok(None);
    };
    if let Some(corrected) = settlement.get("corrected_usd") {
        let standing = standing_of(session, hold.service_id);
        return Ok(Some(as_corrected(corrected, &standing)));
    }
    if settlement["cost"] != cost.to_json() {
        return Err(Error::WrongState(ArgumentError::new(
            "hold_id",
            "The hold was already settled with a different cost.",
        )));
    }
    Ok(Some(settlement["answer"].clone()))
}

/// The response for a hold that a user corrected. The correction overrides the agent's late report.
fn as_corrected(corrected_usd: &Value, standing: &Standing) -> Value {
    json!({
        "charged_usd": corrected_usd,
        "overage_usd": answer::usd(Some(Decimal::ZERO)),
        "late": true,
        "presumed": false,
        "suspended": standing.suspended,
        "remaining_usd": standing.remaining(),
    })
}

fn settle(session: &Session, hold: &Hold, cost: &Cost) -> Result<Value, Error> {
    let then = cost.needs_prices().then(|| hold.prices_then(session));
    let amount = prices::price(cost, then.flatten().as_ref())?;
    let settlement = Settlement::of(amount, hold.held());
    let field = match cost.needs_prices() {
        true => "usage",
        false => "amount_usd",
    };
    unreserved::check(field, settlement.overage)?;
    let excess = excess_of(session, hold, settlement.overage);
    let settling = Settling {
        session,
        hold,
        settlement: Settlement::of(amount - excess.unwrap_or_default(), hold.held()),
    };
    let changed = settling.change_windows();
    let mut usage = cost::usage_json(cost);
    settling.record(&mut usage);
    let mut standing = settling.follow_up(changed);
    if let Some(excess) = excess {
        settling.record_excess(excess, usage);
        standing = standing_of(session, hold.service_id);
    }
    let answer = standing.answer(&settlement);
    settling.close(json!({"cost": cost.to_json(), "answer": answer}));
    Ok(answer)
}

/// Returns the overage if it exceeds the project's budget. Costs that the gateway metered are
/// exempt, and always count normally.
fn excess_of(session: &Session, hold: &Hold, overage: Decimal) -> Option<Decimal> {
    if overage.is_zero() || hold.is_for_gateway || hold.budget_ids.is_empty() {
        return None;
    }
    LOCK_BUDGETS.with(|it| it.rows(session, &[hold.budget_ids.clone().into()]).len());
    excess::is_excess(session, &hold.payer, overage).then_some(overage)
}

/// A hold that is being settled.
struct Settling<'a> {
    session: &'a Session,
    hold: &'a Hold,
    settlement: Settlement,
}

/// The state of the service after the settlement.
pub struct Standing {
    pub suspended: bool,
    pub room: Option<Decimal>,
}

impl Standing {
    /// The first columns of standing.sql and settle_service.sql.
    fn read(columns: &mut RowReader) -> Self {
        Standing {
            suspended: columns.required(),
            room: usd::optional(columns),
        }
    }

    /// Builds the result of `settle_charge`.
    pub fn answer(&self, settlement: &Settlement) -> Value {
        json!({
            "charged_usd": answer::usd(Some(settlement.cost)),
            "overage_usd": answer::usd(Some(settlement.overage)),
            "late": settlement.is_late(),
            "presumed": settlement.replaces_presumed(),
            "suspended": self.suspended,
            "remaining_usd": self.remaining(),
        })
    }

    /// Returns the remaining amount for the result, at least zero.
    fn remaining(&self) -> Value {
        answer::usd(self.room.map(|room| room.max(Decimal::ZERO)))
    }
}

/// The state of a limit after settling into its open window.
struct Met {
    /// An alert threshold was reached.
    is_reached: bool,
    /// An approver has raised the limit for a task.
    is_raised: bool,
}

impl Met {
    /// The last columns of settle_budgets.sql and settle_service.sql.
    fn read(columns: &mut RowReader) -> Self {
        Met {
            is_reached: columns.required(),
            is_raised: columns.required(),
        }
    }
}

/// The state of all of the hold's limits after the settlement.
struct Changed {
    /// `None` if the service's window is closed.
    service: Option<(Standing, Met)>,
    /// An approver has raised one of the limits for a task.
    is_raised: bool,
}

impl Settling<'_> {
    /// Updates the budgets, then the service, then closed windows, which is the lock order.
    fn change_windows(&self) -> Changed {
        let (mut closed_windows, mut is_raised) = self.settle_budgets();
        let service = self.settle_service();
        match &service {
            Some((_, met)) => is_raised |= met.is_raised,
            None => closed_windows.push(self.hold.window_id),
        }
        self.settle_closed(closed_windows);
        Changed { service, is_raised }
    }

    /// Reverts limit increases that are void, and returns the service's state. The ledger must be
    /// written first.
    fn follow_up(&self, changed: Changed) -> Standing {
        if changed.is_raised {
            let arguments = [self.limits().into(), self.hold.payer.task_id.into()];
            TAKE_BACK.with(|statement| statement.rows(self.session, &arguments).len());
        }
        changed
            .service
            .and_then(|(standing, met)| self.tell_of_service(standing, &met))
            .filter(|_| !changed.is_raised)
            .unwrap_or_else(|| standing_of(self.session, self.hold.service_id))
    }

    /// Sends alerts, and suspends or resumes the service. Returns its new state, or `None` if that
    /// must be reread.
    fn tell_of_service(&self, standing: Standing, met: &Met) -> Option<Standing> {
        let service_id = self.hold.service_id;
        if self.settlement.spent < Decimal::ZERO {
            RELIEVE.with(|statement| statement.rows(self.session, &[service_id.into()]).len());
            return None;
        }
        let suspended = match met.is_reached {
            true => take::reached(self.session, service_id),
            false => standing.suspended,
        };
        Some(Standing {
            suspended,
            ..standing
        })
    }

    /// Returns the ids of the hold's budgets and service.
    fn limits(&self) -> Vec<Uuid> {
        [&self.hold.budget_ids[..], &[self.hold.service_id]].concat()
    }

    /// Settles into the budgets whose window is still open. Returns the closed windows, and whether
    /// any of the open budgets is raised.
    fn settle_budgets(&self) -> (Vec<Uuid>, bool) {
        let (ids, windows) = (&self.hold.budget_ids, &self.hold.budget_window_ids);
        if ids.is_empty() {
            return (Vec::new(), false);
        }
        LOCK_BUDGETS.with(|statement| statement.rows(self.session, &[ids.clone().into()]).len());
        let settled: Vec<(Uuid, Uuid, Met)> = SETTLE_BUDGETS.with(|statement| {
            let arguments = [
                windows.clone().into(),
                usd::datum(self.settlement.spent).into(),
                usd::datum(self.settlement.held).into(),
                ids.clone().into(),
            ];
            let rows = statement.rows(self.session, &arguments);
            rows.iter().map(|row| settled_budget(&row)).collect()
        });
        let reached = settled.iter().filter(|(_, _, met)| met.is_reached);
        reached.for_each(|(budget_id, _, _)| budgets::reached(self.session, *budget_id));
        let is_closed = |window: &&Uuid| !settled.iter().any(|(_, open, _)| open == *window);
        let closed = windows.iter().filter(is_closed).copied().collect();
        (closed, settled.iter().any(|(_, _, met)| met.is_raised))
    }

    /// Settles into the service's window, if that is still open.
    fn settle_service(&self) -> Option<(Standing, Met)> {
        SETTLE_SERVICE.with(|statement| {
            let arguments = [
                self.hold.service_id.into(),
                self.hold.window_id.into(),
                usd::datum(self.settlement.spent).into(),
                usd::datum(self.settlement.held).into(),
            ];
            let rows = statement.rows(self.session, &arguments);
            let row = rows.first()?;
            let mut columns = RowReader::of(&row);
            Some((Standing::read(&mut columns), Met::read(&mut columns)))
        })
    }

    fn settle_closed(&self, windows: Vec<Uuid>) {
        if windows.is_empty() {
            return;
        }
        SETTLE_CLOSED.with(|statement| {
            let arguments = [
                windows.into(),
                usd::datum(self.settlement.spent).into(),
                usd::datum(self.settlement.held).into(),
            ];
            statement.rows(self.session, &arguments).len()
        });
    }

    fn place(&self) -> Place<'_> {
        Place {
            service_id: self.hold.service_id,
            window_id: self.hold.window_id,
            budget_window_ids: &self.hold.budget_window_ids,
            payer: &self.hold.payer,
            delegated_from: self.hold.delegated_from,
        }
    }

    fn record_excess(&self, amount: Decimal, usage: Option<JsonB>) {
        let (window_id, budget_window_ids) = excess::count(self.session, &self.place(), amount);
        let place = Place {
            window_id,
            budget_window_ids: &budget_window_ids,
            ..self.place()
        };
        let entry = Entry {
            kind: ChargeKind::Overage,
            amount,
            usage,
            hold_id: Some(self.hold.id),
            idempotency_key: None,
        };
        place.record(self.session, entry);
    }

    /// Appends the ledger rows. The first one records the usage.
    fn record(&self, usage: &mut Option<JsonB>) {
        let mut entries = SettlementEntries::default();
        entries.add(self.hold.id, &self.settlement, usage);
        entries.record(self.session, self.presumed_row());
    }

    /// The row of the ledger that this settlement corrects, when the cost was presumed.
    fn presumed_row(&self) -> Option<Uuid> {
        if !self.settlement.replaces_presumed() {
            return None;
        }
        PRESUMED_ROW.with(|statement| {
            let rows = statement.rows(self.session, &[self.hold.id.into()]);
            rows.first().map(|row| row.required(1))
        })
    }

    /// Closes the hold and stores the response for repeated requests. If money was released, wakes
    /// the tasks that wait for it.
    fn close(&self, settlement: Value) {
        let arguments = [self.hold.id.into(), JsonB(settlement).into()];
        CLOSE.with(|statement| statement.rows(self.session, &arguments).len());
        if !self.settlement.released.is_zero() {
            wake(self.session, self.limits());
        }
    }
}

/// Resumes the tasks that wait for money from these budgets and services.
pub fn wake(session: &Session, limit_ids: Vec<Uuid>) {
    WAKE.with(|statement| statement.rows(session, &[limit_ids.into()]).len());
}

/// Reads a budget's id, window and state, in the column order of settle_budgets.sql.
fn settled_budget(row: &Row) -> (Uuid, Uuid, Met) {
    let mut columns = RowReader::of(row);
    let (id, window_id) = (columns.required(), columns.required());
    (id, window_id, Met::read(&mut columns))
}

fn standing_of(session: &Session, service_id: Uuid) -> Standing {
    STANDING.with(|statement| {
        let rows = statement.rows(session, &[service_id.into()]);
        let row = rows.first().expect("services are never deleted");
        Standing::read(&mut RowReader::of(&row))
    })
}
