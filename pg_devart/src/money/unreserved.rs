//! Money that an agent did not ask for before: its word counts, as what is spent is gone. But what
//! no call comes to is no truth: it would stop the service for the others.

use rust_decimal::Decimal;

use crate::caller;
use crate::error::Error;

/// The most US dollars that one call is believed to come to beyond what was set aside for it. It
/// does not follow the limit of the service: what a provider has served can be many times that, and
/// the ledger is never below it.
const MOST_BELIEVED: Decimal = Decimal::from_parts(1_000_000, 0, 0, false, 0);

/// Checks what the caller says of a call: that it has cost, or can cost, so much `beyond` what was
/// set aside for it. `field` is the argument that says so. Operators are believed.
///
/// # Errors
/// [`Error::InvalidArgument`] for more than is believed.
pub fn check(field: &'static str, beyond: Decimal) -> Result<(), Error> {
    match beyond <= MOST_BELIEVED || caller::is_operator() {
        true => Ok(()),
        false => Err(Error::invalid(
            field,
            "must not exceed the reserved amount by more than a million US dollars: reserve \
             first, or ask an admin to correct the charge",
        )),
    }
}
