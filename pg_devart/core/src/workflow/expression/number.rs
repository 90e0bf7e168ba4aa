//! Numbers of any length. Comparison is exact. Arithmetic uses decimals where possible, and floats
//! otherwise.

use std::cmp::Ordering;

use rust_decimal::{Decimal, RoundingStrategy};
use serde_json::Number;

/// An arithmetic operation.
#[derive(Debug, Clone, Copy)]
pub enum Operation {
    Add,
    Subtract,
    Multiply,
    Divide,
    /// Rounded down.
    DivideWhole,
    /// With the sign of the divisor.
    Remainder,
    Power,
}

/// Compares two numbers exactly.
pub fn compare(one: &Number, other: &Number) -> Ordering {
    match (one.as_i64(), other.as_i64()) {
        (Some(one), Some(other)) => one.cmp(&other),
        _ => Digits::of(one).compare(&Digits::of(other)),
    }
}

/// The number that a text spells in plain digits, such as `7001` or `-19.90`.
pub fn in_text(text: &str) -> Option<Number> {
    let is_plain = text
        .bytes()
        .all(|it| matches!(it, b'0'..=b'9' | b'-' | b'.'));
    is_plain.then(|| text.parse().ok()).flatten()
}

/// A number as text, without trailing zeros.
pub fn shortest_text(number: &Number) -> String {
    decimal(number).map_or_else(|| number.to_string(), |it| it.normalize().to_string())
}

/// Returns `None` if the result is undefined, as for a division by zero, or too large.
pub fn calculate(operation: Operation, one: &Number, other: &Number) -> Option<Number> {
    let exact = || of_decimals(operation, decimal(one)?, decimal(other)?);
    exact()
        .map(|result| of_decimal(&result))
        .unwrap_or_else(|| of_float(of_floats(operation, one.as_f64()?, other.as_f64()?)))
}

/// Rounds to `digits` decimal places.
pub fn round(number: &Number, digits: u32, strategy: RoundingStrategy) -> Option<Number> {
    match decimal(number) {
        Some(number) => of_decimal(&number.round_dp_with_strategy(digits.min(28), strategy)),
        // The number is too large or too precise for a Decimal, so round it to an integer as a
        // float.
        None => of_float(number.as_f64()?.round()),
    }
}

fn decimal(number: &Number) -> Option<Decimal> {
    Decimal::from_str_exact(&number.to_string()).ok()
}

fn of_decimal(number: &Decimal) -> Option<Number> {
    number.normalize().to_string().parse().ok()
}

fn of_float(number: f64) -> Option<Number> {
    Number::from_f64(number)
}

fn of_decimals(operation: Operation, one: Decimal, other: Decimal) -> Option<Decimal> {
    match operation {
        Operation::Add => one.checked_add(other),
        Operation::Subtract => one.checked_sub(other),
        Operation::Multiply => one.checked_mul(other),
        Operation::Divide => one.checked_div(other),
        Operation::DivideWhole => Some(one.checked_div(other)?.floor()),
        Operation::Remainder => {
            let rest = one.checked_rem(other)?;
            let is_other_way =
                !rest.is_zero() && rest.is_sign_negative() != other.is_sign_negative();
            Some(if is_other_way { rest + other } else { rest })
        }
        Operation::Power => None,
    }
}

fn of_floats(operation: Operation, one: f64, other: f64) -> f64 {
    match operation {
        Operation::Add => one + other,
        Operation::Subtract => one - other,
        Operation::Multiply => one * other,
        Operation::Divide => one / other,
        Operation::DivideWhole => (one / other).floor(),
        Operation::Remainder => one - other * (one / other).floor(),
        Operation::Power => one.powf(other),
    }
}

/// A number as `0.DIGITS` times a power of ten, without leading or trailing zeros.
struct Digits {
    is_negative: bool,
    power: i64,
    digits: Vec<u8>,
}

impl Digits {
    fn of(number: &Number) -> Self {
        let text = number.to_string();
        let (is_negative, text) = match text.strip_prefix('-') {
            Some(rest) => (true, rest),
            None => (false, text.as_str()),
        };
        let (text, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
        let all = whole.bytes().chain(fraction.bytes());
        let mut digits: Vec<u8> = all.skip_while(|digit| *digit == b'0').collect();
        let zeros = whole.len() + fraction.len() - digits.len();
        let point = whole.len() as i64 - zeros as i64;
        let power = point.saturating_add(exponent.parse().unwrap_or(0));
        while digits.last() == Some(&b'0') {
            digits.pop();
        }
        Digits {
            is_negative: is_negative && !digits.is_empty(),
            power,
            digits,
        }
    }

    fn compare(&self, other: &Digits) -> Ordering {
        let size = |it: &Digits| (!it.digits.is_empty()).then_some(it.power);
        let by_size = || {
            size(self)
                .cmp(&size(other))
                .then_with(|| self.digits.cmp(&other.digits))
        };
        match (self.is_negative, other.is_negative) {
            (false, false) => by_size(),
            (true, true) => by_size().reverse(),
            (true, false) => Ordering::Less,
            (false, true) => Ordering::Greater,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn number(text: &str) -> Number {
        text.parse().expect("a number")
    }

    #[test]
    fn numbers_are_compared_to_the_last_digit() {
        let in_order = [
            "-1e300",
            "-20",
            "-3.5",
            "0",
            "0.09",
            "0.1",
            "7",
            "7.5",
            "18446744073709551614",
            "18446744073709551615",
            "1e20",
        ];
        for (place, one) in in_order.iter().enumerate() {
            for (other_place, other) in in_order.iter().enumerate() {
                let found = compare(&number(one), &number(other));
                assert_eq!(found, place.cmp(&other_place), "{one} and {other}");
            }
        }
        assert_eq!(compare(&number("0.10"), &number("1e-1")), Ordering::Equal);
        assert_eq!(compare(&number("-0.0"), &number("0")), Ordering::Equal);
    }

    #[test]
    fn arithmetic_is_decimal() {
        let told = |operation, one, other| {
            let result = calculate(operation, &number(one), &number(other));
            result.map(|result| result.to_string())
        };
        assert_eq!(told(Operation::Add, "0.1", "0.2").as_deref(), Some("0.3"));
        assert_eq!(told(Operation::Remainder, "-7", "3").as_deref(), Some("2"));
        assert_eq!(
            told(Operation::DivideWhole, "-7", "2").as_deref(),
            Some("-4")
        );
        assert_eq!(told(Operation::Divide, "1", "0"), None);
        assert_eq!(told(Operation::Power, "10", "1000"), None);
    }
}
