//! Splits the real cost of a hold into the settled amount, the overage and the released amount.

use rust_decimal::Decimal;

use crate::status::ChargeKind;

/// The state of a hold when its real cost is reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Held {
    /// The money is still reserved.
    Open(Decimal),
    /// The hold was released.
    GivenBack,
    /// No cost was reported in time, so the full hold was charged as the presumed cost.
    Presumed(Decimal),
}

/// The effect of a settlement on budget windows and on the ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Settlement {
    /// The total cost.
    pub cost: Decimal,
    /// The change to each window's spend: the cost, minus any presumed cost.
    pub spent: Decimal,
    /// The decrease in held money: the whole hold, or zero if it was already closed.
    pub held: Decimal,
    /// Spent out of the hold.
    pub settled: Decimal,
    /// Spent beyond the hold. If the hold was already released, this is the whole cost.
    pub overage: Decimal,
    /// The unused part of the hold.
    pub released: Decimal,
    before: Held,
}

impl Settlement {
    /// Splits `cost` against the hold.
    ///
    /// For an open hold, `settled + released == held`.
    pub fn of(cost: Decimal, before: Held) -> Self {
        let (held, presumed) = match before {
            Held::Open(held) => (held, Decimal::ZERO),
            Held::GivenBack => (Decimal::ZERO, Decimal::ZERO),
            Held::Presumed(presumed) => (Decimal::ZERO, presumed),
        };
        let set_aside = held + presumed;
        let covered = cost.min(set_aside);
        Settlement {
            cost,
            spent: cost - presumed,
            held,
            settled: cost.min(held),
            overage: cost - covered,
            released: set_aside - covered,
            before,
        }
    }

    /// Whether the hold was already closed.
    pub fn is_late(&self) -> bool {
        !matches!(self.before, Held::Open(_))
    }

    /// Whether this replaces a presumed cost.
    pub fn replaces_presumed(&self) -> bool {
        matches!(self.before, Held::Presumed(_))
    }

    /// Returns the ledger rows. An open hold always gets a `settle` row, even for zero. A presumed
    /// cost is adjusted up or down.
    pub fn entries(&self) -> impl Iterator<Item = (ChargeKind, Decimal)> {
        let adjusts = self.replaces_presumed();
        let entries = [
            (ChargeKind::Settle, self.settled, !self.is_late()),
            (
                ChargeKind::Overage,
                self.overage,
                !adjusts && !self.overage.is_zero(),
            ),
            (
                ChargeKind::Release,
                self.released,
                !adjusts && !self.released.is_zero(),
            ),
            (
                ChargeKind::Adjustment,
                self.spent,
                adjusts && !self.spent.is_zero(),
            ),
        ];
        entries
            .into_iter()
            .filter(|(_, _, wanted)| *wanted)
            .map(|(kind, amount, _)| (kind, amount))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn open(held: i64) -> Held {
        Held::Open(held.into())
    }

    fn entries(cost: i64, before: Held) -> Vec<(&'static str, i64)> {
        let settlement = Settlement::of(cost.into(), before);
        let whole = |amount: Decimal| i64::try_from(amount).expect("whole dollars");
        settlement
            .entries()
            .map(|(kind, amount)| (kind.as_str(), whole(amount)))
            .collect()
    }

    #[test]
    fn cost_below_the_hold_releases_the_rest() {
        assert_eq!(entries(3, open(10)), [("settle", 3), ("release", 7)]);
    }

    #[test]
    fn cost_above_the_hold_is_charged_in_full() {
        assert_eq!(entries(12, open(10)), [("settle", 10), ("overage", 2)]);
    }

    #[test]
    fn cost_equal_to_the_hold_writes_one_row() {
        assert_eq!(entries(10, open(10)), [("settle", 10)]);
    }

    #[test]
    fn zero_cost_closes_the_hold() {
        assert_eq!(entries(0, open(10)), [("settle", 0), ("release", 10)]);
    }

    #[test]
    fn late_cost_is_all_overage() {
        assert_eq!(entries(3, Held::GivenBack), [("overage", 3)]);
        assert_eq!(entries(0, Held::GivenBack), []);
        assert_eq!(
            Settlement::of(3.into(), Held::GivenBack).held,
            Decimal::ZERO
        );
    }

    #[test]
    fn late_cost_adjusts_the_presumed_spend() {
        let presumed = Held::Presumed(10.into());
        assert_eq!(entries(3, presumed), [("adjustment", -7)]);
        assert_eq!(entries(12, presumed), [("adjustment", 2)]);
        assert_eq!(entries(10, presumed), []);
        let less = Settlement::of(3.into(), presumed);
        assert_eq!(
            (less.spent, less.released, less.held),
            ((-7).into(), 7.into(), Decimal::ZERO)
        );
        assert!(less.is_late() && less.replaces_presumed());
    }

    #[test]
    fn ledger_rows_sum_to_the_hold_and_the_cost() {
        for cost in 0..=12 {
            for before in [Held::GivenBack, open(0), open(5), open(10)] {
                let of_hold = Settlement::of(cost.into(), before);
                assert_eq!(of_hold.settled + of_hold.released, of_hold.held);
                assert_eq!(of_hold.settled + of_hold.overage, of_hold.cost);
                assert_eq!(of_hold.spent, of_hold.cost);
            }
        }
    }
}
