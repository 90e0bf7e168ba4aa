//! Symbols that the SQL of earlier versions still references. A new library must serve databases
//! that are not migrated yet, and `create extension ... version` resolves all symbols of that
//! version.

use pgrx::AllocatedByPostgres;
use pgrx::heap_tuple::PgHeapTuple;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use crate::pg::new_row::NewRow;

/// The trigger that validated task payloads in 0.1.0. Later versions use a domain.
#[pg_trigger(sql = false)]
fn tasks_before_payload_update<'a>(
    trigger: &'a PgTrigger<'a>,
) -> Result<Option<PgHeapTuple<'a, AllocatedByPostgres>>, ErrorReport> {
    Ok(Some(NewRow::of(trigger).finish()))
}
