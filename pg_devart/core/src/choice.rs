//! Chooses the service to bill from a fallback chain, or explains why none can be billed.

use rust_decimal::Decimal;

use crate::candidate::{Budget, Candidate, remaining, tightest};
use crate::cost::Cost;
use crate::price::{PriceError, Prices, Usage};
use crate::status::BudgetScope;
use crate::usd::LEAST_USD;

/// Why a service is not billed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reason {
    Suspended,
    Disabled,
    /// The provider asked callers to wait.
    Deferred,
    BudgetExceeded,
    /// A budget other than the service's own is exceeded, such as that of an agent, task or run.
    BudgetOfScopeExceeded(BudgetScope),
    PriceUnknown(String),
    /// The hold exceeds the per-agent share. The scope is `Agent` if this agent already holds too
    /// much, and `Service` if the amount is too large for any agent.
    TooMuchHeld(BudgetScope),
}

impl Reason {
    /// Returns a stable, machine-readable code.
    pub fn code(&self) -> &'static str {
        match self {
            Reason::Suspended => "service_suspended",
            Reason::Disabled => "service_disabled",
            Reason::Deferred => "service_deferred",
            Reason::BudgetExceeded | Reason::BudgetOfScopeExceeded(_) => "budget_exceeded",
            Reason::PriceUnknown(_) => "price_unknown",
            Reason::TooMuchHeld(_) => "too_much_held",
        }
    }

    /// Returns a human-readable message.
    pub fn text(&self) -> String {
        match self {
            Reason::Suspended => "service is suspended".to_owned(),
            Reason::Disabled => "service is disabled".to_owned(),
            Reason::Deferred => "service is deferred: its provider asked to wait".to_owned(),
            Reason::BudgetExceeded => "budget exceeded".to_owned(),
            Reason::BudgetOfScopeExceeded(BudgetScope::Total) => "total budget exceeded".to_owned(),
            Reason::BudgetOfScopeExceeded(scope) => format!("budget of the {scope} exceeded"),
            Reason::PriceUnknown(unit) => {
                format!("price unknown: the service has no price for unit {unit}")
            }
            Reason::TooMuchHeld(BudgetScope::Service) => {
                "the amount exceeds the per-agent share of the service budget".to_owned()
            }
            Reason::TooMuchHeld(_) => "the agent has too much reserved already".to_owned(),
        }
    }

    /// Whether a smaller amount would be admitted.
    pub fn is_for_want_of_money(&self) -> bool {
        matches!(
            self,
            Reason::BudgetExceeded | Reason::BudgetOfScopeExceeded(_) | Reason::TooMuchHeld(_)
        )
    }
}

impl From<PriceError> for Reason {
    fn from(error: PriceError) -> Self {
        match error {
            PriceError::UnknownUnit(unit) => Reason::PriceUnknown(unit),
            // The cost is too large for any budget.
            _ => Reason::BudgetExceeded,
        }
    }
}

/// The most that an agent may hold of a service's budget, and how much of that is still free.
#[derive(Debug, Clone, Copy)]
pub struct Share {
    pub most: Decimal,
    pub room: Decimal,
}

/// A service that can be billed.
#[derive(Debug, Clone)]
pub struct Offer {
    /// The service's index in the chain.
    pub index: usize,
    pub amount: Decimal,
    pub prices: Option<Prices>,
    /// Why the requested service is not billed, if this is a fallback.
    pub instead_because: Option<Reason>,
}

/// The result when no service in the chain can be billed.
#[derive(Debug, Clone)]
pub struct Refusal<Id> {
    /// The requested service's reason, or the agent's own limit if that is what blocks a fallback.
    pub reason: Reason,
    /// The budget that refused, when it was not the service's own.
    pub budget_id: Option<Id>,
    pub scope: BudgetScope,
    /// The cost with the requested service.
    pub needed: Decimal,
    /// The most that any service of the chain could be charged now.
    pub remaining: Decimal,
    /// The usage that `remaining` would buy.
    pub affordable: Option<Usage>,
}

/// The result of [`choose`].
#[derive(Debug)]
pub enum Choice<Id> {
    Bill(Offer),
    Refuse(Refusal<Id>),
}

/// Returns the first service in the chain that is available and has enough budget.
///
/// A missing price refuses the call immediately for the requested service. A fallback without the
/// price is skipped. `share_of` returns the caller's per-agent share for a service and an amount,
/// if one applies.
pub fn choose<Id: Copy>(
    candidates: &[Candidate<Id>],
    cost: &Cost,
    budgets: &[Budget<Id>],
    prices_of: &dyn Fn(Id) -> Option<Prices>,
    share_of: &dyn Fn(&Candidate<Id>, Decimal) -> Option<Share>,
) -> Choice<Id> {
    let mut refusal: Option<Refusal<Id>> = None;
    // A refusal that applies only to this agent, and not to others.
    let mut of_the_agent = None;
    for (index, candidate) in candidates.iter().enumerate() {
        let prices = prices_of(candidate.id);
        let look = Look {
            candidate,
            cost,
            budgets,
            prices: prices.as_ref(),
            share_of,
        };
        match look.judge() {
            Ok(amount) => {
                let instead_because = refusal.map(|refusal| refusal.reason);
                return Choice::Bill(Offer {
                    index,
                    amount,
                    prices,
                    instead_because,
                });
            }
            Err(reason) => {
                if scope(&reason) == BudgetScope::Agent {
                    of_the_agent = Some((reason.clone(), look.budget_id(&reason)));
                }
                let is_final = index == 0 && matches!(reason, Reason::PriceUnknown(_));
                refusal = Some(look.refusal(reason, refusal));
                if is_final {
                    break;
                }
            }
        }
    }
    let refusal = refusal.expect("a chain has a first service");
    Choice::Refuse(match of_the_agent {
        Some((reason, budget_id)) if refusal.reason != Reason::Deferred => Refusal {
            reason,
            budget_id,
            scope: BudgetScope::Agent,
            ..refusal
        },
        _ => refusal,
    })
}

/// The evaluation of one service in the chain.
struct Look<'a, Id> {
    candidate: &'a Candidate<Id>,
    cost: &'a Cost,
    budgets: &'a [Budget<Id>],
    prices: Option<&'a Prices>,
    share_of: &'a dyn Fn(&Candidate<Id>, Decimal) -> Option<Share>,
}

impl<Id: Copy> Look<'_, Id> {
    /// Returns the amount to hold. A zero estimate for a service whose calls cost money is only a
    /// guess. It becomes the smallest amount, so that an exhausted limit refuses it.
    fn amount(&self) -> Result<Decimal, PriceError> {
        let amount = self.cost.estimate(self.prices)?;
        let is_guess = amount.is_zero() && self.candidate.costs && !self.cost.is_free(self.prices);
        Ok(if is_guess { LEAST_USD } else { amount })
    }

    /// Returns the amount to charge, or the reason for refusing it.
    fn judge(&self) -> Result<Decimal, Reason> {
        let amount = self.amount()?;
        if self.candidate.is_disabled() {
            return Err(Reason::Disabled);
        }
        // A free call is allowed even when the limit is exhausted.
        if self.candidate.is_suspended() && !amount.is_zero() {
            return Err(Reason::Suspended);
        }
        if self.candidate.is_deferred() {
            return Err(Reason::Deferred);
        }
        if self
            .candidate
            .room()
            .is_some_and(|room| is_over(amount, room))
        {
            return Err(Reason::BudgetExceeded);
        }
        match tightest(self.budgets) {
            Some((budget, room)) if is_over(amount, room) => {
                Err(Reason::BudgetOfScopeExceeded(budget.scope))
            }
            _ => self.judge_share(amount),
        }
    }

    fn judge_share(&self, amount: Decimal) -> Result<Decimal, Reason> {
        match (self.share_of)(self.candidate, amount) {
            Some(share) if is_over(amount, share.most) => {
                Err(Reason::TooMuchHeld(BudgetScope::Service))
            }
            Some(share) if is_over(amount, share.room) => {
                Err(Reason::TooMuchHeld(BudgetScope::Agent))
            }
            _ => Ok(amount),
        }
    }

    /// Merges this service's refusal into that of the earlier services. Keeps the earliest reason
    /// and the largest remaining amount.
    fn refusal(&self, reason: Reason, before: Option<Refusal<Id>>) -> Refusal<Id> {
        let (remaining, affordable) = self.remaining(&reason, before.is_none());
        match before {
            Some(before) if before.remaining >= remaining => before,
            Some(before) => Refusal {
                remaining,
                affordable,
                ..before
            },
            None => Refusal {
                budget_id: self.budget_id(&reason),
                scope: scope(&reason),
                needed: self.amount().unwrap_or_default(),
                reason,
                remaining,
                affordable,
            },
        }
    }

    /// Returns the remaining amount and the usage that it buys, or zero if no amount would be
    /// admitted.
    fn remaining(&self, reason: &Reason, was_asked_for: bool) -> (Decimal, Option<Usage>) {
        // The caller could pass dollars instead, which needs no price. That helps only with the
        // requested service, because such a call would not reach a fallback.
        let is_for_want_of_a_price =
            was_asked_for && matches!(reason, Reason::PriceUnknown(_)) && self.candidate.serves();
        if !reason.is_for_want_of_money() && !is_for_want_of_a_price {
            return (Decimal::ZERO, None);
        }
        let share = (self.share_of)(self.candidate, self.amount().unwrap_or(Decimal::MAX));
        let rooms = [self.candidate.room(), share.map(|share| share.room)];
        let room = rooms.into_iter().flatten().min();
        let remaining = remaining(room, self.budgets).unwrap_or_default();
        let affordable = self
            .prices
            .and_then(|prices| prices.affordable(self.cost.usage(), remaining));
        (remaining, affordable)
    }

    fn budget_id(&self, reason: &Reason) -> Option<Id> {
        let is_scope = matches!(reason, Reason::BudgetOfScopeExceeded(_));
        tightest(self.budgets)
            .filter(|_| is_scope)
            .map(|(budget, _)| budget.id)
    }
}

/// Whether `amount` exceeds `room`. Zero always fits, even if the limit is overdrawn.
fn is_over(amount: Decimal, room: Decimal) -> bool {
    amount > room.max(Decimal::ZERO)
}

fn scope(reason: &Reason) -> BudgetScope {
    match reason {
        Reason::BudgetOfScopeExceeded(scope) | Reason::TooMuchHeld(scope) => *scope,
        _ => BudgetScope::Service,
    }
}

#[cfg(test)]
mod tests;
