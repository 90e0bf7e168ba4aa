//! Symbols that the SQL of earlier versions still references. A new library must serve databases
//! that are not migrated yet, and `create extension ... version` resolves all symbols of that
//! version.

use devart_core::outlier::Method;
use pgrx::AllocatedByPostgres;
use pgrx::heap_tuple::PgHeapTuple;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use crate::error::Error;
use crate::pg::new_row::NewRow;

/// The trigger that validated task payloads in 0.1.0. Later versions use a domain.
#[pg_trigger(sql = false)]
fn tasks_before_payload_update<'a>(
    trigger: &'a PgTrigger<'a>,
) -> Result<Option<PgHeapTuple<'a, AllocatedByPostgres>>, ErrorReport> {
    Ok(Some(NewRow::of(trigger).finish()))
}

/// The cost baseline of 0.3.0 to 0.8.0. Later versions use `judge_outliers`.
#[pg_extern(immutable, parallel_safe, sql = false)]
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
