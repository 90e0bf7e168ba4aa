//! Extends an open hold, for work that takes longer or costs more than expected.

use devart_core::choice::Reason;
use devart_core::cost::Cost;
use devart_core::price::{PriceError, Prices, Usage};
use pgrx::datum::{TimestampWithTimeZone, Uuid};
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use pgrx::{JsonB, datum::DatumWithOid};
use rust_decimal::Decimal;
use serde_json::{Value, json};

use super::hold::Hold;
use super::{answer, cost, idempotency, unreserved, usd};
use crate::caller;
use crate::error::{Error, given};
use crate::pg::raw_json::RawJsonb;
use crate::pg::spi::{self, Row, Session, statement};
use crate::row_reader::RowReader;
use crate::stops::{self, Stop};

/// The default for `ttl_seconds`.
const TTL_SECONDS: i32 = 600;
const MAX_TTL_SECONDS: i32 = 30 * 86_400;

statement!(
    EXTEND,
    include_str!("extend_hold.sql"),
    [UUIDOID, NUMERICOID, NUMERICOID, JSONBOID, JSONBOID, INT4OID]
);

/// Adds `more_usd` US dollars, or the cost of additional `usage` at the hold's pinned prices, to an
/// open hold. The rules of a reservation apply.
///
/// The hold then lasts at least `ttl_seconds` (default 600) from now. With only `ttl_seconds`, the
/// amount is unchanged. Dollars and usage together mean the same as in a reservation. For a claim's
/// hold, the first usage given before dispatch is the usage of the whole call.
///
/// Returns the fields of `reserve_charge`: admitted, hold_id, service_id, delegated_from, held_usd
/// (the new total), most_usd, reason, code, remaining_usd, max_affordable_units and expires_at.
///
/// A refusal leaves the hold unchanged. The additional codes are `hold_over` (settled, released or
/// expired) and `reserve_anew` (its window has ended, or a new limit applies). A deferred service
/// refuses more money only before dispatch, so a call in flight can continue and a waiting caller
/// can extend the time. Repeating a caller's `idempotency_key` extends only once.
///
/// Errors: P0002 no such hold, 42501 another agent's hold, 22023 invalid argument, 23505 the key
/// was used for another request, 55000 the hold belongs to a sandbox, which extends it
/// automatically.
#[pg_extern(volatile, parallel_unsafe, security_definer)]
#[search_path(pg_catalog, pg_temp)]
fn extend_charge(
    hold_id: Option<Uuid>,
    more_usd: default!(Option<AnyNumeric>, "NULL"),
    usage: default!(Option<RawJsonb>, "NULL"),
    ttl_seconds: default!(Option<i32>, "NULL"),
    idempotency_key: default!(Option<String>, "NULL"),
) -> Result<JsonB, ErrorReport> {
    let hold_id = given("hold_id", hold_id)?;
    let cost = more_cost(more_usd, usage, ttl_seconds)?;
    let ttl_seconds = check_ttl(ttl_seconds)?;
    let acting = caller::acting()?;
    let request = json!({
        "extend": hold_id.to_string(),
        "cost": cost.to_json(),
        "ttl_seconds": ttl_seconds,
    });
    Ok(spi::connect(|session| {
        let (_, work) = Hold::owner(session, hold_id, acting)?;
        // Check stops before the stored response, which would report the request as admitted.
        if let Some(stop) = stops::refusal(work) {
            let hold = Hold::lock(session, hold_id, acting)?;
            return Ok(JsonB(stopped(&hold, &stop)));
        }
        // Lock the key before the hold, in the same order as a reservation.
        let owner = acting.key_owner();
        idempotency::once(session, owner, idempotency_key, request, || {
            let hold = Hold::lock(session, hold_id, acting)?;
            extend(session, &hold, &cost, ttl_seconds)
        })
    })?)
}

fn more_cost(
    more_usd: Option<AnyNumeric>,
    usage: Option<RawJsonb>,
    ttl_seconds: Option<i32>,
) -> Result<Cost, Error> {
    match (&more_usd, &usage, ttl_seconds) {
        (None, None, None) => Err(Error::invalid(
            "more_usd",
            "or usage or ttl_seconds must be given",
        )),
        (None, None, Some(_)) => Ok(Cost::of_amount(Decimal::ZERO)),
        _ => cost::of_arguments("more_usd", more_usd, usage),
    }
}

fn check_ttl(ttl_seconds: Option<i32>) -> Result<i32, Error> {
    let ttl_seconds = ttl_seconds.unwrap_or(TTL_SECONDS);
    if (1..=MAX_TTL_SECONDS).contains(&ttl_seconds) {
        return Ok(ttl_seconds);
    }
    let range = "must be 1 to 2592000 (30 days)";
    Err(Error::invalid("ttl_seconds", range))
}

/// Returns the response and whether to store it under the idempotency key. Refusals are not stored.
fn extend(
    session: &Session,
    hold: &Hold,
    cost: &Cost,
    ttl_seconds: i32,
) -> Result<(Value, bool), Error> {
    let prices = hold.prices_then(session);
    let more = match More::of(hold, cost, prices.as_ref()) {
        Err(error) => {
            let remaining = hold.payer.left(session, hold.service_id);
            return Ok((unpriced(hold, &Reason::from(error), remaining), false));
        }
        Ok(more) => more,
    };
    let widened = widen(session, hold, &more, ttl_seconds);
    if more.most > more.usd {
        unreserved::check("usage", widened.beyond())?;
    }
    let told = widened.answer(hold, &more, prices.as_ref());
    Ok((told, widened.refusal.is_none()))
}

/// The requested increase.
struct More<'a> {
    cost: &'a Cost,
    usd: Decimal,
    /// The increase in the call's upper bound, and at least `usd`.
    most: Decimal,
    /// The hold's total usage after the increase.
    usage: Usage,
}

impl<'a> More<'a> {
    fn of(hold: &Hold, cost: &'a Cost, prices: Option<&Prices>) -> Result<Self, PriceError> {
        let usage = cost.usage().map(|more| hold.usage.plus(more));
        let usd = cost.in_addition_to(&hold.usage, prices)?;
        let most = cost.most(&hold.usage, prices)?.unwrap_or_default();
        Ok(More {
            cost,
            usd,
            most: most.max(usd),
            usage: usage.unwrap_or_else(|| Ok(hold.usage.clone()))?,
        })
    }
}

fn widen(session: &Session, hold: &Hold, more: &More, ttl_seconds: i32) -> Widened {
    let all_usage = more.cost.usage().map(|_| JsonB(more.usage.to_json()));
    let arguments: [DatumWithOid; 6] = [
        hold.id.into(),
        usd::datum(more.usd).into(),
        usd::datum(more.most).into(),
        cost::usage_json(more.cost).into(),
        all_usage.into(),
        ttl_seconds.into(),
    ];
    EXTEND.with(|statement| {
        let rows = statement.rows(session, &arguments);
        Widened::read(&rows.first().expect("a function gives a row"))
    })
}

/// The result of extending the hold.
struct Widened {
    /// Code and reason.
    refusal: Option<(String, String)>,
    scope: String,
    scope_id: Uuid,
    remaining: Option<Decimal>,
    held: Decimal,
    most: Option<Decimal>,
    expires_at: TimestampWithTimeZone,
    /// Set if a deferral caused the refusal.
    deferred_until: Option<TimestampWithTimeZone>,
}

impl Widened {
    /// Reads the columns of extend_hold.sql.
    fn read(row: &Row) -> Self {
        let mut columns = RowReader::of(row);
        let (code, reason) = (columns.optional(), columns.optional());
        Widened {
            refusal: code.zip(reason),
            scope: columns.required(),
            scope_id: columns.required(),
            remaining: usd::optional(&mut columns),
            held: usd::required(&mut columns),
            most: usd::optional(&mut columns),
            expires_at: columns.required(),
            deferred_until: columns.optional(),
        }
    }

    /// Returns how far the call's upper bound exceeds the hold, or zero after a refusal.
    fn beyond(&self) -> Decimal {
        match (&self.refusal, self.most) {
            (None, Some(most)) => most - self.held,
            _ => Decimal::ZERO,
        }
    }

    fn answer(&self, hold: &Hold, more: &More, prices: Option<&Prices>) -> Value {
        let held_for = match self.refusal {
            Some(_) => &hold.usage,
            None => &more.usage,
        };
        let affordable = prices.and_then(|prices| {
            prices.affordable_more(held_for, more.cost.usage(), self.remaining?)
        });
        let mut answer = json!({
            "admitted": self.refusal.is_none(),
            "hold_id": answer::id(Some(hold.id)),
            "service_id": answer::id(Some(hold.service_id)),
            "delegated_from": answer::id(hold.delegated_from),
            "held_usd": answer::usd(Some(self.held)),
            "most_usd": answer::usd(self.most),
            "reason": null,
            "code": null,
            "remaining_usd": answer::usd(self.remaining),
            "max_affordable_units": affordable.as_ref().map(Usage::to_json),
            "expires_at": answer::moment(self.expires_at),
        });
        if let Some((code, reason)) = &self.refusal {
            answer["code"] = json!(code);
            answer["reason"] = json!(reason);
            answer["scope"] = json!(self.scope);
            answer["scope_id"] = answer::id(Some(self.scope_id));
            answer["needed_usd"] = answer::usd(Some(more.usd));
            answer["deferred_until"] = json!(self.deferred_until.map(answer::moment));
        }
        answer
    }
}

/// The refusal for a stop or pause.
fn stopped(hold: &Hold, stop: &Stop) -> Value {
    let mut told = answer::stopped(stop);
    told["hold_id"] = answer::id(Some(hold.id));
    told["service_id"] = answer::id(Some(hold.service_id));
    told["delegated_from"] = answer::id(hold.delegated_from);
    told["held_usd"] = answer::usd(hold.is_open().then_some(hold.amount));
    told["expires_at"] = answer::moment(hold.expires_at);
    told
}

/// The refusal for usage that cannot be priced. No limit is involved.
fn unpriced(hold: &Hold, reason: &Reason, remaining: Option<Decimal>) -> Value {
    json!({
        "admitted": false,
        "hold_id": answer::id(Some(hold.id)),
        "service_id": answer::id(Some(hold.service_id)),
        "delegated_from": answer::id(hold.delegated_from),
        "held_usd": answer::usd(hold.is_open().then_some(hold.amount)),
        "reason": reason.text(),
        "code": reason.code(),
        "scope": "service",
        "scope_id": answer::id(Some(hold.service_id)),
        "needed_usd": null,
        "remaining_usd": answer::usd(remaining),
        "max_affordable_units": null,
        "expires_at": answer::moment(hold.expires_at),
    })
}
