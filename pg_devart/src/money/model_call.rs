//! Holding and settling the money of a model call, for sql/idempotent/gateway.

use devart_core::cost::Cost;
use devart_core::output_cap::Demand;
use devart_core::price::{Prices, Usage};
use pgrx::JsonB;
use pgrx::datum::Uuid;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use rust_decimal::Decimal;
use serde_json::{Value, json};

use super::gate::{Ask, Purpose, Verdict};
use super::hold::Hold;
use super::payer::Payer;
use super::reserve::{self, Terms};
use super::{answer, cost, prices, settle};
use crate::error::{Error, given};
use crate::pg::raw_json::RawJsonb;
use crate::pg::spi::{self, Session, statement};
use crate::pg::subtransaction;

/// How many times to lower the cap to the remaining budget while concurrent calls keep taking it
/// first. After that, the lowest cap is tried.
const LOWERINGS: u32 = 3;

statement!(UNUSED, include_str!("unused_holds.sql"), [UUIDOID, UUIDOID]);
statement!(
    MEMBER_BUDGET,
    "select devart_private.member_budget(k.project_id, k.user_id)
     from devart.gateway_keys k where k.id = $1",
    [UUIDOID]
);
statement!(
    CUSTOMER_BUDGET,
    "select devart_private.customer_budget($1, $2)",
    [UUIDOID, TEXTOID]
);

/// A request to hold money for a call of one model.
struct Call<'a> {
    session: &'a Session,
    service_id: Uuid,
    /// The model that the client asked for.
    asked_id: Uuid,
    payer: Payer,
    demand: Demand<'a>,
    prices: Prices,
    ttl_seconds: f64,
    tags: Option<Value>,
}

impl Call<'_> {
    /// Reserves the call's money. A refusal is rolled back, which keeps the task's unused holds and
    /// releases all locks, because a fallback may come earlier in the lock order.
    fn reserve(mut self) -> Result<Value, Error> {
        if let Some(key_id) = self.payer.key_id {
            MEMBER_BUDGET.with(|statement| statement.rows(self.session, &[key_id.into()]).len());
        }
        let customer = self
            .tags
            .as_ref()
            .and_then(|it| it["devart:customer"].as_str());
        if let Some(customer) = customer {
            let arguments = [self.payer.project_id.into(), customer.into()];
            self.payer.customer_id =
                CUSTOMER_BUDGET.with(|it| it.rows(self.session, &arguments).first()?.get(1));
        }
        let mut result = None;
        subtransaction::keep_if_some(|| {
            let answer = result.insert(self.reserve_highest_cap());
            matches!(answer, Ok(answer) if answer["admitted"] == true).then_some(())
        });
        result.expect("it was tried")
    }

    fn reserve_highest_cap(&self) -> Result<Value, Error> {
        let granted = self.release_unused_holds();
        let wanted = self.demand.wanted(&self.prices);
        let most = wanted.unwrap_or_default();
        let floor = self.demand.floor(most);
        let (mut cap, mut lowerings) = (most, 0);
        loop {
            let cost = self.cost(cap);
            let ask = self.ask(&cost, granted);
            let refused = match ask.decide()? {
                Verdict::Admitted(mut admission) => {
                    admission.delegated_from =
                        Some(self.asked_id).filter(|id| *id != self.service_id);
                    let (hold_id, _) = reserve::hold(&ask, &admission, self.terms());
                    return Ok(json!({
                        "admitted": true,
                        "call_id": answer::id(Some(hold_id)),
                        "output_cap": wanted.map(|_| cap).filter(|cap| *cap > 0),
                    }));
                }
                Verdict::Refused(refused) => refused,
                Verdict::Stopped(stop) => return Ok(answer::stopped(&stop)),
                Verdict::Busy => unreachable!("the request waits for locks"),
            };
            if cap == floor || !refused.refusal.reason.is_for_want_of_money() {
                let mut answer = answer::not_admitted(&refused);
                answer["least_usd"] = self.usd(floor);
                answer["needed_usd"] = self.usd(self.demand.to_approve(most));
                return Ok(answer);
            }
            let left = refused.refusal.remaining.max(granted);
            let affordable = self.demand.affordable(&self.prices, left, cap - 1);
            cap = match lowerings < LOWERINGS {
                true => affordable.max(floor),
                false => floor,
            };
            lowerings += 1;
        }
    }

    /// Releases the task's claim and approval holds on this model, so that the call can use their
    /// money. Returns the amount.
    fn release_unused_holds(&self) -> Decimal {
        let Some(task_id) = self.payer.task_id else {
            return Decimal::ZERO;
        };
        let (holds, amounts): (Vec<Uuid>, Vec<Decimal>) = UNUSED.with(|statement| {
            let rows = statement.rows(self.session, &[task_id.into(), self.service_id.into()]);
            rows.iter().map(|row| reserve::granted_hold(&row)).unzip()
        });
        if !holds.is_empty() {
            reserve::give_back(&self.ask(&self.cost(0), Decimal::ZERO), holds);
        }
        amounts.into_iter().sum()
    }

    fn cost(&self, cap: u32) -> Cost {
        Cost::of_usage(self.demand.usage(&self.prices, cap))
    }

    fn usd(&self, cap: u32) -> Value {
        answer::usd(self.cost(cap).at(Some(&self.prices)).ok())
    }

    fn ask<'a>(&'a self, cost: &'a Cost, granted: Decimal) -> Ask<'a> {
        Ask {
            session: self.session,
            service_id: self.service_id,
            cost,
            payer: self.payer,
            purpose: Purpose::ModelCall,
            granted,
            with_prices: true,
            may_wait: true,
        }
    }

    fn terms(&self) -> Terms<'_> {
        Terms {
            ttl_seconds: self.ttl_seconds,
            follows_lease: false,
            dispatched: true,
            idempotency_key: None,
            tags: self.tags.as_ref(),
        }
    }
}

/// Settles a locked hold from the units of `usage` that have a price.
///
/// # Errors
/// Those of [`settle::settle_once`].
pub fn settle_usage(session: &Session, hold: &Hold, usage: &Usage) -> Result<Value, Error> {
    let prices = hold.prices.clone().unwrap_or_default();
    let (billable, unpriced) = prices.billable(usage);
    let cost = Cost::of_usage(billable);
    // If an operator has already settled the hold, keep that settlement.
    let mut answer = match hold.settlement.as_ref().and_then(|it| it.get("answer")) {
        Some(answer) => answer.clone(),
        None => settle::settle_once(session, hold, &cost)?,
    };
    if !unpriced.is_empty() {
        answer["unpriced"] = unpriced.into();
    }
    Ok(answer)
}

fn count<T: TryFrom<i64>>(name: &'static str, value: Option<i64>) -> Result<T, Error> {
    T::try_from(given(name, value)?).map_err(|_| Error::invalid(name, "must be 0 or more"))
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// Holds money on exactly this service, for the input and for the highest output cap between
    /// `least_output` and `most_output` that all limits can afford.
    ///
    /// Returns admitted, call_id (the hold's id) and output_cap. A refusal has the fields of
    /// `reserve_charge` plus least_usd, the cost at the lowest cap.
    #[pg_extern(volatile, parallel_unsafe)]
    #[allow(clippy::too_many_arguments)]
    fn reserve_model_call(
        service_id: Option<Uuid>,
        asked_id: Option<Uuid>,
        agent_id: Option<Uuid>,
        task_id: Option<Uuid>,
        attempt: Option<i32>,
        input_unit: Option<String>,
        input_tokens: Option<i64>,
        least_output: Option<i32>,
        most_output: Option<i32>,
        choices: Option<i32>,
        ttl_seconds: Option<f64>,
        key_id: default!(Option<Uuid>, "NULL"),
        tags: default!(Option<JsonB>, "NULL"),
    ) -> Result<JsonB, ErrorReport> {
        let service_id = given("service_id", service_id)?;
        let input_unit = given("input_unit", input_unit)?;
        let most = most_output.map(|most| count("most_output", Some(most.into())));
        let demand = Demand {
            input_unit: &input_unit,
            input_tokens: count("input_tokens", input_tokens)?,
            least: count("least_output", least_output.map(i64::from))?,
            most: most.transpose()?,
            choices: count("choices", choices.map(i64::from))?,
        };
        Ok(spi::connect(|session| {
            let call = Call {
                session,
                service_id,
                asked_id: given("asked_id", asked_id)?,
                payer: Payer::new(session, agent_id, key_id, task_id, attempt),
                tags: tags.map(|JsonB(json)| json),
                demand,
                prices: prices::now(session, service_id).unwrap_or_default(),
                ttl_seconds: given("ttl_seconds", ttl_seconds)?,
            };
            call.reserve().map(JsonB)
        })?)
    }

    /// Settles the hold of a model call from the provider's usage. Returns the fields of
    /// `settle_charge`, plus `unpriced` if any units have no price.
    #[pg_extern(volatile, parallel_unsafe)]
    fn settle_model_call(hold_id: Uuid, usage: RawJsonb) -> Result<JsonB, ErrorReport> {
        let usage = cost::usage_of(&usage)?;
        Ok(spi::connect(|session| {
            let hold = Hold::lock_unchecked(session, hold_id)?;
            settle_usage(session, &hold, &usage).map(JsonB)
        })?)
    }
}
