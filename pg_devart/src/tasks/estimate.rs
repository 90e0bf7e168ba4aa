//! Rounds a task's estimate up to six decimals on every write, so that a nonzero cost never becomes
//! free.

use pgrx::AnyNumeric;

use crate::money::usd;
use crate::pg::new_row::NewRow;

/// Returns the rounded estimate. An invalid value is returned unchanged, for its domain to reject.
pub fn of(row: &NewRow) -> Option<AnyNumeric> {
    let written: AnyNumeric = row.get(c"estimated_cost_usd")?;
    let rounded = usd::argument("estimated_cost_usd", &written).map(usd::kept);
    Some(rounded.unwrap_or(written))
}

/// Rounds the row's estimate in place.
pub fn round_up(row: &mut NewRow) {
    if let Some(estimate) = of(row) {
        row.set(c"estimated_cost_usd", estimate);
    }
}
