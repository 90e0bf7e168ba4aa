//! The decision of `devart_core::outlier`, for `sql/idempotent/costs/outliers.sql`.

use devart_core::outlier::Method;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use crate::error::Error;

#[pg_schema]
mod devart_private {
    use super::*;

    /// Computes the baseline of these costs with the method from the setting `outlier_method`
    /// (`mean` or `mad`). Returns the center, the spread, and the outlier threshold at `deviations`
    /// spreads above the center, with a verdict for each cost: `flag`, `clear` or `keep`.
    /// `were_judged` has an element for each cost. Returns no row for fewer than 20 costs.
    ///
    /// Errors: 22023 for an invalid `method`.
    #[pg_extern(immutable, parallel_safe)]
    #[expect(clippy::type_complexity, reason = "one name for each column")]
    fn judge_outliers(
        costs: Vec<f64>,
        were_judged: Vec<bool>,
        judges_all: bool,
        deviations: f64,
        method: &str,
    ) -> Result<
        TableIterator<
            'static,
            (
                name!(center, f64),
                name!(spread, f64),
                name!(most, f64),
                name!(verdicts, Vec<String>),
            ),
        >,
        ErrorReport,
    > {
        let method =
            Method::named(method).ok_or_else(|| Error::invalid("method", "must be mean or mad"))?;
        let row = method.usual(&costs, deviations).map(|usual| {
            let verdicts: Vec<String> = std::iter::zip(&costs, &were_judged)
                .map(|(cost, was_judged)| usual.judge(*cost, *was_judged, judges_all))
                .map(|verdict| verdict.as_str().to_owned())
                .collect();
            (usual.center, usual.spread, usual.most, verdicts)
        });
        Ok(TableIterator::new(row))
    }
}
