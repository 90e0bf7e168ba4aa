//! The current state of a service that could be billed, and of the other budgets that apply.

use rust_decimal::Decimal;

use crate::status::{BudgetScope, ServiceState};

/// The current state of the requested service or of one of its fallbacks.
#[derive(Debug, Clone)]
pub struct Candidate<Id> {
    pub id: Id,
    pub status: ServiceState,
    pub spent: Decimal,
    pub held: Decimal,
    /// The hard limit. `None` if there is no limit or it is soft.
    pub limit: Option<Decimal>,
    /// The spend at which the next alert is due.
    pub next_alert: Option<Decimal>,
    /// The stored window has ended and the current one is not open yet, so its spend is zero.
    pub window_ended: bool,
    /// Recent calls cost money, so a call without an estimate is not treated as free.
    pub costs: bool,
    /// The end of the service's deferral, in microseconds since 2000.
    pub deferred_until: Option<i64>,
}

impl<Id> Candidate<Id> {
    pub fn is_disabled(&self) -> bool {
        self.status == ServiceState::Disabled
    }

    /// Whether the service is suspended in the current window.
    pub fn is_suspended(&self) -> bool {
        self.status == ServiceState::Suspended && !self.window_ended
    }

    /// Whether the service is deferred until its provider is available again.
    pub fn is_deferred(&self) -> bool {
        self.deferred_until.is_some()
    }

    /// Whether the service can be billed at all.
    pub fn serves(&self) -> bool {
        !self.is_disabled() && !self.is_suspended() && !self.is_deferred()
    }

    /// Returns the amount left under the hard limit, or `None` without one.
    pub fn room(&self) -> Option<Decimal> {
        self.limit.map(|limit| {
            if self.window_ended {
                limit
            } else {
                limit - self.spent - self.held
            }
        })
    }

    /// Whether the total held, plus `more`, stays within `share` of the hard limit. If so, no
    /// single agent can exceed its share either.
    pub fn is_held_within(&self, share: Option<Decimal>, more: Decimal) -> bool {
        let held = if self.window_ended {
            Decimal::ZERO
        } else {
            self.held
        };
        let most = self.limit.zip(share).map(|(limit, share)| limit * share);
        most.is_none_or(|most| held.saturating_add(more) <= most)
    }

    /// Whether `spend` can simply be added: no window must be opened and no alert is due.
    pub fn is_calm(&self, spend: Decimal) -> bool {
        !self.window_ended
            && self
                .next_alert
                .is_none_or(|next_alert| self.spent + spend < next_alert)
    }
}

/// A budget other than the service's own, in its open window.
#[derive(Debug, Clone)]
pub struct Budget<Id> {
    pub id: Id,
    pub scope: BudgetScope,
    /// A soft limit never refuses a charge.
    pub hard_limit: bool,
    pub limit: Decimal,
    /// The sum of spent and held money.
    pub used: Decimal,
}

impl<Id> Budget<Id> {
    /// Returns the amount left, or `None` for a soft limit.
    fn room(&self) -> Option<Decimal> {
        self.hard_limit.then(|| self.limit - self.used)
    }
}

/// The hard limit with the least room, and that room.
pub fn tightest<Id>(budgets: &[Budget<Id>]) -> Option<(&Budget<Id>, Decimal)> {
    let rooms = budgets
        .iter()
        .filter_map(|budget| Some((budget, budget.room()?)));
    rooms.min_by_key(|(_, room)| *room)
}

/// The room of the tightest hard limit, at least zero; `None` without a hard limit.
pub fn remaining<Id>(room_of_service: Option<Decimal>, budgets: &[Budget<Id>]) -> Option<Decimal> {
    let room_of_budgets = tightest(budgets).map(|(_, room)| room);
    [room_of_service, room_of_budgets]
        .into_iter()
        .flatten()
        .min()
        .map(|room| room.max(Decimal::ZERO))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn candidate(status: ServiceState, window_ended: bool) -> Candidate<()> {
        Candidate {
            id: (),
            status,
            spent: 6.into(),
            held: 3.into(),
            limit: Some(10.into()),
            next_alert: Some(8.into()),
            window_ended,
            costs: true,
            deferred_until: None,
        }
    }

    fn budget(scope: BudgetScope, hard_limit: bool, used: i64) -> Budget<()> {
        Budget {
            id: (),
            scope,
            hard_limit,
            limit: 10.into(),
            used: used.into(),
        }
    }

    #[test]
    fn holds_reduce_the_remaining_budget() {
        let room = candidate(ServiceState::Active, false).room();
        assert_eq!(room, Some(Decimal::ONE));
    }

    #[test]
    fn share_check_counts_the_sum_of_all_holds() {
        let half = Some(Decimal::new(5, 1));
        let service = candidate(ServiceState::Active, false);
        assert!(service.is_held_within(half, 2.into()));
        assert!(!service.is_held_within(half, 3.into()));
        assert!(service.is_held_within(None, 3.into()));
        assert!(candidate(ServiceState::Active, true).is_held_within(half, 5.into()));
    }

    #[test]
    fn window_reset_restores_the_limit_and_lifts_the_suspension() {
        let next_day = candidate(ServiceState::Suspended, true);
        assert_eq!(next_day.room(), Some(10.into()));
        assert!(!next_day.is_suspended());
        assert!(candidate(ServiceState::Suspended, false).is_suspended());
    }

    #[test]
    fn a_disabled_service_stays_so_in_the_next_window() {
        assert!(candidate(ServiceState::Disabled, true).is_disabled());
    }

    #[test]
    fn is_calm_only_below_the_alert_threshold() {
        let service = candidate(ServiceState::Active, false);
        assert!(service.is_calm(Decimal::ONE));
        assert!(!service.is_calm(2.into()), "reaching it is not");
        assert!(!candidate(ServiceState::Active, true).is_calm(Decimal::ZERO));
    }

    #[test]
    fn tightest_budget_is_the_hard_limit_with_the_least_remaining() {
        let budgets = [
            budget(BudgetScope::Agent, false, 20),
            budget(BudgetScope::Task, true, 4),
            budget(BudgetScope::User, true, 7),
        ];
        let (tightest, room) = tightest(&budgets).expect("two are hard");
        assert_eq!((tightest.scope, room), (BudgetScope::User, 3.into()));
    }

    #[test]
    fn remaining_is_zero_when_overdrawn_and_none_without_a_limit() {
        let overdrawn = [budget(BudgetScope::Run, true, 12)];
        assert_eq!(remaining(Some(5.into()), &overdrawn), Some(Decimal::ZERO));
        assert_eq!(remaining::<()>(None, &[]), None);
        assert_eq!(remaining::<()>(Some(5.into()), &[]), Some(5.into()));
    }
}
