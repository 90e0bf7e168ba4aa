//! Reserves money before a call whose cost is only estimated.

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

/// The maximum lifetime of a hold, so that one left by a dead process eventually expires.
const MAX_TTL_SECONDS: f64 = 30.0 * 86_400.0;

statement!(GRANTED, include_str!("granted.sql"), [UUIDOID, UUIDOID]);
statement!(
    GIVE_GRANTED_BACK,
    "select devart_private.free_granted_holds($1, $2, $3)",
    [UUIDARRAYOID, UUIDOID, UUIDOID]
);

/// The options of a new hold.
#[derive(Debug, Clone, Copy)]
pub struct Terms<'a> {
    pub ttl_seconds: f64,
    /// Whether the hold is created by or for a claim, and so lasts as long as the lease.
    pub follows_lease: bool,
    /// Whether the call may be sent immediately. If false, the hold is released when it expires.
    pub dispatched: bool,
    pub idempotency_key: Option<&'a str>,
    /// The tags by which cost reports group the call.
    pub tags: Option<&'a Value>,
}

/// Reserves money for a call.
///
/// The amount is `estimate_usd` US dollars, or the current cost of `usage`, such as
/// `{"input_token": 1200}`. With both, the dollars are held and the usage is the upper bound, which
/// is charged if no cost is reported. With neither, the amount is the 30-day p95 for the task's
/// kind, and at least the service's `estimate_floor_usd`.
///
/// The hold is admitted only if every applicable hard limit has room: that of the service or of a
/// fallback, and the budgets of the agent, the task, its run, its creator and its ancestors. If an
/// agent names no task, the budgets of all of its running tasks apply.
///
/// Returns admitted, hold_id, service_id (the billed service), delegated_from, held_usd, most_usd
/// (the upper bound, if higher), reason, code, remaining_usd (null without a hard limit),
/// max_affordable_units (for the mix in `usage`, or else for each unit alone) and expires_at.
///
/// A refusal is also a result, with scope, scope_id and needed_usd. Its codes include:
/// - no_estimate: there is no amount, usage, history or floor.
/// - price_unknown: a unit of `usage` has no price, even if dollars were given too.
/// - service_deferred: the service is deferred (`defer_service`) until deferred_until, and no
///   fallback is available.
///
/// `lease_token` must be the current lease of `task_id`. `ttl` is the hold's lifetime, capped by
/// the setting max_hold_seconds. An expired hold is charged in full, or at most_usd, because the
/// agent may have died after its call. A late settlement corrects that. With `dispatched` false, an
/// expired hold is released instead, unless `mark_dispatched` was called. Repeating a caller's
/// `idempotency_key` returns the stored response. Refusals are not stored.
///
/// Errors: P0002 no such service, 42501 the task is not the calling agent's, 55P03 not the current
/// lease, 22023 invalid argument, 23505 the key was used for another charge.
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
    // Omit the default value, so that requests stored before this argument existed still match.
    if !dispatched {
        request["dispatched"] = false.into();
    }
    Ok(spi::connect(|session| {
        let payer = Payer::check(session, agent, task_id, lease_token)?;
        // Check stops before the stored response, which would report the request as admitted.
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
                may_wait: true,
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
        // A stored response may name a fallback that has since been paused.
        let billed = is_kept.then(|| ids::in_json(&answer.0, "service_id"));
        let stop = billed
            .flatten()
            .and_then(|service_id| stops::refusal(payer.work(service_id)));
        Ok::<_, Error>(stop.map_or(answer, |stop| JsonB(answer::stopped(&stop))))
    })?)
}

/// Returns the refusal for a call whose cost cannot be estimated.
fn no_estimate(session: &Session, service_id: Uuid, payer: &Payer) -> Result<Value, Error> {
    candidate::chain(session, service_id, payer)?;
    let remaining = payer.left(session, service_id);
    let prices = prices::now(session, service_id);
    Ok(answer::no_estimate(service_id, remaining, prices.as_ref()))
}

/// Reserves money, first releasing the task's approved holds on this service so that the call can
/// use them. A refusal leaves those holds intact.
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

/// Locks the task's approved holds, and returns their ids and amounts.
fn granted(ask: &Ask) -> Vec<(Uuid, Decimal)> {
    let Some(task_id) = ask.payer.task_id else {
        return Vec::new();
    };
    GRANTED.with(|statement| {
        let rows = statement.rows(ask.session, &[task_id.into(), ask.service_id.into()]);
        rows.iter().map(|row| granted_hold(&row)).collect()
    })
}

/// Reads the columns of granted.sql.
pub fn granted_hold(row: &Row) -> (Uuid, Decimal) {
    let mut columns = RowReader::of(row);
    (columns.required(), usd::required(&mut columns))
}

/// Releases the task's approved holds, whose money is about to be reserved again.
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
        Verdict::Busy => unreachable!("the request waits for locks"),
    }
}

/// Checks that the call's upper bound is plausible, because it is charged if no cost is reported.
fn check_most(ask: &Ask, admission: &Admission) -> Result<(), Error> {
    let Some(most) = admission.most(ask.cost) else {
        return Ok(());
    };
    unreserved::check("usage", most - admission.amount)
}

/// Creates the hold for money that the gate has taken.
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

    /// Reserves an approved `amount_usd` for the task's next claim. Returns the fields of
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
                may_wait: true,
            };
            reserve(&ask, terms).map(|(answer, _)| JsonB(answer))
        })?)
    }

    /// Reserves the cost of `usage` for work that devart runs on behalf of an agent, and optionally
    /// for its task. The result and errors are those of `reserve_charge`.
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
                may_wait: true,
            };
            reserve(&ask, terms).map(|(answer, _)| JsonB(answer))
        })?)
    }
}
