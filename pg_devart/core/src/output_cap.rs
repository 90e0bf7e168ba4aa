//! The output cap of a model call. It determines the size of the hold, and may be lowered to fit a
//! budget.

use rust_decimal::Decimal;

use crate::price::{INPUT, OUTPUT, Prices, Usage};

/// The cap when neither the client nor the model has one.
const DEFAULT_CAP: u32 = 8192;

/// The output cap that a budget request covers, so that the approved call is not cut short.
const APPROVED_CAP: u32 = 4096;

/// The token limits of a call.
#[derive(Debug, Clone)]
pub struct Demand<'a> {
    /// The unit that the input is expected to be billed in.
    pub input_unit: &'a str,
    pub input_tokens: u64,
    /// The lowest useful cap.
    pub least: u32,
    /// The lower of the client's cap and the model's maximum.
    pub most: Option<u32>,
    /// How many replies are generated, each up to the cap.
    pub choices: u32,
}

impl Demand<'_> {
    /// Returns the cap when money is no constraint, or `None` if output is free and has no cap.
    pub fn wanted(&self, prices: &Prices) -> Option<u32> {
        let is_free = prices.is_free(&Usage::of([(OUTPUT, 1)]));
        self.most
            .or((!is_free).then_some(DEFAULT_CAP.max(self.least)))
    }

    /// The cap below which the call is refused.
    pub fn floor(&self, wanted: u32) -> u32 {
        self.least.min(wanted)
    }

    /// The cap that a refused call asks approvers to pay for.
    pub fn to_approve(&self, wanted: u32) -> u32 {
        self.least.max(APPROVED_CAP).min(wanted)
    }

    /// The usage of the call if each reply reaches `cap`.
    pub fn usage(&self, prices: &Prices, cap: u32) -> Usage {
        let unit = match prices.has(self.input_unit) {
            true => self.input_unit,
            false => INPUT,
        };
        let output = u64::from(cap) * u64::from(self.choices);
        match output == 0 && !prices.has(OUTPUT) {
            // A tool server has only a price per call.
            true => Usage::of([(unit, self.input_tokens)]),
            false => Usage::of([(unit, self.input_tokens), (OUTPUT, output)]),
        }
    }

    /// The highest cap up to `most` that `usd` pays for; 0 if it pays for none.
    pub fn affordable(&self, prices: &Prices, usd: Decimal, most: u32) -> u32 {
        let (mut low, mut high) = (0, most);
        while low < high {
            let middle = high - (high - low) / 2;
            match prices.cost(&self.usage(prices, middle)) {
                Ok(cost) if cost <= usd => low = middle,
                _ => high = middle - 1,
            }
        }
        low
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const DEMAND: Demand = Demand {
        input_unit: "cache_write_token",
        input_tokens: 1000,
        least: 1024,
        most: None,
        choices: 1,
    };

    fn prices(output: f64) -> Prices {
        Prices::from_json(&json!({"input_token": 0.001, "output_token": output})).expect("prices")
    }

    #[test]
    fn the_cap_is_what_remains_after_the_input_divided_among_the_choices() {
        let cap = |demand: &Demand, usd: i64| demand.affordable(&prices(0.01), usd.into(), 5000);
        assert_eq!(cap(&DEMAND, 11), 1000);
        assert_eq!(cap(&DEMAND, 1000), 5000);
        assert_eq!(cap(&DEMAND, 0), 0);
        let choices = 4;
        assert_eq!(cap(&Demand { choices, ..DEMAND }, 11), 250);
    }

    #[test]
    fn only_free_output_goes_without_a_cap() {
        assert_eq!(DEMAND.wanted(&prices(0.01)), Some(8192));
        assert_eq!(DEMAND.wanted(&prices(0.0)), None);
        let most = Some(10);
        assert_eq!(Demand { most, ..DEMAND }.wanted(&prices(0.0)), most);
    }
}
