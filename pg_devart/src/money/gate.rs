//! The gate admits or refuses a request for money, and takes the money in the same step.
//!
//! It tries three paths, cheapest first:
//! 1. `take_at_once`: one conditional update, if only the service's own budget applies and it has
//!    no fallback.
//! 2. `take_unlocked`: reads the fallback chain without locks, and conditionally updates the chosen
//!    service.
//! 3. `take_locked`: locks the whole chain in id order, opens new windows, releases expired holds,
//!    and makes the final decision.
//!
//! The second path runs in a subtransaction. A failed conditional update can leave its row locked,
//! and other rows of the chain may come earlier in the lock order.

use devart_core::candidate::remaining;
use devart_core::choice::{self, Choice, Offer, Reason, Share};
use devart_core::cost::Cost;
use devart_core::price::{Prices, Usage};
use devart_core::status::BudgetScope;
use pgrx::datum::Uuid;
use rust_decimal::Decimal;

use super::budgets::Budgets;
use super::candidate::{self, Candidate};
use super::excess;
use super::ledger::Place;
use super::payer::Payer;
use super::prices;
use super::share;
use super::take::{self, Conditions, Deltas, Taken};
use crate::caller;
use crate::error::Error;
use crate::pg::spi::{Session, statement};
use crate::pg::subtransaction;
use crate::settings;
use crate::stops::{self, Stop, Work};

statement!(
    LOCK,
    "select devart_private.lock_services($1, $2)",
    [UUIDARRAYOID, BOOLOID]
);
statement!(
    EXPIRE,
    "select devart_private.expire_holds_of($1, $2)",
    [UUIDARRAYOID, UUIDARRAYOID]
);
statement!(
    ANY_DUE,
    "select from devart.holds h
     where h.status = 'HELD' and not h.dispatched and h.expires_at <= now() limit 1",
    []
);

/// The purpose of a request for money.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// A known cost that is about to be spent.
    Spend,
    /// A cost that was already spent. It is never refused or billed to a fallback.
    Spent,
    /// For a call that is about to be made.
    Hold,
    /// Like `Hold`, but without fallbacks, because the gateway calls the model that is billed.
    ModelCall,
    /// For a task that is to be claimed later.
    Promise,
}

impl Purpose {
    /// Whether a deferred service refuses the request. Deferral blocks only holds for calls.
    fn waits_for_the_provider(self) -> bool {
        self.is_for_a_call()
    }

    fn is_for_a_call(self) -> bool {
        matches!(self, Purpose::Hold | Purpose::ModelCall)
    }

    /// Whether the cost is exact. Otherwise, an estimate of zero is only a guess.
    fn is_of_known_cost(self) -> bool {
        matches!(self, Purpose::Spend | Purpose::Spent)
    }
}

/// A request for money.
pub struct Ask<'a> {
    pub session: &'a Session,
    pub service_id: Uuid,
    pub cost: &'a Cost,
    pub payer: Payer,
    pub purpose: Purpose,
    /// The amount that an approver granted. The per-agent share does not limit requests up to this
    /// amount.
    pub granted: Decimal,
    /// Whether to load the billed service's prices even if the cost does not need them.
    pub with_prices: bool,
    /// If false, returns [`Verdict::Busy`] instead of waiting for a lock.
    pub may_wait: bool,
}

/// An admitted request, whose money has been taken.
pub struct Admission {
    /// The service that is billed.
    pub service_id: Uuid,
    pub window_id: Uuid,
    pub amount: Decimal,
    pub budgets: Budgets,
    pub delegated_from: Option<Uuid>,
    /// Why a fallback is billed instead of the requested service.
    pub reason: Option<Reason>,
    pub spent: Decimal,
    /// The amount left under the tightest hard limit, or `None` without one.
    pub remaining: Option<Decimal>,
    pub suspended: bool,
    pub prices: Option<Prices>,
}

impl Admission {
    /// Returns the upper bound of the call's cost, if it exceeds the amount taken.
    pub fn most(&self, cost: &Cost) -> Option<Decimal> {
        let most = cost.most(&Usage::default(), self.prices.as_ref());
        most.ok()?.filter(|most| *most > self.amount)
    }
}

/// The gate's decision.
pub enum Verdict {
    Admitted(Admission),
    Refused(Refused),
    /// A stop or pause applies, regardless of the budget.
    Stopped(Stop),
    /// A lock was busy. Returned only if `may_wait` is false.
    Busy,
}

/// Why no service can be billed.
pub type Refusal = choice::Refusal<Uuid>;

/// A refused request. No money was taken.
pub struct Refused {
    pub refusal: Refusal,
    /// The state of the requested service.
    pub asked: Candidate,
}

impl Ask<'_> {
    /// Admits or refuses the request, and takes the money if it is admitted.
    ///
    /// # Errors
    /// [`Error::NotFound`] for no such service.
    pub fn decide(&self) -> Result<Verdict, Error> {
        if let Some(stop) = self.stop() {
            // A pause must not reveal another project's service.
            self.chain()?;
            return Ok(Verdict::Stopped(stop));
        }
        self.payer.require_known_budgets();
        if let Some(admission) = self.take_at_once() {
            return Ok(Verdict::Admitted(admission));
        }
        if !self.lock_share() {
            return Ok(Verdict::Busy);
        }
        let Some(budgets) = Budgets::lock(self.session, &self.payer, self.may_wait) else {
            return Ok(Verdict::Busy);
        };
        if self.purpose == Purpose::Spent {
            return self.take_anyway(budgets);
        }
        let candidates = self.chain()?;
        match self.choose(&candidates, &budgets) {
            Choice::Bill(offer) if offer.index == 0 || !self.may_change(&candidates) => {
                if let Some(admission) = self.take_unlocked(&candidates, offer, &budgets) {
                    return Ok(Verdict::Admitted(admission));
                }
            }
            Choice::Refuse(refusal) if !self.may_change(&candidates) => {
                return Ok(self.refused(refusal, &candidates));
            }
            _ => (),
        }
        self.take_locked(&candidates, budgets)
    }

    /// Returns the stop or pause that blocks this request. Money already spent is never blocked.
    fn stop(&self) -> Option<Stop> {
        match self.purpose {
            Purpose::Spent => None,
            _ => stops::refusal(self.work(self.service_id)),
        }
    }

    /// Describes the work that paying this service starts, for matching against stops.
    fn work(&self, service_id: Uuid) -> Work {
        Work {
            is_promise: self.purpose == Purpose::Promise,
            ..self.payer.work(service_id)
        }
    }

    fn take_at_once(&self) -> Option<Admission> {
        let prices = self.prices_of(self.service_id);
        let amount = self
            .cost
            .estimate(prices.as_ref())
            .ok()
            .filter(|_| self.may_wait)?;
        // Whether a zero estimate is really free depends on the service, so use a slower path.
        if amount.is_zero() && !self.purpose.is_of_known_cost() {
            return None;
        }
        let taken = self.take(self.service_id, amount, false)?;
        let offer = Offer {
            index: 0,
            amount,
            prices,
            instead_because: None,
        };
        Some(self.admission(self.service_id, offer, taken, Budgets::default()))
    }

    fn take_unlocked(
        &self,
        candidates: &[Candidate],
        offer: Offer,
        budgets: &Budgets,
    ) -> Option<Admission> {
        let candidate = &candidates[offer.index];
        let spent = self.deltas(offer.amount).spent;
        if !self.may_wait || !candidate.is_calm(spent) {
            return None;
        }
        let take = || self.take(candidate.id, offer.amount, true);
        let taken = match candidates.len() {
            1 => take(),
            _ => subtransaction::keep_if_some(take),
        }?;
        Some(self.admission(candidate.id, offer, taken, budgets.clone()))
    }

    fn take_locked(&self, candidates: &[Candidate], budgets: Budgets) -> Result<Verdict, Error> {
        let ids: Vec<Uuid> = candidates.iter().map(|candidate| candidate.id).collect();
        let locked = LOCK.with(|statement| {
            statement
                .rows(self.session, &[ids.clone().into(), self.may_wait.into()])
                .len()
        });
        if locked < ids.len() && !self.may_wait {
            return Ok(Verdict::Busy);
        }
        if self.may_wait {
            EXPIRE.with(|statement| {
                statement
                    .rows(self.session, &[ids.into(), budgets.ids().into()])
                    .len()
            });
        }
        let candidates = self.chain()?;
        let budgets = budgets.again(self.session);
        Ok(match self.choose(&candidates, &budgets) {
            Choice::Refuse(refusal) => self.refused(refusal, &candidates),
            Choice::Bill(offer) => {
                let service_id = candidates[offer.index].id;
                let deltas = self.deltas(offer.amount);
                let taken = take::for_sure(self.session, service_id, deltas);
                Verdict::Admitted(self.admission(service_id, offer, taken, budgets))
            }
        })
    }

    /// Charges the requested service regardless of its status and of all limits.
    fn take_anyway(&self, budgets: Budgets) -> Result<Verdict, Error> {
        candidate::chain(self.session, self.service_id, &self.payer)?;
        LOCK.with(|statement| {
            let arguments = [vec![self.service_id].into(), true.into()];
            statement.rows(self.session, &arguments).len()
        });
        let prices = self.prices_of(self.service_id);
        let amount = prices::price(self.cost, prices.as_ref())?;
        let standing = || take::for_sure(self.session, self.service_id, self.deltas(Decimal::ZERO));
        if !budgets.limits.is_empty() && excess::is_excess(self.session, &self.payer, amount) {
            let place = Place {
                service_id: self.service_id,
                window_id: standing().window_id,
                budget_window_ids: &budgets.window_ids,
                payer: &self.payer,
                delegated_from: None,
            };
            let (window_id, window_ids) = excess::count(self.session, &place, amount);
            let Taken {
                spent, suspended, ..
            } = standing();
            return Ok(Verdict::Admitted(Admission {
                service_id: self.service_id,
                window_id,
                amount,
                budgets: Budgets {
                    window_ids,
                    ..budgets
                },
                delegated_from: None,
                reason: None,
                spent,
                remaining: Some(Decimal::ZERO),
                suspended,
                prices,
            }));
        }
        let taken = take::for_sure(self.session, self.service_id, self.deltas(amount));
        let offer = Offer {
            index: 0,
            amount,
            prices,
            instead_because: None,
        };
        let admission = self.admission(self.service_id, offer, taken, budgets);
        Ok(Verdict::Admitted(admission))
    }

    /// Returns the services that could be billed for this purpose. Paused fallbacks are excluded.
    fn chain(&self) -> Result<Vec<Candidate>, Error> {
        let mut chain = candidate::chain(self.session, self.service_id, &self.payer)?;
        if self.purpose == Purpose::ModelCall {
            chain.truncate(1);
        }
        let stops = stops::current();
        chain.retain(|candidate| {
            let service = Some(candidate.id);
            let work = Work {
                service,
                ..Work::default()
            };
            candidate.id == self.service_id || stops.refuses(&work).is_none()
        });
        for candidate in &mut chain {
            if !self.purpose.waits_for_the_provider() {
                candidate.deferred_until = None;
            }
            candidate.costs &= !self.purpose.is_of_known_cost();
        }
        Ok(chain)
    }

    fn choose(&self, candidates: &[Candidate], budgets: &Budgets) -> Choice<Uuid> {
        let prices_of = |service_id| self.prices_of(service_id);
        let share_of = |candidate: &Candidate, amount| self.share_of(candidate, amount);
        choice::choose(
            candidates,
            self.cost,
            &budgets.limits,
            &prices_of,
            &share_of,
        )
    }

    /// Returns the agent's share of a service, if `amount` could exceed it. The result is exact
    /// once the service is locked.
    fn share_of(&self, candidate: &Candidate, amount: Decimal) -> Option<Share> {
        let agent_id = self.limited_agent(amount)?;
        let is_little = candidate.is_held_within(self.harmless_share(), amount);
        (settings::current(self.session).limits_held_usd || !is_little)
            .then(|| share::of(self.session, candidate.id, agent_id))?
    }

    /// Returns the fraction of a service's limit below which no caller can hold too much, or `None`
    /// if shares are unlimited. A task token may hold a quarter of its agent's share
    /// (share_of_agent in money/money_shares.sql).
    fn harmless_share(&self) -> Option<Decimal> {
        let share = settings::current(self.session).max_held_share?;
        Some(match caller::is_on_one_task() {
            true => share / Decimal::from(4),
            false => share,
        })
    }

    /// Serializes an agent's requests if its total holds across services are limited, because one
    /// service's lock does not cover the others. Returns false if the lock is busy and `may_wait`
    /// is false.
    fn lock_share(&self) -> bool {
        let is_limited =
            self.purpose.is_for_a_call() && settings::current(self.session).limits_held_usd;
        let agent_id = self.payer.agent_id.filter(|_| is_limited);
        agent_id.is_none_or(|agent_id| share::lock(self.session, agent_id, self.may_wait))
    }

    /// Returns the agent if its share limits this request. Charges and approved amounts are exempt.
    fn limited_agent(&self, amount: Decimal) -> Option<Uuid> {
        let is_limited = self.purpose.is_for_a_call() && amount > self.granted;
        self.payer.agent_id.filter(|_| is_limited)
    }

    fn prices_of(&self, service_id: Uuid) -> Option<Prices> {
        let wanted = self.with_prices || self.cost.needs_prices();
        wanted.then(|| prices::now(self.session, service_id))?
    }

    /// Whether the decision to refuse or to use a fallback could change under the locks, because a
    /// new window can open or an expired hold can be released.
    fn may_change(&self, candidates: &[Candidate]) -> bool {
        let window_ended = candidates.iter().any(|candidate| candidate.window_ended);
        let any_due = || ANY_DUE.with(|statement| !statement.rows(self.session, &[]).is_empty());
        window_ended || (self.may_wait && any_due())
    }

    /// Returns the increases of the spent and held amounts.
    fn deltas(&self, amount: Decimal) -> Deltas {
        let zero = Decimal::ZERO;
        let (spent, held) = match self.purpose {
            Purpose::Spend | Purpose::Spent => (amount, zero),
            Purpose::Hold | Purpose::ModelCall | Purpose::Promise => (zero, amount),
        };
        Deltas { spent, held }
    }

    /// Tries the conditional update. `looked` means that budgets and fallbacks were already
    /// checked.
    fn take(&self, service_id: Uuid, amount: Decimal, looked: bool) -> Option<Taken> {
        let mut conditions = Conditions {
            looked,
            waits: self.purpose.waits_for_the_provider(),
            share: None,
        };
        if self.limited_agent(amount).is_some() {
            if settings::current(self.session).limits_held_usd {
                return None;
            }
            conditions.share = self.harmless_share();
        }
        let deltas = self.deltas(amount);
        take::on_condition(self.session, service_id, deltas, &self.payer, conditions)
    }

    fn admission(
        &self,
        service_id: Uuid,
        offer: Offer,
        taken: Taken,
        budgets: Budgets,
    ) -> Admission {
        budgets.take(self.session, self.deltas(offer.amount));
        let budgets = budgets.after(offer.amount);
        if service_id != self.service_id {
            stops::began_unasked(self.work(service_id));
        }
        Admission {
            service_id,
            window_id: taken.window_id,
            amount: offer.amount,
            delegated_from: (service_id != self.service_id).then_some(self.service_id),
            reason: offer.instead_because,
            spent: taken.spent,
            remaining: remaining(taken.room, &budgets.limits),
            suspended: taken.suspended,
            prices: offer.prices,
            budgets,
        }
    }

    fn refused(&self, mut refusal: Refusal, candidates: &[Candidate]) -> Verdict {
        if refusal.reason == Reason::TooMuchHeld(BudgetScope::Agent) {
            refusal.budget_id = self.payer.agent_id;
        }
        Verdict::Refused(Refused {
            refusal,
            asked: candidates[0].clone(),
        })
    }
}
