//! Charges a known cost without a hold. Money already spent is always recorded. Money about to be
//! spent is checked and charged in one step.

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

/// Charges `amount_usd` (US dollars, rounded up to six decimals) to the service.
///
/// By default the money is already spent, so no limit, stop or service status refuses the charge,
/// even if the agent has since lost or finished the task. Crossing a limit suspends the service.
/// With `spent` false, a hard limit or a stop can refuse the charge, and a fallback is billed if
/// the service is suspended, disabled or over budget.
///
/// An agent may report at most a million dollars at once. More is treated as a mistake, because it
/// would suspend the service for other agents. If an agent names no task, the budgets of all of its
/// running tasks apply.
///
/// Returns success, charged_service_id, delegated, suspended, spent_usd, remaining_usd (null
/// without a hard limit) and reason. A refusal returns success false, because an error would roll
/// back a suspension. Repeating a caller's `idempotency_key` returns the stored response without
/// charging again. Refusals are not stored.
///
/// Errors: P0002 no such service, 42501 the task is not the calling agent's, 22023 invalid or
/// implausible amount, 23505 the key was used for another charge.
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
        // Omit the default value, so that requests stored before this argument existed still match.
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
                may_wait: true,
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
        Verdict::Busy => unreachable!("the request waits for locks"),
    }
}

/// Hides the total spend of all projects on a shared service, unless the caller may see it.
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
