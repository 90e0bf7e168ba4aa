//! The cost baseline for detecting unusually expensive tasks.

use devart_core::outlier::Method;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use crate::error::Error;

#[pg_schema]
mod devart_private {
    use super::*;

    /// Computes the baseline of these costs with the method from the setting `outlier_method`
    /// (`mean` or `mad`). Returns the center, the spread, and the outlier threshold at `deviations`
    /// spreads above the center. Returns no row for fewer than 20 costs.
    ///
    /// Errors: 22023 for an invalid `method`.
    #[pg_extern(immutable, parallel_safe)]
    fn usual_costs(
        costs: Vec<f64>,
        deviations: f64,
        method: &str,
    ) -> Result<
        TableIterator<'static, (name!(center, f64), name!(spread, f64), name!(most, f64))>,
        ErrorReport,
    > {
        let method =
            Method::named(method).ok_or_else(|| Error::invalid("method", "must be mean or mad"))?;
        let usual = method.usual(&costs, deviations);
        let row = usual.map(|it| (it.center, it.spread, it.most));
        Ok(TableIterator::new(row))
    }
}
