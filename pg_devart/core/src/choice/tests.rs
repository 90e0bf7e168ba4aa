//! The rules of a chain: who is billed, who stands in, and what a refusal says.

use serde_json::json;

use super::*;
use crate::status::ServiceState;

/// A service that has spent nothing, with a hard limit.
fn service(id: &'static str, limit: i64) -> Candidate<&'static str> {
    Candidate {
        id,
        status: ServiceState::Active,
        spent: Decimal::ZERO,
        held: Decimal::ZERO,
        limit: Some(limit.into()),
        next_alert: None,
        window_ended: false,
        costs: false,
        deferred_until: None,
    }
}

fn with_status(id: &'static str, status: ServiceState) -> Candidate<&'static str> {
    Candidate {
        status,
        ..service(id, 100)
    }
}

/// A hard limit of which this much is left.
fn budget(id: &'static str, scope: BudgetScope, room: i64) -> Budget<&'static str> {
    Budget {
        id,
        scope,
        hard_limit: true,
        limit: room.into(),
        used: Decimal::ZERO,
    }
}

/// As the function of this name, for callers whom nothing limits.
fn choose(
    candidates: &[Candidate<&'static str>],
    cost: &Cost,
    budgets: &[Budget<&'static str>],
    prices_of: &dyn Fn(&'static str) -> Option<Prices>,
) -> Choice<&'static str> {
    super::choose(candidates, cost, budgets, prices_of, &|_, _| None)
}

fn dollars(amount: i64) -> Cost {
    Cost::of_amount(amount.into())
}

fn requests(count: i64) -> Cost {
    let usage = Usage::from_json(&json!({"request": count})).expect("usage");
    Cost::new("amount_usd", None, Some(usage)).expect("a cost")
}

fn billed(choice: Choice<&'static str>) -> Offer {
    match choice {
        Choice::Bill(offer) => offer,
        Choice::Refuse(refusal) => panic!("refused: {refusal:?}"),
    }
}

fn refused(choice: Choice<&'static str>) -> Refusal<&'static str> {
    match choice {
        Choice::Refuse(refusal) => refusal,
        Choice::Bill(offer) => panic!("billed: {offer:?}"),
    }
}

fn no_prices(_: &'static str) -> Option<Prices> {
    None
}

#[test]
fn requested_service_is_billed_up_to_its_limit() {
    let offer = billed(choose(&[service("dear", 5)], &dollars(5), &[], &no_prices));
    assert_eq!((offer.index, offer.instead_because), (0, None));
}

#[test]
fn first_affordable_fallback_is_billed_with_the_requested_services_reason() {
    let chain = [
        with_status("asked for", ServiceState::Suspended),
        with_status("out of service", ServiceState::Disabled),
        service("too small", 1),
        service("large", 9),
    ];
    let offer = billed(choose(&chain, &dollars(5), &[], &no_prices));
    assert_eq!(
        (offer.index, offer.instead_because),
        (3, Some(Reason::Suspended))
    );
}

#[test]
fn refusal_reports_the_largest_remaining_amount_in_the_chain() {
    let chain = [service("dear", 1), service("cheap", 4), service("small", 2)];
    let refusal = refused(choose(&chain, &dollars(5), &[], &no_prices));
    assert_eq!(refusal.reason, Reason::BudgetExceeded);
    assert_eq!((refusal.needed, refusal.remaining), (5.into(), 4.into()));
    assert_eq!(
        (refusal.scope, refusal.budget_id),
        (BudgetScope::Service, None)
    );
}

#[test]
fn disabled_service_reports_zero_remaining() {
    let chain = [with_status("asked for", ServiceState::Disabled)];
    let refusal = refused(choose(&chain, &dollars(5), &[], &no_prices));
    assert_eq!(
        (refusal.reason, refusal.remaining),
        (Reason::Disabled, Decimal::ZERO)
    );
}

#[test]
fn refusal_names_the_tightest_budget() {
    let budgets = [
        budget("of the task", BudgetScope::Task, 4),
        budget("of the agent", BudgetScope::Agent, 3),
    ];
    let refusal = refused(choose(
        &[service("dear", 9)],
        &dollars(5),
        &budgets,
        &no_prices,
    ));
    assert_eq!(refusal.reason.text(), "budget of the agent exceeded");
    assert_eq!(
        (refusal.scope, refusal.budget_id),
        (BudgetScope::Agent, Some("of the agent"))
    );
    assert_eq!(refusal.remaining, 3.into());
}

#[test]
fn missing_price_of_the_requested_service_refuses_immediately() {
    let cheap_has_one = |id| match id {
        "cheap" => Prices::from_json(&json!({"request": 1})),
        _ => None,
    };
    let chain = [service("dear", 9), service("cheap", 9)];
    let refusal = refused(choose(&chain, &requests(2), &[], &cheap_has_one));
    assert_eq!(refusal.reason, Reason::PriceUnknown("request".to_owned()));
    assert_eq!(refusal.reason.code(), "price_unknown");
    assert_eq!(refusal.remaining, 9.into(), "for who names dollars");
    let suspended = [with_status("dear", ServiceState::Suspended)];
    let refusal = refused(choose(&suspended, &requests(2), &[], &no_prices));
    assert_eq!(refusal.remaining, Decimal::ZERO);
}

#[test]
fn fallback_without_the_price_is_skipped() {
    let middle_has_none = |id| match id {
        "middle" => None,
        _ => Prices::from_json(&json!({"request": 1})),
    };
    let chain = [
        service("first", 1),
        service("middle", 9),
        service("last", 9),
    ];
    let offer = billed(choose(&chain, &requests(2), &[], &middle_has_none));
    assert_eq!((offer.index, offer.amount), (2, 2.into()));
}

#[test]
fn refusal_reports_the_affordable_usage() {
    let priced = |_| Prices::from_json(&json!({"request": 2}));
    let refusal = refused(choose(&[service("dear", 5)], &requests(4), &[], &priced));
    let affordable = refusal.affordable.expect("it has a price").to_json();
    assert_eq!(affordable, json!({"request": 2}));
}

#[test]
fn usage_that_overflows_the_amount_exceeds_any_budget() {
    let priced = |_| Prices::from_json(&json!({"request": 1}));
    let absurd = requests(1_000_000_000_000);
    let refusal = refused(choose(&[service("dear", 5)], &absurd, &[], &priced));
    assert_eq!(refusal.reason, Reason::BudgetExceeded);
}

#[test]
fn free_usage_is_admitted_on_an_overdrawn_budget() {
    let mut overdrawn = service("model", 100);
    overdrawn.held = 150.into();
    let offer = billed(choose(&[overdrawn.clone()], &dollars(0), &[], &|_| None));
    assert_eq!(offer.amount, Decimal::ZERO);
    refused(choose(&[overdrawn], &dollars(1), &[], &|_| None));
    let budgets = [budget("task", BudgetScope::Task, -5)];
    billed(choose(
        &[service("model", 100)],
        &dollars(0),
        &budgets,
        &|_| None,
    ));
    refused(choose(
        &[service("model", 100)],
        &dollars(1),
        &budgets,
        &|_| None,
    ));
}

#[test]
fn free_usage_is_admitted_on_an_exhausted_service() {
    let suspended = with_status("first", ServiceState::Suspended);
    let chain = [suspended, service("substitute", 10)];
    let offer = billed(choose(&chain, &dollars(0), &[], &|_| None));
    assert_eq!((offer.index, offer.amount), (0, Decimal::ZERO));
    let disabled = [with_status("first", ServiceState::Disabled)];
    let refusal = refused(choose(&disabled, &dollars(0), &[], &|_| None));
    assert_eq!(refusal.reason, Reason::Disabled);
}

#[test]
fn hold_above_the_share_is_refused_or_goes_to_the_fallback() {
    let share_of = |candidate: &Candidate<&'static str>, _: Decimal| {
        let (most, room) = (50.into(), 20.into());
        (candidate.id == "first").then_some(Share { most, room })
    };
    let take = |chain: &[Candidate<&'static str>], amount: i64| {
        super::choose(chain, &dollars(amount), &[], &no_prices, &share_of)
    };
    let alone = [service("first", 100)];
    billed(take(&alone, 20));
    let refusal = refused(take(&alone, 21));
    assert_eq!(refusal.reason, Reason::TooMuchHeld(BudgetScope::Agent));
    assert_eq!(refusal.remaining, 20.into());
    let refusal = refused(take(&alone, 51));
    assert_eq!(refusal.reason, Reason::TooMuchHeld(BudgetScope::Service));
    let chain = [service("first", 100), service("second", 100)];
    assert_eq!(billed(take(&chain, 51)).index, 1);
}

#[test]
fn refusal_names_the_agent_limit_that_blocks_the_fallback() {
    let share_of = |_: &Candidate<&'static str>, _: Decimal| {
        let (most, room) = (50.into(), 2.into());
        Some(Share { most, room })
    };
    let chain = [service("poor", 1), service("rich", 100)];
    let refusal = refused(super::choose(
        &chain,
        &dollars(5),
        &[],
        &no_prices,
        &share_of,
    ));
    assert_eq!(refusal.reason, Reason::TooMuchHeld(BudgetScope::Agent));
    assert_eq!(
        (refusal.scope, refusal.remaining),
        (BudgetScope::Agent, 2.into())
    );
    let own = [budget("of the agent", BudgetScope::Agent, 3)];
    let refusal = refused(choose(&chain, &dollars(5), &own, &no_prices));
    assert_eq!(
        (refusal.scope, refusal.budget_id),
        (BudgetScope::Agent, Some("of the agent"))
    );
}

#[test]
fn zero_estimate_reserves_the_minimum_unless_usage_is_free() {
    let costly = |limit| Candidate {
        costs: true,
        ..service("model", limit)
    };
    let offer = billed(choose(&[costly(5)], &dollars(0), &[], &no_prices));
    assert_eq!(offer.amount, LEAST_USD);
    let spent = refused(choose(&[costly(0)], &dollars(0), &[], &no_prices));
    assert_eq!(spent.reason, Reason::BudgetExceeded);
    assert_eq!(spent.needed, LEAST_USD);
    let price = |usd: i64| move |_| Prices::from_json(&json!({"request": usd}));
    let free = billed(choose(&[costly(0)], &requests(3), &[], &price(0)));
    assert_eq!(free.amount, Decimal::ZERO, "its price says so");
    refused(choose(&[costly(0)], &requests(0), &[], &price(1)));
}

#[test]
fn deferred_service_is_skipped_for_its_fallback() {
    let deferred = Candidate {
        deferred_until: Some(1),
        ..service("one", 100)
    };
    let alone = choose(std::slice::from_ref(&deferred), &dollars(0), &[], &|_| None);
    assert_eq!(refused(alone).reason, Reason::Deferred, "what is free, too");
    let offer = billed(choose(
        &[deferred, service("two", 100)],
        &dollars(1),
        &[],
        &|_| None,
    ));
    assert_eq!(
        (offer.index, offer.instead_because),
        (1, Some(Reason::Deferred))
    );
}
