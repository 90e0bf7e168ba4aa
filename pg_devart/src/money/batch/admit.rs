//! Reserves money for the calls of a batch that every limit can afford in full.

use std::collections::BTreeMap;
use std::slice;

use devart_core::choice::{self, Choice};
use devart_core::cost::Cost;
use devart_core::output_cap::Demand;
use devart_core::price::Prices;
use pgrx::JsonB;
use pgrx::datum::Uuid;
use pgrx::prelude::*;
use rust_decimal::Decimal;

use super::limits::{Limit, Limits};
use crate::money::payer::Payer;
use crate::money::take::Deltas;
use crate::money::{cost, prices, usd};
use crate::pg::spi::{self, Session, statement};
use crate::{settings, stops};

statement!(
    PAYERS,
    include_str!("payers.sql"),
    [UUIDARRAYOID, UUIDARRAYOID, UUIDARRAYOID]
);

/// A call that needs a hold.
struct Call {
    /// Its position in the arguments, from 1.
    place: i32,
    service_id: Uuid,
    payer: Payer,
    prices: Prices,
    cost: Cost,
    /// In id order.
    budget_ids: Vec<Uuid>,
}

/// The amount reserved for a call, and the windows that it counts against.
struct Taken {
    amount: Decimal,
    window_id: Uuid,
    budget_window_ids: Vec<Uuid>,
}

impl Call {
    /// Reserves the call's cost in memory. Returns `None` if the call needs the full checks of
    /// `gate`.
    fn take(&self, session: &Session, limits: &mut Limits) -> Option<Taken> {
        let service = limits.services.get(&self.service_id)?;
        let budgets = self.budget_ids.iter().map(|id| limits.budgets.get(id));
        let budgets: Vec<&Limit> = budgets.collect::<Option<_>>()?;
        if service.standing.window_ended || budgets.iter().any(|it| it.standing.window_ended) {
            return None;
        }
        let Choice::Bill(offer) = choice::choose(
            slice::from_ref(&service.standing),
            &self.cost,
            &budgets.iter().map(|it| it.as_budget()).collect::<Vec<_>>(),
            &|_| Some(self.prices.clone()),
            &|_, _| None,
        ) else {
            return None;
        };
        let is_guess = offer.amount.is_zero() && !self.cost.is_free(Some(&self.prices));
        let share = settings::current(session).max_held_share;
        let share = share.filter(|_| self.payer.agent_id.is_some());
        if is_guess || !service.standing.is_held_within(share, offer.amount) {
            return None;
        }
        let taken = Taken {
            amount: offer.amount,
            window_id: service.window_id,
            budget_window_ids: budgets.iter().map(|it| it.window_id).collect(),
        };
        let deltas = Deltas {
            spent: Decimal::ZERO,
            held: offer.amount,
        };
        limits.add(self.service_id, &self.budget_ids, deltas);
        Some(taken)
    }
}

/// Finds each call's budgets, and removes the calls whose task has an unused hold.
fn find_budgets(session: &Session, calls: &mut Vec<Call>) {
    let ids = |of: fn(&Payer) -> Option<Uuid>| -> Vec<_> {
        calls.iter().map(|call| of(&call.payer)).collect()
    };
    let arguments = [
        ids(|payer| Some(payer.project_id)).into(),
        ids(Payer::id).into(),
        ids(Payer::subject_id).into(),
    ];
    let rows = PAYERS.with(|statement| statement.rows(session, &arguments));
    let found: BTreeMap<[Option<Uuid>; 2], [Vec<Uuid>; 2]> = rows
        .iter()
        .map(|row| ([row.get(1), row.get(2)], [row.required(3), row.required(4)]))
        .collect();
    calls.retain_mut(|call| {
        let [budget_ids, held_on] = &found[&[call.payer.id(), call.payer.subject_id()]];
        call.payer.require_known_budgets();
        call.budget_ids.clone_from(budget_ids);
        call.budget_ids.sort_unstable();
        call.budget_ids.dedup();
        !held_on.contains(&call.service_id)
    });
}

fn take_all(session: &Session, mut calls: Vec<Call>) -> Vec<(Call, Taken)> {
    if settings::current(session).limits_held_usd {
        calls.retain(|call| call.payer.agent_id.is_none());
    }
    calls.retain(|call| stops::refusal(call.payer.work(call.service_id)).is_none());
    find_budgets(session, &mut calls);
    let mut limits = Limits::lock(
        session,
        calls.iter().flat_map(|it| it.budget_ids.clone()).collect(),
        calls.iter().map(|it| it.service_id).collect(),
    );
    let take = |call: Call| call.take(session, &mut limits).map(|taken| (call, taken));
    let admitted = calls.into_iter().filter_map(take).collect();
    limits.write(session);
    admitted
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// Increases the held amount of budgets and services for each call that all of them can afford.
    /// The arrays have one element per call. A null in `call_prices` selects the service's own
    /// prices. Returns the holds that the caller must insert. A call without a row is left to
    /// `reserve_model_call`.
    #[expect(clippy::type_complexity, reason = "one name for each column")]
    #[pg_extern(volatile, parallel_unsafe)]
    #[allow(clippy::too_many_arguments)]
    fn take_for_model_calls(
        service_ids: Vec<Uuid>,
        project_ids: Vec<Uuid>,
        agent_ids: Vec<Option<Uuid>>,
        key_ids: Vec<Option<Uuid>>,
        task_ids: Vec<Option<Uuid>>,
        input_units: Vec<String>,
        input_tokens: Vec<i64>,
        output_caps: Vec<Option<i32>>,
        choices: Vec<i32>,
        call_prices: Vec<Option<JsonB>>,
    ) -> TableIterator<
        'static,
        (
            name!(place, i32),
            name!(amount_usd, AnyNumeric),
            name!(usage, Option<JsonB>),
            name!(prices, JsonB),
            name!(window_id, Uuid),
            name!(budget_ids, Vec<Uuid>),
            name!(budget_window_ids, Vec<Uuid>),
        ),
    > {
        let admitted = spi::connect(|session| {
            let mut service_prices = BTreeMap::new();
            let call = |at: usize| {
                let service_id = service_ids[at];
                let prices = match call_prices.get(at)? {
                    Some(JsonB(json)) => Prices::from_json(json),
                    None => service_prices
                        .entry(service_id)
                        .or_insert_with(|| prices::now(session, service_id))
                        .clone(),
                }?;
                let cap = u32::try_from((*output_caps.get(at)?)?).ok()?;
                let demand = Demand {
                    input_unit: input_units.get(at)?,
                    input_tokens: u64::try_from(*input_tokens.get(at)?).ok()?,
                    least: cap,
                    most: Some(cap),
                    choices: u32::try_from(*choices.get(at)?).ok()?,
                };
                // A key has no task. Its element of `task_ids` is its customer.
                let (key_id, subject_id) = (*key_ids.get(at)?, *task_ids.get(at)?);
                Some(Call {
                    place: i32::try_from(at + 1).ok()?,
                    service_id,
                    payer: Payer {
                        agent_id: *agent_ids.get(at)?,
                        task_id: subject_id.filter(|_| key_id.is_none()),
                        attempt: None,
                        project_id: *project_ids.get(at)?,
                        key_id,
                        customer_id: key_id.and(subject_id),
                    },
                    cost: Cost::of_usage(demand.usage(&prices, cap)),
                    prices,
                    budget_ids: Vec::new(),
                })
            };
            take_all(session, (0..service_ids.len()).filter_map(call).collect())
        });
        TableIterator::new(admitted.into_iter().map(|(call, taken)| {
            (
                call.place,
                usd::datum(taken.amount),
                cost::usage_json(&call.cost),
                JsonB(call.prices.to_json()),
                taken.window_id,
                call.budget_ids,
                taken.budget_window_ids,
            )
        }))
    }
}
