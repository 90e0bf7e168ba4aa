//! Which service of a chain is billed, or why none is.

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
    /// Its provider asked to be left alone for a while.
    Deferred,
    BudgetExceeded,
    /// The budget of an agent, task, run or user.
    BudgetOfScopeExceeded(BudgetScope),
    PriceUnknown(String),
    /// More than an agent may have set aside at once: of the scope `Agent` when this one has too
    /// much already, and `Service` when none could have as much as is asked for.
    TooMuchHeld(BudgetScope),
}

impl Reason {
    /// Stable: made for programs.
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

    /// Made for people.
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
            // Too much for any budget.
            _ => Reason::BudgetExceeded,
        }
    }
}

/// How much an agent may have set aside of a service, and how much more it may.
#[derive(Debug, Clone, Copy)]
pub struct Share {
    pub most: Decimal,
    pub room: Decimal,
}

/// A service that can be billed.
#[derive(Debug, Clone)]
pub struct Offer {
    /// Its place in the chain.
    pub index: usize,
    pub amount: Decimal,
    pub prices: Option<Prices>,
    /// Why the service that was asked for is not billed itself.
    pub instead_because: Option<Reason>,
}

/// Nobody in the chain can be billed.
#[derive(Debug, Clone)]
pub struct Refusal<Id> {
    /// Of the service that was asked for; or what keeps only this agent from a substitute's money.
    pub reason: Reason,
    /// The budget that refused, when it was not the service's own.
    pub budget_id: Option<Id>,
    pub scope: BudgetScope,
    /// What it would have cost with the service that was asked for.
    pub needed: Decimal,
    /// The most that any service of the chain could be charged now.
    pub remaining: Decimal,
    /// How much usage that would be.
    pub affordable: Option<Usage>,
}

/// What a chain can be asked.
#[derive(Debug)]
pub enum Choice<Id> {
    Bill(Offer),
    Refuse(Refusal<Id>),
}

/// Goes through the chain and takes the first service that is in service and can pay. A price that
/// the service that was asked for does not have refuses at once; a substitute without that price is
/// passed over. `share_of`: what limits who asks for so much of a service, if anything does.
pub fn choose<Id: Copy>(
    candidates: &[Candidate<Id>],
    cost: &Cost,
    budgets: &[Budget<Id>],
    prices_of: &dyn Fn(Id) -> Option<Prices>,
    share_of: &dyn Fn(&Candidate<Id>, Decimal) -> Option<Share>,
) -> Choice<Id> {
    let mut refusal: Option<Refusal<Id>> = None;
    // Why this agent is refused where another would be served.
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

/// One look at one service.
struct Look<'a, Id> {
    candidate: &'a Candidate<Id>,
    cost: &'a Cost,
    budgets: &'a [Budget<Id>],
    prices: Option<&'a Prices>,
    share_of: &'a dyn Fn(&Candidate<Id>, Decimal) -> Option<Share>,
}

impl<Id: Copy> Look<'_, Id> {
    /// What is asked for. Who says nothing of a service whose calls cost something has only
    /// guessed, and a limit that is spent must refuse it.
    fn amount(&self) -> Result<Decimal, PriceError> {
        let amount = self.cost.estimate(self.prices)?;
        let is_guess = amount.is_zero() && self.candidate.costs && !self.cost.is_free(self.prices);
        Ok(if is_guess { LEAST_USD } else { amount })
    }

    /// What would be charged, or why it cannot be.
    fn judge(&self) -> Result<Decimal, Reason> {
        let amount = self.amount()?;
        if self.candidate.is_disabled() {
            return Err(Reason::Disabled);
        }
        // What is free stays free at a spent limit.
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

    /// Adds this service's refusal to that of the ones before it: theirs is the reason, the best of
    /// all is what remains.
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

    /// Nothing where no amount would be admitted; else what is left, and the usage that it buys.
    fn remaining(&self, reason: &Reason, was_asked_for: bool) -> (Decimal, Option<Usage>) {
        // Who names dollars instead needs no price, but would not be passed on to a substitute.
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

/// What costs nothing is never too much, also for a limit that is overdrawn.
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
