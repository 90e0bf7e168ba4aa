//! Converts usage to dollars, and dollars to affordable usage. All arithmetic is decimal, never
//! floating point. A unit without a price is an error.

use std::collections::BTreeMap;
use std::str::FromStr;

use rust_decimal::{Decimal, RoundingStrategy};
use serde_json::{Map, Number, Value, json};

use crate::argument_error::ArgumentError;
use crate::usd::{LEAST, TOO_MUCH, USD_SCALE, unless_vanished};

/// Why usage has no price.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PriceError {
    /// The unit has no price. It is never assumed to be free.
    UnknownUnit(String),
    /// Not an object of units and quantities, or an empty one.
    NotUsage,
    /// A unit's name is empty or too long.
    UnitName,
    /// The quantity of this unit is not a number of 0 or more.
    NotAQuantity(String),
    /// The cost exceeds the largest amount of money.
    TooMuch,
}

/// Converts to an error about the argument `usage`.
impl From<PriceError> for ArgumentError {
    fn from(error: PriceError) -> Self {
        match error {
            PriceError::UnknownUnit(unit) => {
                ArgumentError::new("usage", format!("has no price for its unit {unit}"))
            }
            PriceError::NotUsage => ArgumentError::new(
                "usage",
                "must be an object of units and quantities, with at least one unit",
            ),
            PriceError::UnitName => ArgumentError::new(
                "usage",
                format!("must name each unit in 1 to {MAX_UNIT_CHARS} characters"),
            ),
            PriceError::NotAQuantity(unit) => {
                ArgumentError::new(format!("usage.{unit}"), "must be a number of 0 or more")
            }
            PriceError::TooMuch => {
                ArgumentError::new("usage", "must not cost a trillion dollars or more")
            }
        }
    }
}

/// The maximum length of a unit's name. It matches the table of prices.
const MAX_UNIT_CHARS: usize = 64;

/// Input tokens that were neither read from a cache nor written to one.
pub const INPUT: &str = "input_token";
pub const OUTPUT: &str = "output_token";
const CACHED_INPUT: &str = "cached_input_token";
const CACHE_WRITE: &str = "cache_write_token";
const CACHE_WRITE_1H: &str = "cache_write_1h_token";
const CACHE_WRITE_12H: &str = "cache_write_12h_token";

/// OpenAI bills a write to its 12-hour cache at 2.5 times the input, and genai-prices does not list
/// that. `devart_private.token_price` has the same factor.
const CACHE_WRITE_12H_FACTOR: Decimal = Decimal::from_parts(25, 0, 0, false, 1);

/// The units that add up to a call's total input.
const INPUTS: [&str; 5] = [
    INPUT,
    CACHED_INPUT,
    CACHE_WRITE,
    CACHE_WRITE_1H,
    CACHE_WRITE_12H,
];

/// The total of a call's audio. A price for it takes the place of the prices of its parts.
const AUDIO: &str = "audio_token";
const AUDIO_PARTS: [&str; 3] = [
    "audio_input_token",
    "audio_cached_token",
    "audio_output_token",
];

/// Units used, and how many of each: `{"input_token": 1200, "output_token": 300}`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Usage(BTreeMap<String, Decimal>);

/// US dollars for one of each unit.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Prices(BTreeMap<String, Price>);

/// The price of one unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Price {
    usd: Decimal,
    above: Option<Threshold>,
}

/// Long-context pricing: a call that uses more than `units` pays `usd` for every unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Threshold {
    units: Decimal,
    usd: Decimal,
    /// `units` is compared with the call's total input instead of this unit.
    of_total_input: bool,
}

impl Price {
    /// Parses a number, or an object with `usd`, `above_units`, `usd_above` and optionally
    /// `total_input`.
    fn from_json(json: &Value) -> Option<Self> {
        if let Some(usd) = decimal(json) {
            return Some(Price { usd, above: None });
        }
        let member = |name| decimal(json.get(name)?);
        Some(Price {
            usd: member("usd")?,
            above: Some(Threshold {
                units: member("above_units")?,
                usd: member("usd_above")?,
                of_total_input: json["total_input"] == true,
            }),
        })
    }

    fn to_json(self) -> Value {
        let usd = number(self.usd.normalize());
        let Some(above) = self.above else {
            return usd;
        };
        let mut json = json!({
            "usd": usd,
            "above_units": number(above.units.normalize()),
            "usd_above": number(above.usd.normalize()),
        });
        if above.of_total_input {
            json["total_input"] = true.into();
        }
        json
    }

    /// Returns the unit price in a call that uses `quantity` of this unit and `total_input` input
    /// tokens.
    fn in_call_of(self, quantity: Decimal, total_input: Decimal) -> Decimal {
        match self.above {
            Some(above) if above.of_total_input && total_input > above.units => above.usd,
            Some(above) if !above.of_total_input && quantity > above.units => above.usd,
            _ => self.usd,
        }
    }

    fn times(self, factor: Decimal) -> Self {
        Price {
            usd: self.usd.saturating_mul(factor),
            above: self.above.map(|above| Threshold {
                usd: above.usd.saturating_mul(factor),
                ..above
            }),
        }
    }

    fn depends_on_total_input(&self) -> bool {
        self.above.is_some_and(|above| above.of_total_input)
    }

    fn dearest(self) -> Decimal {
        self.above.map_or(self.usd, |above| above.usd.max(self.usd))
    }

    /// Returns how many whole units one call can buy with `remaining_usd`, or `None` if there is no
    /// limit.
    fn affordable(self, remaining_usd: Decimal) -> Option<Decimal> {
        let at = |usd| Some(remaining_usd.checked_div(usd)?.floor());
        let cheap = at(self.usd);
        match self.above {
            Some(above) if cheap.is_none_or(|cheap| cheap > above.units) => {
                Some(at(above.usd)?.max(above.units.floor()))
            }
            _ => cheap,
        }
    }
}

impl Usage {
    /// Usage of whole units.
    pub fn of<const N: usize>(units: [(&str, u64); N]) -> Self {
        Usage(
            units
                .map(|(unit, quantity)| (unit.to_owned(), quantity.into()))
                .into(),
        )
    }

    fn total_input(&self) -> Decimal {
        let inputs = INPUTS.iter().filter_map(|unit| self.0.get(*unit));
        inputs.fold(Decimal::ZERO, |sum, tokens| sum.saturating_add(*tokens))
    }

    /// Reads usage from JSON.
    ///
    /// # Errors
    /// [`PriceError::NotUsage`] unless it is a non-empty object, [`PriceError::UnitName`] for an
    /// invalid unit name, [`PriceError::NotAQuantity`] for an invalid quantity.
    pub fn from_json(json: &Value) -> Result<Self, PriceError> {
        let mut names = json.as_object().into_iter().flat_map(Map::keys);
        if !names.all(|name| is_unit_name(name)) {
            return Err(PriceError::UnitName);
        }
        match decimals(json) {
            Some(Ok(units)) if !units.is_empty() => Ok(Usage(units)),
            Some(Err(unit)) => Err(PriceError::NotAQuantity(unit)),
            _ => Err(PriceError::NotUsage),
        }
    }

    /// The usage as JSON.
    pub fn to_json(&self) -> Value {
        to_json(&self.0)
    }

    /// Returns the sum of both usages.
    ///
    /// # Errors
    /// [`PriceError::TooMuch`].
    pub fn plus(&self, more: &Usage) -> Result<Usage, PriceError> {
        let mut units = self.0.clone();
        for (unit, quantity) in &more.0 {
            let sum = units.entry(unit.clone()).or_default();
            *sum = sum.checked_add(*quantity).ok_or(PriceError::TooMuch)?;
        }
        Ok(Usage(units))
    }

    /// Keeps only the units that `other` also has.
    fn shared_with(&self, other: &Usage) -> Usage {
        let units = self
            .0
            .iter()
            .filter(|(unit, _)| other.0.contains_key(*unit));
        Usage(
            units
                .map(|(unit, quantity)| (unit.clone(), *quantity))
                .collect(),
        )
    }

    /// Scales this usage, which costs `cost`, to fit `remaining_usd`. Rounds down to whole units.
    fn share(&self, remaining_usd: Decimal, cost: Decimal) -> Option<Usage> {
        let units = self.0.iter().map(|(unit, quantity)| {
            let share = remaining_usd.checked_mul(*quantity)?.checked_div(cost)?;
            Some((unit.clone(), share.floor()))
        });
        units.collect::<Option<_>>().map(Usage)
    }
}

impl Prices {
    /// Parses a JSON object that maps units to prices in US dollars. Returns `None` if it is
    /// invalid.
    pub fn from_json(json: &Value) -> Option<Self> {
        let members = json.as_object()?.iter();
        let prices = members.map(|(unit, price)| Some((unit.clone(), Price::from_json(price)?)));
        prices.collect::<Option<_>>().map(Prices)
    }

    /// The prices as JSON.
    pub fn to_json(&self) -> Value {
        let members = self.0.iter();
        let members = members.map(|(unit, price)| (unit.clone(), price.to_json()));
        Value::Object(members.collect())
    }

    /// Returns the cost of the usage in US dollars. Rounds up to [`USD_SCALE`] decimals, so that
    /// rounding never makes usage free.
    ///
    /// # Errors
    /// [`PriceError::UnknownUnit`] for a unit without a price, even if its quantity is zero;
    /// [`PriceError::TooMuch`].
    pub fn cost(&self, usage: &Usage) -> Result<Decimal, PriceError> {
        let cost = self.exact_cost(usage)?;
        let rounded = cost.round_dp_with_strategy(USD_SCALE, RoundingStrategy::AwayFromZero);
        (rounded < TOO_MUCH)
            .then_some(rounded)
            .ok_or(PriceError::TooMuch)
    }

    /// Returns the cost of adding `more` to a call that already uses `before`. Crossing a threshold
    /// also raises the price of the earlier usage.
    ///
    /// # Errors
    /// As [`Prices::cost`].
    pub fn cost_of_more(&self, before: &Usage, more: &Usage) -> Result<Decimal, PriceError> {
        let before = match self.0.values().any(Price::depends_on_total_input) {
            true => self.billable(before).0,
            false => before.shared_with(more),
        };
        Ok(self.cost(&before.plus(more)?)? - self.cost(&before)?)
    }

    /// Whether the unit has a price.
    pub fn has(&self, unit: &str) -> bool {
        self.of(unit).is_some()
    }

    fn of(&self, unit: &str) -> Option<Price> {
        match self.0.get(unit) {
            None if unit == CACHE_WRITE_12H => Some(self.of(INPUT)?.times(CACHE_WRITE_12H_FACTOR)),
            price => price.copied(),
        }
    }

    /// Returns the billable part of a provider's usage, and the unpriced units that may make the
    /// real cost higher. Input or a search without its own price is billed as the nearest kind that
    /// has one.
    pub fn billable(&self, usage: &Usage) -> (Usage, Vec<String>) {
        let (mut billable, mut unpriced) = (Usage::default(), Vec::new());
        let uses = |unit: &str| usage.0.contains_key(unit);
        let counted_twice: &[&str] = match uses(AUDIO) && AUDIO_PARTS.into_iter().any(uses) {
            true if self.has(AUDIO) => &AUDIO_PARTS,
            true => &[AUDIO],
            false => &[],
        };
        for (unit, quantity) in &usage.0 {
            if counted_twice.contains(&unit.as_str()) {
                continue;
            }
            let nearest: &[&str] = match unit.as_str() {
                CACHE_WRITE_1H => &[CACHE_WRITE_1H, CACHE_WRITE, INPUT],
                CACHED_INPUT | CACHE_WRITE => &[unit, INPUT],
                "maps_search" => &[unit, "web_search"],
                _ => &[unit],
            };
            if let Some(billed) = nearest.iter().find(|unit| self.has(unit)) {
                let sum = billable.0.entry((*billed).to_owned()).or_default();
                *sum = sum.saturating_add(*quantity);
            }
            // Reading from a cache never costs more than input.
            if !self.has(unit) && unit != CACHED_INPUT {
                unpriced.push(unit.clone());
            }
        }
        (billable, unpriced)
    }

    fn exact_cost(&self, usage: &Usage) -> Result<Decimal, PriceError> {
        let total_input = usage.total_input();
        self.cost_by(usage, |price, quantity| {
            price.in_call_of(quantity, total_input)
        })
    }

    fn cost_by(
        &self,
        usage: &Usage,
        usd_of: impl Fn(Price, Decimal) -> Decimal,
    ) -> Result<Decimal, PriceError> {
        usage
            .0
            .iter()
            .try_fold(Decimal::ZERO, |sum, (unit, quantity)| {
                let price = self
                    .of(unit)
                    .ok_or_else(|| PriceError::UnknownUnit(unit.clone()))?;
                let usd = usd_of(price, *quantity);
                let part = product(usd, *quantity).ok_or(PriceError::TooMuch)?;
                sum.checked_add(part).ok_or(PriceError::TooMuch)
            })
    }

    /// Whether all units of the usage are free, however many are used.
    pub fn is_free(&self, usage: &Usage) -> bool {
        let is_free = |price: Price| price.dearest().is_zero();
        usage
            .0
            .keys()
            .all(|unit| self.of(unit).is_some_and(is_free))
    }

    /// Returns the usage that `remaining_usd` buys. With `usage`, scales that mix to whole units.
    /// Without it, reports each unit separately. Returns `None` if nothing has a price above zero.
    pub fn affordable(&self, usage: Option<&Usage>, remaining_usd: Decimal) -> Option<Usage> {
        let remaining_usd = remaining_usd.max(Decimal::ZERO);
        match usage {
            Some(usage) => self.affordable_mix(usage, remaining_usd),
            None => self.affordable_alone(remaining_usd),
        }
    }

    /// Like `affordable`, for a call that already uses `before`.
    pub fn affordable_more(
        &self,
        before: &Usage,
        usage: Option<&Usage>,
        remaining_usd: Decimal,
    ) -> Option<Usage> {
        let affordable = self.affordable(usage, remaining_usd)?;
        let Some(usage) = usage else {
            return Some(affordable);
        };
        let cost = self.cost_of_more(before, &affordable);
        if cost.is_ok_and(|cost| cost <= remaining_usd.max(Decimal::ZERO)) {
            return Some(affordable);
        }
        // The call crosses a threshold, so first deduct the price increase on the earlier usage.
        let before = before.shared_with(usage);
        let dearest = |usage: &Usage| self.cost_by(usage, |price, _| price.dearest()).ok();
        let dearer = dearest(&before)? - self.exact_cost(&before).ok()?;
        let remaining_usd = (remaining_usd - dearer).max(Decimal::ZERO);
        usage.share(remaining_usd, dearest(usage)?)
    }

    fn affordable_mix(&self, usage: &Usage, remaining_usd: Decimal) -> Option<Usage> {
        let cost = self.exact_cost(usage).ok().filter(|cost| !cost.is_zero())?;
        let mix = usage.share(remaining_usd, cost)?;
        if self
            .exact_cost(&mix)
            .is_ok_and(|cost| cost <= remaining_usd)
        {
            return Some(mix);
        }
        // The scaled mix crosses a threshold, so use the highest prices.
        let dearest = self.cost_by(usage, |price, _| price.dearest()).ok()?;
        usage.share(remaining_usd, dearest)
    }

    fn affordable_alone(&self, remaining_usd: Decimal) -> Option<Usage> {
        let prices = self.0.iter();
        let units: BTreeMap<_, _> = prices
            .filter_map(|(unit, price)| Some((unit.clone(), price.affordable(remaining_usd)?)))
            .collect();
        (!units.is_empty()).then_some(Usage(units))
    }
}

/// Multiplies, rounding an underflow up so that two positive factors have a positive product.
/// Returns `None` on overflow.
fn product(price: Decimal, quantity: Decimal) -> Option<Decimal> {
    let product = price.checked_mul(quantity)?;
    let vanished = product.is_zero() && !price.is_zero() && !quantity.is_zero();
    Some(if vanished { LEAST } else { product })
}

/// A JSON number with all of its digits.
pub fn number(decimal: Decimal) -> Value {
    Number::from_str(&decimal.to_string()).map_or(Value::Null, Value::Number)
}

fn is_unit_name(name: &str) -> bool {
    (1..=MAX_UNIT_CHARS).contains(&name.chars().count())
}

/// Parses an object of non-negative numbers. Returns `None` if `json` is not an object, and `Err`
/// with the name of an invalid member.
fn decimals(json: &Value) -> Option<Result<BTreeMap<String, Decimal>, String>> {
    let members = json.as_object()?.iter();
    Some(
        members
            .map(|(name, value)| {
                decimal(value)
                    .map(|value| (name.clone(), value))
                    .ok_or_else(|| name.clone())
            })
            .collect(),
    )
}

fn decimal(value: &Value) -> Option<Decimal> {
    let text = value.as_number()?.to_string();
    let decimal = Decimal::from_str(&text)
        .or_else(|_| Decimal::from_scientific(&text))
        .ok()?;
    let decimal = unless_vanished(decimal, &text);
    (decimal >= Decimal::ZERO).then_some(decimal)
}

fn to_json(members: &BTreeMap<String, Decimal>) -> Value {
    let members = members
        .iter()
        .map(|(name, value)| (name.clone(), number(value.normalize())));
    Value::Object(members.collect::<Map<_, _>>())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn prices() -> Prices {
        let prices = json!({
            "input_token": 0.00000015, "output_token": 0.0000006, "request": 0.01, "free": 0,
        });
        Prices::from_json(&prices).expect("prices")
    }

    fn usage(json: Value) -> Usage {
        Usage::from_json(&json).expect("usage")
    }

    fn usd(text: &str) -> Decimal {
        text.parse().expect("a decimal")
    }

    #[test]
    fn a_cost_is_the_exact_sum_over_the_units() {
        let cost = prices().cost(&usage(
            json!({"input_token": 1_200_000, "output_token": 300_000, "request": 2}),
        ));
        assert_eq!(cost, Ok(usd("0.38")));
    }

    #[test]
    fn rounding_never_makes_usage_free() {
        assert_eq!(
            prices().cost(&usage(json!({"input_token": 1}))),
            Ok(usd("0.000001"))
        );
        assert_eq!(
            prices().cost(&usage(json!({"input_token": 0}))),
            Ok(Decimal::ZERO)
        );
        let tiny = format!(r#"{{"input_token": 0.{}1}}"#, "0".repeat(27));
        let tinier = format!(r#"{{"input_token": 0.{}1}}"#, "0".repeat(40));
        for quantity in [tiny, tinier] {
            let quantity = serde_json::from_str(&quantity).expect("JSON");
            assert_eq!(prices().cost(&usage(quantity)), Ok(usd("0.000001")));
        }
    }

    #[test]
    fn an_unknown_unit_has_no_price_even_when_none_was_used() {
        let unknown = Err(PriceError::UnknownUnit("gpu".to_owned()));
        assert_eq!(
            prices().cost(&usage(json!({"request": 1, "gpu": 0}))),
            unknown
        );
    }

    #[test]
    fn invalid_usage_is_refused_with_its_cause() {
        assert_eq!(Usage::from_json(&json!([1])), Err(PriceError::NotUsage));
        assert_eq!(Usage::from_json(&json!({})), Err(PriceError::NotUsage));
        let tiny = format!("-0.{}1", "0".repeat(40));
        let tiny: Value = serde_json::from_str(&tiny).expect("JSON");
        for quantity in [json!(-1), tiny, json!("1"), json!(null)] {
            let refused = Usage::from_json(&json!({"request": quantity}));
            assert_eq!(refused, Err(PriceError::NotAQuantity("request".to_owned())));
        }
    }

    #[test]
    fn a_unit_has_a_name_of_sensible_length() {
        for (name, chars) in [("", 1), ("x", 65), ("x", 10_000)] {
            let refused = Usage::from_json(&json!({name.repeat(chars): 1}));
            assert_eq!(refused, Err(PriceError::UnitName));
        }
        assert!(Usage::from_json(&json!({"é".repeat(64): 1})).is_ok());
    }

    #[test]
    fn usage_error_names_the_invalid_field() {
        let told = ArgumentError::from(PriceError::NotAQuantity("request".to_owned()));
        assert_eq!(
            told.to_string(),
            "usage.request must be a number of 0 or more"
        );
        assert_eq!(told.field, "usage.request");
        let told = ArgumentError::from(PriceError::UnknownUnit("gpu".to_owned()));
        assert_eq!(told.to_string(), "usage has no price for its unit gpu");
        assert_eq!(told.field, "usage");
    }

    #[test]
    fn a_trillion_dollars_are_refused() {
        let most = usage(json!({"request": 99_999_999_999_999_u64}));
        assert_eq!(prices().cost(&most), Ok(usd("999999999999.99")));
        for quantity in ["100000000000000", "1e28", "79228162514264337593543950335"] {
            let quantity: Value = serde_json::from_str(quantity).expect("a number");
            assert_eq!(
                prices().cost(&usage(json!({"request": quantity}))),
                Err(PriceError::TooMuch)
            );
        }
    }

    #[test]
    fn an_affordable_mix_costs_no_more_than_what_is_left_and_nearly_all_of_it() {
        let asked = usage(json!({"input_token": 1000, "output_token": 500}));
        let affordable = prices()
            .affordable(Some(&asked), usd("0.000207"))
            .expect("priced");
        assert_eq!(
            affordable.to_json(),
            json!({"input_token": 460, "output_token": 230})
        );
        assert_eq!(prices().cost(&affordable), Ok(usd("0.000207")));
    }

    #[test]
    fn affordable_usage_is_per_unit_without_a_mix() {
        let affordable = prices().affordable(None, usd("0.05")).expect("priced");
        assert_eq!(
            affordable.to_json(),
            json!({"input_token": 333333, "output_token": 83333, "request": 5})
        );
    }

    #[test]
    fn free_usage_has_no_affordable_limit() {
        assert_eq!(
            prices().affordable(Some(&usage(json!({"free": 3}))), usd("1")),
            None
        );
        assert_eq!(Prices::default().affordable(None, usd("1")), None);
        let overdrawn = prices()
            .affordable(Some(&usage(json!({"request": 3}))), usd("-1"))
            .expect("priced");
        assert_eq!(overdrawn.to_json(), json!({"request": 0}));
    }

    #[test]
    fn usage_is_free_by_zero_price_not_by_zero_quantity() {
        assert!(prices().is_free(&usage(json!({"free": 3}))));
        for costly in [json!({"free": 3, "request": 0}), json!({"gpu": 0})] {
            assert!(!prices().is_free(&usage(costly)));
        }
        let above = json!({"token": {"usd": 0, "above_units": 100, "usd_above": 1}});
        let above = Prices::from_json(&above).expect("prices");
        assert!(!above.is_free(&usage(json!({"token": 1}))));
    }

    fn long_context() -> Prices {
        Prices::from_json(&json!({
            "input_token": {"usd": 0.01, "above_units": 100, "usd_above": 0.02}, "output_token": 1,
        }))
        .expect("prices")
    }

    #[test]
    fn call_above_the_threshold_pays_the_higher_price_for_all_units() {
        let cost = |tokens: i64| long_context().cost(&usage(json!({"input_token": tokens})));
        assert_eq!(cost(100), Ok(usd("1")), "the threshold itself is below");
        assert_eq!(cost(101), Ok(usd("2.02")));
    }

    #[test]
    fn split_usage_costs_the_same_as_combined_usage() {
        let tokens = |count: i64| usage(json!({"input_token": count}));
        let more = |before, more| long_context().cost_of_more(&tokens(before), &tokens(more));
        assert_eq!(more(60, 40), Ok(usd("0.4")));
        assert_eq!(
            more(100, 100),
            Ok(usd("3")),
            "4 for all of it, of which 1 is held"
        );
        assert_eq!(more(200, 1), Ok(usd("0.02")));
        let unpriced = usage(json!({"gpu": 1}));
        let cost = long_context().cost_of_more(&unpriced, &tokens(1));
        assert_eq!(cost, Ok(usd("0.01")), "only its own units count");
        for (remaining, affordable) in [("0.4", 40), ("3", 120), ("0", 0)] {
            let more =
                long_context().affordable_more(&tokens(60), Some(&tokens(10)), usd(remaining));
            let more = more.expect("priced");
            let cost = long_context().cost_of_more(&tokens(60), &more);
            assert!(cost.is_ok_and(|cost| cost <= usd(remaining)), "{remaining}");
            assert!(
                more.to_json()["input_token"].as_i64() <= Some(affordable),
                "{remaining}"
            );
        }
    }

    #[test]
    fn prices_with_thresholds_are_kept_as_they_are() {
        let kept = Prices::from_json(&long_context().to_json());
        assert_eq!(kept, Some(long_context()));
        for broken in [
            json!({"usd": 1}),
            json!([]),
            json!({"usd": 1, "above_units": -1, "usd_above": 2}),
        ] {
            assert_eq!(Prices::from_json(&json!({"input_token": broken})), None);
        }
    }

    #[test]
    fn affordable_usage_fits_the_remaining_budget_with_tiered_prices() {
        for (remaining, tokens) in [("0.5", 50), ("1", 100), ("1.5", 100), ("4", 200)] {
            let alone = long_context()
                .affordable(None, usd(remaining))
                .expect("priced");
            assert_eq!(alone.to_json()["input_token"], json!(tokens), "{remaining}");
        }
        let asked = usage(json!({"input_token": 10}));
        for remaining in ["0.5", "1", "1.5", "4"] {
            let mix = long_context().affordable(Some(&asked), usd(remaining));
            let cost = long_context().cost(&mix.expect("priced"));
            assert!(cost.is_ok_and(|cost| cost <= usd(remaining)), "{remaining}");
        }
    }

    #[test]
    fn total_input_chooses_the_tier_of_every_unit() {
        let tier = |usd: u8, above: u8| json!({"usd": usd, "above_units": 100, "usd_above": above, "total_input": true});
        let json = json!({INPUT: tier(2, 4), CACHED_INPUT: tier(1, 2), OUTPUT: tier(10, 15)});
        let prices = Prices::from_json(&json).expect("prices");
        assert_eq!(prices.to_json(), json);
        let usage = |cached| Usage::of([(INPUT, 10), (CACHED_INPUT, cached), (OUTPUT, 200)]);
        assert_eq!(prices.cost(&usage(90)), Ok((20 + 90 + 2000).into()));
        assert_eq!(prices.cost(&usage(91)), Ok((40 + 182 + 3000).into()));
        let more = prices.cost_of_more(&usage(91), &Usage::of([(OUTPUT, 1)]));
        assert_eq!(more, Ok(15.into()));
    }

    #[test]
    fn a_12_hour_cache_write_follows_the_input_price_unless_it_has_its_own() {
        let input = json!({"usd": 2, "above_units": 100, "usd_above": 4, "total_input": true});
        let cost = |prices, tokens| {
            let prices = Prices::from_json(&prices).expect("prices");
            prices.cost(&Usage::of([(CACHE_WRITE_12H, tokens)]))
        };
        assert_eq!(cost(json!({INPUT: input}), 100), Ok(500.into()));
        assert_eq!(cost(json!({INPUT: input}), 101), Ok(1010.into()));
        assert_eq!(cost(json!({INPUT: 2, CACHE_WRITE_12H: 3}), 1), Ok(3.into()));
        assert!(cost(json!({OUTPUT: 2}), 1).is_err());
    }

    #[test]
    fn input_without_a_price_is_billed_as_the_nearest_kind() {
        let prices = Prices::from_json(&json!({INPUT: 1, CACHE_WRITE: 2})).expect("prices");
        let usage = [
            (INPUT, 1),
            (CACHED_INPUT, 2),
            (CACHE_WRITE_1H, 4),
            ("web_search", 1),
        ];
        let (billable, unpriced) = prices.billable(&Usage::of(usage));
        assert_eq!(billable, Usage::of([(INPUT, 3), (CACHE_WRITE, 4)]));
        assert_eq!(unpriced, [CACHE_WRITE_1H, "web_search"]);
    }
}
