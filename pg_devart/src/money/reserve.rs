//! Reserving: money set aside before a call whose cost is only estimated.

use devart_core::cost::Cost;
use pgrx::JsonB;
use pgrx::datum::{Interval, TimestampWithTimeZone, Uuid};
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use rust_decimal::Decimal;
use serde_json::{Value, json};

use super::gate::{Admission, Ask, Purpose, Verdict};
use super::ledger::{NewHold, Place};
use super::payer::Payer;
use super::{answer, candidate, cost, estimate, idempotency, prices, unreserved, usd};
use crate::caller;
use crate::error::{Error, given};
use crate::ids;
use crate::pg::raw_json::RawJsonb;
use crate::pg::spi::{self, Row, Session, statement};
use crate::pg::subtransaction;
use crate::row_reader::RowReader;
use crate::settings;
use crate::stops;

/// A hold must not outlive the process that made it by more than people would notice.
const MAX_TTL_SECONDS: f64 = 30.0 * 86_400.0;

statement!(GRANTED, include_str!("granted.sql"), [UUIDOID, UUIDOID]);
statement!(
    GIVE_GRANTED_BACK,
    "select devart_private.free_granted_holds($1, $2, $3)",
    [UUIDARRAYOID, UUIDOID, UUIDOID]
);

/// How a hold is to be made.
#[derive(Debug, Clone, Copy)]
pub struct Terms<'a> {
    pub ttl_seconds: f64,
    /// Made by a claim, or for one.
    pub follows_lease: bool,
    /// Whether the call can go out at once. Else nothing was spent when its time is up.
    pub dispatched: bool,
    pub idempotency_key: Option<&'a str>,
    /// What cost reports group the call by.
    pub tags: Option<&'a Value>,
}

/// Sets money aside for a call: `estimate_usd` US dollars, or what `usage` (units and quantities,
/// as in `{"input_token": 1200}`) costs at the prices in force; or, with neither, what such calls
/// of the task's kind cost lately (the 95th percentile of 30 days), at least the service's
/// `estimate_floor_usd`, and without both it refuses with the code no_estimate. Of both, the
/// dollars are held, and the usage is the most that the call can use: what that costs counts as
/// spent when nobody says what it was. Admits only what every hard limit that applies has room for:
/// the service's or, when it cannot pay, a substitute's; and the budgets of the agent, the task,
/// its run and its creator, and of what the task descends from. An agent that names no task
/// reserves for all that it has in hand: the budgets of all of them apply.
///
/// Answers admitted, hold_id, service_id (the one billed), delegated_from, held_usd, most_usd (what
/// the call can come to, where that is more), reason, code, remaining_usd (null: no hard limit),
/// max_affordable_units (with usage: this mix; else each unit alone), expires_at. A refusal is such
/// an answer, too, with scope, scope_id and needed_usd; usage without a price is refused with the
/// code price_unknown, also beside dollars.
/// `lease_token`: must be the current lease of `task_id`. `ttl`: until when the hold lasts unless
/// it is settled or released, at most for the setting max_hold_seconds. Then what was held, or
/// most_usd, counts as spent, since an agent that died after its call has spent it, and a
/// settlement that comes late corrects it; with `dispatched` false, until `mark_dispatched`, it is
/// given back. The same `idempotency_key` from the same caller is answered the same; a refusal is
/// not remembered.
/// A service that is deferred (`defer_service`) refuses with the code service_deferred and says
/// until when (deferred_until), unless a substitute serves.
/// Errors: P0002 no such service, 42501 the task is not the calling agent's, 55P03 not the current
/// lease, 22023 an argument makes no sense, 23505 the key was used for another charge.
#[pg_extern(volatile, parallel_unsafe, security_definer)]
#[search_path(pg_catalog, pg_temp)]
#[allow(clippy::too_many_arguments)]
fn reserve_charge(
    service_id: Option<Uuid>,
    estimate_usd: default!(Option<AnyNumeric>, "NULL"),
    usage: default!(Option<RawJsonb>, "NULL"),
    task_id: default!(Option<Uuid>, "NULL"),
    lease_token: default!(Option<Uuid>, "NULL"),
    idempotency_key: default!(Option<String>, "NULL"),
    ttl: default!(Option<Interval>, "'10 minutes'"),
    dispatched: default!(Option<bool>, "true"),
) -> Result<JsonB, ErrorReport> {
    let cost = cost::given("estimate_usd", estimate_usd, usage)?;
    let service_id = given("service_id", service_id)?;
    let ttl_seconds = check_ttl(&given("ttl", ttl)?)?;
    let dispatched = given("dispatched", dispatched)?;
    let acting = caller::acting()?;
    let (agent, owner) = (acting.on(task_id)?, acting.key_owner());
    let mut request = json!({
        "reserve": service_id.to_string(),
        "cost": cost.as_ref().map(Cost::to_json),
        "task_id": answer::id(task_id),
        "ttl_seconds": ttl_seconds,
    });
    // Only then: requests that were kept before there was a choice are the same request.
    if !dispatched {
        request["dispatched"] = false.into();
    }
    Ok(spi::connect(|session| {
        let payer = Payer::check(session, agent, task_id, lease_token)?;
        // Before what was answered earlier: that was admitted.
        if let Some(stop) = stops::refusal(payer.work(service_id)) {
            // A pause must not reveal another project's service.
            candidate::chain(session, service_id, &payer)?;
            return Ok(JsonB(answer::stopped(&stop)));
        }
        let mut is_kept = true;
        let answer = idempotency::once(session, owner, idempotency_key.clone(), request, || {
            is_kept = false;
            payer.require_active(session);
            let estimate = || estimate::of(session, service_id, task_id).map(Cost::of_amount);
            let Some(cost) = cost.or_else(estimate) else {
                return Ok((no_estimate(session, service_id, &payer)?, false));
            };
            let ask = Ask {
                session,
                service_id,
                cost: &cost,
                payer,
                purpose: Purpose::Hold,
                granted: Decimal::ZERO,
                with_prices: true,
                patient: true,
            };
            let longest = settings::current(session).max_hold_seconds;
            let terms = Terms {
                ttl_seconds: ttl_seconds.min(longest),
                follows_lease: false,
                dispatched,
                idempotency_key: idempotency_key.as_deref(),
                tags: None,
            };
            reserve_granted(ask, terms)
        })?;
        // Another service may have been billed then, which is paused by now.
        let billed = is_kept.then(|| ids::in_json(&answer.0, "service_id"));
        let stop = billed
            .flatten()
            .and_then(|service_id| stops::refusal(payer.work(service_id)));
        Ok::<_, Error>(stop.map_or(answer, |stop| JsonB(answer::stopped(&stop))))
    })?)
}

/// The refusal of a call that nobody can tell the cost of.
fn no_estimate(session: &Session, service_id: Uuid, payer: &Payer) -> Result<Value, Error> {
    candidate::chain(session, service_id, payer)?;
    let remaining = payer.left(session, service_id);
    let prices = prices::now(session, service_id);
    Ok(answer::no_estimate(service_id, remaining, prices.as_ref()))
}

/// Reserves with what people granted the task for this service, if they did: that is asked for now.
/// A refusal takes nothing of it.
fn reserve_granted(ask: Ask, terms: Terms) -> Result<(Value, bool), Error> {
    let (holds, amounts): (Vec<_>, Vec<_>) = granted(&ask).into_iter().unzip();
    if holds.is_empty() {
        return reserve(&ask, terms);
    }
    let ask = Ask {
        granted: amounts.into_iter().sum(),
        ..ask
    };
    let mut reserved = None;
    subtransaction::keep_if_some(|| {
        give_back(&ask, holds);
        let answer = reserved.insert(reserve(&ask, terms));
        matches!(answer, Ok((_, true))).then_some(())
    });
    reserved.expect("it was tried")
}

/// The holds, and what is in them.
fn granted(ask: &Ask) -> Vec<(Uuid, Decimal)> {
    let Some(task_id) = ask.payer.task_id else {
        return Vec::new();
    };
    GRANTED.with(|statement| {
        let rows = statement.rows(ask.session, &[task_id.into(), ask.service_id.into()]);
        rows.iter().map(|row| granted_hold(&row)).collect()
    })
}

/// In the order of granted.sql.
pub fn granted_hold(row: &Row) -> (Uuid, Decimal) {
    let mut columns = RowReader::of(row);
    (columns.required(), usd::required(&mut columns))
}

/// Gives back holds that people granted the task, whose money is about to be asked for again.
pub fn give_back(ask: &Ask, holds: Vec<Uuid>) {
    GIVE_GRANTED_BACK.with(|statement| {
        let payer = &ask.payer;
        let arguments = [holds.into(), payer.agent_id.into(), payer.task_id.into()];
        statement.rows(ask.session, &arguments).len()
    });
}

fn reserve(ask: &Ask, terms: Terms) -> Result<(Value, bool), Error> {
    match ask.decide()? {
        Verdict::Admitted(admission) => {
            check_most(ask, &admission)?;
            let (hold_id, expires_at) = hold(ask, &admission, terms);
            Ok((
                answer::admitted(&admission, ask.cost, hold_id, expires_at),
                true,
            ))
        }
        Verdict::Refused(refused) => Ok((answer::not_admitted(&refused), false)),
        Verdict::Stopped(stop) => Ok((answer::stopped(&stop), false)),
        Verdict::Busy => unreachable!("a patient request waits"),
    }
}

/// Checks the most that the call can come to: that counts as spent when nobody says what it was.
fn check_most(ask: &Ask, admission: &Admission) -> Result<(), Error> {
    let Some(most) = admission.most(ask.cost) else {
        return Ok(());
    };
    unreserved::check("usage", most - admission.amount)
}

/// Makes the hold for money that the gate has taken.
pub fn hold(ask: &Ask, admission: &Admission, terms: Terms) -> (Uuid, TimestampWithTimeZone) {
    let place = Place {
        service_id: admission.service_id,
        window_id: admission.window_id,
        budget_window_ids: &admission.budgets.window_ids,
        payer: &ask.payer,
        delegated_from: admission.delegated_from,
    };
    place.hold(
        ask.session,
        NewHold {
            amount: admission.amount,
            most: admission.most(ask.cost),
            budget_ids: admission.budgets.ids(),
            usage: cost::usage_json(ask.cost),
            prices: admission
                .prices
                .as_ref()
                .map(|prices| JsonB(prices.to_json())),
            ttl_seconds: terms.ttl_seconds,
            follows_lease: terms.follows_lease,
            dispatched: terms.dispatched,
            for_gateway: ask.purpose == Purpose::ModelCall,
            idempotency_key: terms.idempotency_key,
            tags: terms.tags.cloned().map(JsonB),
        },
    )
}

fn check_ttl(ttl: &Interval) -> Result<f64, Error> {
    let seconds = ttl.as_micros() as f64 / 1e6;
    if seconds > 0.0 && seconds <= MAX_TTL_SECONDS {
        return Ok(seconds);
    }
    Err(Error::invalid(
        "ttl",
        "must be more than 0 and at most 30 days",
    ))
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// Sets `amount_usd` aside for the next claim of a task, as people approved. Answers as
    /// `reserve_charge`.
    #[pg_extern(volatile, parallel_unsafe)]
    fn hold_for_task(
        service_id: Uuid,
        amount_usd: AnyNumeric,
        agent_id: Option<Uuid>,
        task_id: Uuid,
        ttl: Interval,
    ) -> Result<JsonB, ErrorReport> {
        let cost = Cost::of_amount(usd::argument("amount_usd", &amount_usd)?);
        let terms = Terms {
            ttl_seconds: check_ttl(&ttl)?,
            follows_lease: true,
            dispatched: false,
            idempotency_key: None,
            tags: None,
        };
        Ok(spi::connect(|session| {
            let payer = Payer::new(session, agent_id, None, Some(task_id), None);
            let ask = Ask {
                session,
                service_id,
                cost: &cost,
                payer,
                purpose: Purpose::Promise,
                granted: Decimal::ZERO,
                with_prices: false,
                patient: true,
            };
            reserve(&ask, terms).map(|(answer, _)| JsonB(answer))
        })?)
    }

    /// Sets aside what `usage` costs, for something that devart has run for an agent, and for the
    /// task that this works on, if it is for one. Answers as `reserve_charge`.
    /// Errors: as `reserve_charge`.
    #[pg_extern(volatile, parallel_unsafe)]
    fn reserve_for_agent(
        service_id: Uuid,
        usage: RawJsonb,
        agent_id: Uuid,
        task_id: Option<Uuid>,
        ttl: Interval,
    ) -> Result<JsonB, ErrorReport> {
        let cost = cost::of_arguments("estimate_usd", None, Some(usage))?;
        let terms = Terms {
            ttl_seconds: check_ttl(&ttl)?,
            follows_lease: false,
            dispatched: true,
            idempotency_key: None,
            tags: None,
        };
        Ok(spi::connect(|session| {
            let payer = Payer::check(session, Some(agent_id), task_id, None)?;
            let ask = Ask {
                session,
                service_id,
                cost: &cost,
                payer,
                purpose: Purpose::Hold,
                granted: Decimal::ZERO,
                with_prices: true,
                patient: true,
            };
            reserve(&ask, terms).map(|(answer, _)| JsonB(answer))
        })?)
    }
}
