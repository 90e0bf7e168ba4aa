//! Settling the holds of a batch. Those that only add to open windows are written together, and the
//! others follow one by one.

use devart_core::cost::Cost;
use devart_core::price::Usage;
use devart_core::settlement::Settlement;
use pgrx::JsonB;
use pgrx::datum::Uuid;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use serde_json::{Value, json};

use super::limits::{Limit, Limits};
use crate::error::{Error, given};
use crate::money::hold::Hold;
use crate::money::ledger::SettlementEntries;
use crate::money::settle::{self, Standing};
use crate::money::take::Deltas;
use crate::money::{cost, model_call, unreserved};
use crate::pg::raw_json::RawJsonb;
use crate::pg::spi::{self, Session, statement};

statement!(
    CLOSE,
    "update devart.holds h
     set status = 'SETTLED', closed_at = clock_timestamp(),
         settlement = $2[array_position($1, h.id)]
     where h.id = any ($1)",
    [UUIDARRAYOID, JSONBARRAYOID]
);
statement!(
    TAKE_BACK,
    "select devart_private.take_back_void_raises($1, $2)",
    [UUIDOID, UUIDARRAYOID]
);
statement!(
    LOCK_WINDOWS,
    "select devart_private.lock_scopes_of_holds($1)",
    [UUIDARRAYOID]
);

/// A settlement that was applied to the limits in memory, and is not written yet.
struct Added<'a> {
    hold: &'a Hold,
    cost: Cost,
    settlement: Settlement,
    answer: Value,
}

/// Applies a settlement to the limits in memory. Returns `None` if it is late, reaches an alert
/// threshold or is invalid, or if the usage has a unit without a price.
fn add<'a>(limits: &mut Limits, hold: &'a Hold, usage: &Usage) -> Option<Added<'a>> {
    let prices = hold.prices.as_ref()?;
    let (billable, unpriced) = prices.billable(usage);
    let cost = Cost::of_usage(billable);
    let settlement = Settlement::of(cost.at(Some(prices)).ok()?, hold.held());
    unreserved::check("usage", settlement.overage).ok()?;
    let only_adds = |limit: Option<&Limit>, window_id: Uuid| {
        limit.is_some_and(|it| it.window_id == window_id && it.standing.is_calm(settlement.spent))
    };
    let mut budgets = hold.budget_ids.iter().zip(&hold.budget_window_ids);
    let is_plain = hold.is_open()
        && unpriced.is_empty()
        && only_adds(limits.services.get(&hold.service_id), hold.window_id)
        && budgets.all(|(id, window_id)| only_adds(limits.budgets.get(id), *window_id));
    if !is_plain {
        return None;
    }
    let deltas = Deltas {
        spent: settlement.spent,
        held: -settlement.held,
    };
    limits.add(hold.service_id, &hold.budget_ids, deltas);
    let service = &limits.services[&hold.service_id].standing;
    let standing = Standing {
        suspended: service.is_suspended(),
        room: service.room(),
    };
    Some(Added {
        hold,
        cost,
        settlement,
        answer: standing.answer(&settlement),
    })
}

fn write(session: &Session, limits: Limits, added: &[&Added]) {
    let changed = limits.write(session);
    let mut entries = SettlementEntries::default();
    for it in added {
        entries.add(it.hold.id, &it.settlement, &mut cost::usage_json(&it.cost));
    }
    entries.record(session, None);
    let closed = |it: &&Added| {
        let settlement = json!({"cost": it.cost.to_json(), "answer": it.answer});
        (it.hold.id, JsonB(settlement))
    };
    let (ids, settlements): (Vec<_>, Vec<_>) = added.iter().map(closed).unzip();
    CLOSE.with(|statement| statement.rows(session, &[ids.into(), settlements.into()]));
    for raised in changed.iter().filter(|it| it.is_raised) {
        let task_ids: Vec<_> = added.iter().map(|it| it.hold.payer.task_id).collect();
        TAKE_BACK.with(|it| it.rows(session, &[raised.standing.id.into(), task_ids.into()]));
    }
    if added.iter().any(|it| !it.settlement.released.is_zero()) {
        settle::wake(session, changed.iter().map(|it| it.standing.id).collect());
    }
}

fn settle_all(session: &Session, ids: &[Uuid], usages: &[Usage]) -> Result<Vec<JsonB>, Error> {
    let holds = Hold::lock_all(session, ids)?;
    let mut limits = Limits::lock(
        session,
        holds.iter().flat_map(|it| it.budget_ids.clone()).collect(),
        holds.iter().map(|it| it.service_id).collect(),
    );
    let calls = || holds.iter().zip(usages);
    let added: Vec<_> = calls()
        .map(|(hold, usage)| add(&mut limits, hold, usage))
        .collect();
    let together: Vec<&Added> = added.iter().flatten().collect();
    if together.len() < holds.len() {
        LOCK_WINDOWS.with(|statement| statement.rows(session, &[ids.to_vec().into()]));
    }
    if !together.is_empty() {
        write(session, limits, &together);
    }
    let answers = calls()
        .zip(added)
        .map(|((hold, usage), added)| match added {
            Some(added) => Ok(JsonB(added.answer)),
            None => model_call::settle_usage(session, hold, usage).map(JsonB),
        });
    answers.collect()
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// `settle_model_call` for several distinct holds. Returns the results in the same order.
    #[pg_extern(volatile, parallel_unsafe)]
    fn settle_model_calls(
        hold_ids: Vec<Uuid>,
        usages: Vec<Option<RawJsonb>>,
    ) -> Result<Vec<JsonB>, ErrorReport> {
        if usages.len() != hold_ids.len() {
            return Err(Error::invalid("usages", "must have one element for each hold").into());
        }
        let read = |usage| cost::usage_of(&given("usages", usage)?);
        let usages: Vec<Usage> = usages.into_iter().map(read).collect::<Result<_, _>>()?;
        let answers = spi::connect(|session| settle_all(session, &hold_ids, &usages))?;
        Ok(answers)
    }
}
