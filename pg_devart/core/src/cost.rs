//! The cost of a call: dollars, or usage that a service's prices convert to dollars.
//!
//! An estimate may have both. The dollars are then the expected cost, and the usage is the upper
//! bound.

use rust_decimal::Decimal;
use serde_json::{Value, json};

use crate::argument_error::ArgumentError;
use crate::price::{PriceError, Prices, Usage};

/// An amount in dollars, a usage, or both.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Cost {
    amount_usd: Option<Decimal>,
    usage: Option<Usage>,
}

impl Cost {
    /// Builds a cost from a caller's arguments. `amount_name` names the amount argument in errors.
    ///
    /// # Errors
    /// When both are missing.
    pub fn new(
        amount_name: &'static str,
        amount_usd: Option<Decimal>,
        usage: Option<Usage>,
    ) -> Result<Self, ArgumentError> {
        if amount_usd.is_none() && usage.is_none() {
            return Err(ArgumentError::new(amount_name, "or usage must be given"));
        }
        Ok(Cost { amount_usd, usage })
    }

    /// Creates a cost with a known amount.
    pub fn of_amount(amount_usd: Decimal) -> Self {
        Cost {
            amount_usd: Some(amount_usd),
            usage: None,
        }
    }

    /// Creates a cost that is computed from prices.
    pub fn of_usage(usage: Usage) -> Self {
        Cost {
            amount_usd: None,
            usage: Some(usage),
        }
    }

    /// Whether prices are needed to compute the amount.
    pub fn needs_prices(&self) -> bool {
        self.amount_usd.is_none()
    }

    /// Returns the amount in dollars, computed from `prices` if necessary.
    ///
    /// # Errors
    /// [`PriceError::UnknownUnit`] and [`PriceError::TooMuch`], only when it needs prices.
    pub fn at(&self, prices: Option<&Prices>) -> Result<Decimal, PriceError> {
        match (self.amount_usd, &self.usage) {
            (Some(amount_usd), _) => Ok(amount_usd),
            (None, Some(usage)) => prices.unwrap_or(&Prices::default()).cost(usage),
            (None, None) => Err(PriceError::NotUsage),
        }
    }

    /// Returns the extra dollars when this cost is added to a call that already uses `before`.
    ///
    /// # Errors
    /// As [`Cost::at`].
    pub fn in_addition_to(
        &self,
        before: &Usage,
        prices: Option<&Prices>,
    ) -> Result<Decimal, PriceError> {
        match (self.amount_usd, &self.usage) {
            (None, Some(usage)) => prices
                .unwrap_or(&Prices::default())
                .cost_of_more(before, usage),
            _ => self.at(prices),
        }
    }

    /// Returns the dollars to hold for an upcoming call.
    ///
    /// # Errors
    /// As [`Cost::at`]. Also fails if a unit of the upper bound has no price, because the bound
    /// could not be enforced.
    pub fn estimate(&self, prices: Option<&Prices>) -> Result<Decimal, PriceError> {
        self.most(&Usage::default(), prices)?;
        self.at(prices)
    }

    /// Returns the upper bound in dollars, in a call that already uses `before`. `None` unless the
    /// cost has both an amount and a usage.
    ///
    /// # Errors
    /// As [`Cost::at`].
    pub fn most(
        &self,
        before: &Usage,
        prices: Option<&Prices>,
    ) -> Result<Option<Decimal>, PriceError> {
        let usage = self.usage.as_ref().filter(|_| self.amount_usd.is_some());
        let cost = |usage| {
            prices
                .unwrap_or(&Prices::default())
                .cost_of_more(before, usage)
        };
        usage.map(cost).transpose()
    }

    /// Whether `prices` make every unit of the usage free. An estimate of zero dollars does not
    /// count as free.
    pub fn is_free(&self, prices: Option<&Prices>) -> bool {
        let usage = self.usage.as_ref();
        usage.is_some_and(|usage| prices.is_some_and(|prices| prices.is_free(usage)))
    }

    pub fn usage(&self) -> Option<&Usage> {
        self.usage.as_ref()
    }

    /// Returns the form used to compare a repeated request with the original. Trailing zeros are
    /// dropped, so equal amounts compare equal.
    pub fn to_json(&self) -> Value {
        json!({
            "amount_usd": self.amount_usd.map(|amount| amount.normalize().to_string()),
            "usage": self.usage.as_ref().map(Usage::to_json),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn usage() -> Usage {
        Usage::from_json(&json!({"request": 3})).expect("usage")
    }

    fn usd(text: &str) -> Decimal {
        text.parse().expect("a decimal")
    }

    #[test]
    fn cost_requires_an_amount_or_usage() {
        let refused = Cost::new("estimate_usd", None, None).expect_err("nothing is no cost");
        assert_eq!(refused.to_string(), "estimate_usd or usage must be given");
    }

    #[test]
    fn amount_overrides_usage_and_needs_no_price() {
        let cost = Cost::new("amount_usd", Some(usd("2")), Some(usage())).expect("a cost");
        assert!(!cost.needs_prices());
        assert_eq!(cost.at(None), Ok(usd("2")));
    }

    #[test]
    fn usage_given_with_an_amount_sets_the_maximum_cost() {
        let prices = Prices::from_json(&json!({"request": 0.5}));
        let most = |amount: Option<&str>, prices: Option<&Prices>| {
            let cost = Cost::new("estimate_usd", amount.map(usd), Some(usage())).expect("a cost");
            cost.most(&Usage::default(), prices)
        };
        assert_eq!(most(Some("0.1"), prices.as_ref()), Ok(Some(usd("1.5"))));
        assert_eq!(
            most(None, prices.as_ref()),
            Ok(None),
            "the usage is what it costs"
        );
        assert_eq!(
            Cost::of_amount(usd("2")).most(&usage(), prices.as_ref()),
            Ok(None)
        );
    }

    #[test]
    fn estimate_with_usage_needs_a_price_but_a_final_amount_does_not() {
        let cost = Cost::new("estimate_usd", Some(usd("2")), Some(usage())).expect("a cost");
        let unknown = Err(PriceError::UnknownUnit("request".to_owned()));
        assert_eq!(cost.estimate(None), unknown);
        assert_eq!(cost.at(None), Ok(usd("2")));
        let prices = Prices::from_json(&json!({"request": 0.5}));
        assert_eq!(cost.estimate(prices.as_ref()), Ok(usd("2")));
    }

    #[test]
    fn usage_without_a_price_is_refused_and_never_free() {
        let cost = Cost::new("amount_usd", None, Some(usage())).expect("a cost");
        let unknown = Err(PriceError::UnknownUnit("request".to_owned()));
        assert_eq!(cost.at(None), unknown);
        let prices = Prices::from_json(&json!({"request": 0.5}));
        assert_eq!(cost.at(prices.as_ref()), Ok(usd("1.5")));
    }

    #[test]
    fn amount_formatting_does_not_change_the_request() {
        let written = |amount| Cost::of_amount(usd(amount)).to_json();
        assert_eq!(written("1.50"), written("1.5"));
        assert_ne!(written("1.5"), written("1.6"));
    }
}
