//! Lossless conversion of US dollars between `numeric(18,6)` and [`Decimal`].

use std::str::FromStr;

use pgrx::prelude::*;
use rust_decimal::Decimal;

use crate::error::Error;
use crate::row_reader::RowReader;

/// Converts an amount that a statement returned. Panics if it is invalid.
pub fn decimal(amount: &AnyNumeric) -> Decimal {
    let text = amount.to_string();
    Decimal::from_str(&text).unwrap_or_else(|_| panic!("{text} is not an amount of money"))
}

/// Converts a stored amount that may be invalid. Returns `None` for a value such as NaN.
pub fn amount(amount: &AnyNumeric) -> Option<Decimal> {
    Decimal::from_str(&amount.to_string()).ok()
}

/// The next column, which is money; `None` for SQL null.
pub fn optional(columns: &mut RowReader) -> Option<Decimal> {
    let amount: Option<AnyNumeric> = columns.optional();
    amount.as_ref().map(decimal)
}

/// The next column, which is money and never null.
pub fn required(columns: &mut RowReader) -> Decimal {
    decimal(&columns.required())
}

/// An amount as an argument of a statement.
pub fn datum(amount: Decimal) -> AnyNumeric {
    AnyNumeric::from_str(&amount.to_string()).expect("a decimal is numeric")
}

/// Converts an amount with exactly six decimals, as it is stored.
pub fn kept(mut amount: Decimal) -> AnyNumeric {
    amount.rescale(devart_core::usd::USD_SCALE);
    datum(amount)
}

/// Parses a caller's amount, rounded up to six decimals.
///
/// # Errors
/// [`Error::InvalidArgument`] naming the argument, when it is negative, not a number, or a trillion
/// or more.
pub fn argument(name: &'static str, amount: &AnyNumeric) -> Result<Decimal, Error> {
    Ok(devart_core::usd::argument(name, &amount.to_string())?)
}
