//! Charging a cost that is known: what is spent already is written down, and what is not yet is
//! held and settled in one step.

use devart_core::cost::Cost;
use devart_core::status::ChargeKind;
use pgrx::JsonB;
use pgrx::datum::Uuid;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use rust_decimal::Decimal;
use serde_json::{Value, json};

use super::gate::{Admission, Ask, Purpose, Verdict};
use super::ledger::{Entry, Place};
use super::payer::Payer;
use super::{answer, idempotency, unreserved, usd};
use crate::caller;
use crate::error::{Error, given};
use crate::pg::spi::{self, Session, statement};

statement!(
    IS_HIDDEN,
    "select from devart.service_registry s
     where s.id = $1 and case when s.shared then not devart.reads_shared_costs() end",
    [UUIDOID]
);

/// Charges `amount_usd` (US dollars, rounded up to six decimals) to the service. That money is
/// gone: no limit, stop or state of the service refuses it, also when the agent has lost or ended
/// the task by now, and what crosses a limit suspends. With `spent` false it is about to be, at a
/// cost that is known: that is refused where a hard limit has no room or people stopped it, and
/// goes to a substitute when the service is suspended, disabled or cannot pay.
///
/// An agent is believed up to a million dollars at once: more is a mistake, which would stop the
/// service for the others.
///
/// Answers success, charged_service_id, delegated, suspended, spent_usd, remaining_usd (null: no
/// hard limit), reason. An agent that names no task spends for all that it has in hand: the budgets
/// of all of them apply. A refusal is an answer with success false, not an error: an error would
/// roll back a suspension. The same `idempotency_key` from the same caller charges once and is
/// answered the same; a refusal is not remembered.
/// Errors: P0002 no such service, 42501 the task is not the calling agent's, 22023 no amount that
/// makes sense or that is believed, 23505 the key was used for another charge.
#[pg_extern(volatile, parallel_unsafe, security_definer)]
#[search_path(pg_catalog, pg_temp)]
fn charge_service(
    service_id: Option<Uuid>,
    amount_usd: Option<AnyNumeric>,
    task_id: default!(Option<Uuid>, "NULL"),
    idempotency_key: default!(Option<String>, "NULL"),
    spent: default!(Option<bool>, "true"),
) -> Result<JsonB, ErrorReport> {
    let service_id = given("service_id", service_id)?;
    let amount_usd = given("amount_usd", amount_usd)?;
    let spent = given("spent", spent)?;
    let amount = usd::argument("amount_usd", &amount_usd)?;
    let cost = Cost::of_amount(amount);
    let acting = caller::acting()?;
    let (agent, owner) = (acting.on(task_id)?, acting.key_owner());
    Ok(spi::connect(|session| {
        let mut request = json!({
            "charge": service_id.to_string(),
            "cost": cost.to_json(),
            "task_id": answer::id(task_id),
        });
        // Only then: requests that were kept before there was a choice are the same request.
        if !spent {
            request["spent"] = false.into();
        }
        let (purpose, payer) = match spent {
            true => (Purpose::Spent, Payer::of_spent(session, agent, task_id)?),
            false => (Purpose::Spend, Payer::check(session, agent, task_id, None)?),
        };
        idempotency::once(session, owner, idempotency_key.clone(), request, || {
            if spent {
                unreserved::check("amount_usd", amount)?;
            } else {
                payer.require_active(session);
            }
            let ask = Ask {
                session,
                service_id,
                cost: &cost,
                payer,
                purpose,
                granted: Decimal::ZERO,
                with_prices: false,
                patient: true,
            };
            charge(&ask, idempotency_key.as_deref())
        })
    })?)
}

fn charge(ask: &Ask, key: Option<&str>) -> Result<(Value, bool), Error> {
    match ask.decide()? {
        Verdict::Admitted(admission) => {
            record(ask.session, &admission, &ask.payer, key);
            let answer = answer::charged(&admission);
            Ok((hide_shared(ask.session, admission.service_id, answer), true))
        }
        Verdict::Refused(refused) => {
            let answer = answer::not_charged(&refused);
            Ok((hide_shared(ask.session, ask.service_id, answer), false))
        }
        Verdict::Stopped(stop) => Ok((answer::charge_stopped(&stop), false)),
        Verdict::Busy => unreachable!("a patient request waits"),
    }
}

/// Leaves out what all projects together have spent on a shared service.
fn hide_shared(session: &Session, service_id: Uuid, mut answer: Value) -> Value {
    if IS_HIDDEN.with(|statement| !statement.rows(session, &[service_id.into()]).is_empty()) {
        answer["spent_usd"] = Value::Null;
    }
    answer
}

fn record(session: &Session, admission: &Admission, payer: &Payer, key: Option<&str>) {
    let place = Place {
        service_id: admission.service_id,
        window_id: admission.window_id,
        budget_window_ids: &admission.budgets.window_ids,
        payer,
        delegated_from: admission.delegated_from,
    };
    place.record(
        session,
        Entry {
            kind: ChargeKind::Settle,
            amount: admission.amount,
            usage: None,
            hold_id: None,
            idempotency_key: key,
        },
    );
}
