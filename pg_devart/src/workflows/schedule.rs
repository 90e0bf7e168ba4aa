//! Evaluates cron expressions in wall-clock time. The SQL caller handles the time zone.

use devart_core::cron::Cron;
use pgrx::datum::Timestamp;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use crate::error::Error;

const MINUTE_US: i64 = 60_000_000;
/// The minutes from 1970 to the Postgres epoch, 2000.
const EPOCH_MINUTES: i64 = 15_778_080;

#[pg_schema]
mod devart_private {
    use super::*;

    /// Returns the first wall-clock minute after `after` that matches a cron expression, or null if
    /// it is outside the range of a timestamp.
    ///
    /// Errors: 22023 invalid `cron`.
    #[pg_extern(immutable, parallel_safe)]
    fn next_cron(cron: &str, after: Timestamp) -> Result<Option<Timestamp>, ErrorReport> {
        let cron = Cron::parse(cron).map_err(|error| Error::invalid("cron", error.to_string()))?;
        let after = i64::from(after).div_euclid(MINUTE_US) + EPOCH_MINUTES;
        let next = cron
            .next(after)
            .map(|next| (next - EPOCH_MINUTES) * MINUTE_US);
        Ok(next.and_then(|next| Timestamp::try_from(next).ok()))
    }
}
