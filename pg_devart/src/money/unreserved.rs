//! A plausibility check for costs beyond the reserved amount. An agent's report is normally
//! accepted, because the money is already spent. An absurd amount is rejected, because it would
//! suspend the service for other agents.

use rust_decimal::Decimal;

use crate::caller;
use crate::error::Error;

/// The most US dollars by which one call may exceed its hold. This is independent of the service's
/// limit, because a provider can bill many times that limit and the ledger must not understate the
/// cost.
const MOST_BELIEVED: Decimal = Decimal::from_parts(1_000_000, 0, 0, false, 0);

/// Checks the amount by which a reported cost or upper bound exceeds its hold. `field` names the
/// argument in the error. Operators are exempt.
///
/// # Errors
/// [`Error::InvalidArgument`] above `MOST_BELIEVED`.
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
