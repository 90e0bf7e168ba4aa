//! Symbols that only the SQL of earlier versions references. `create extension ... version`, with
//! which a backup is restored, resolves all symbols of that version.
//!
//! A database that is not migrated yet has these triggers on its tasks, so no task changes there.

use pgrx::AllocatedByPostgres;
use pgrx::heap_tuple::PgHeapTuple;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use crate::pg::new_row::NewRow;
use crate::pg::{relations, session_user};

macro_rules! functions {
    ($($name:ident),*) => {$(
        #[pg_extern(sql = false)]
        fn $name() {
            relations::refuse_older_schema(concat!(stringify!($name), " has been removed"))
        }
    )*};
}

functions!(
    difference_of_requests,
    evaluate_policies,
    judge_runs,
    judge_tool_call,
    usual_costs
);

macro_rules! triggers {
    ($($name:ident),*) => {$(
        #[pg_trigger(sql = false)]
        fn $name<'a>(trigger: &'a PgTrigger<'a>) -> Outcome<'a> {
            admit_only_migrations(trigger)
        }
    )*};
}

triggers!(
    tasks_before_edit,
    tasks_before_insert,
    tasks_before_payload_update,
    tasks_before_requeue
);

#[pg_schema]
mod devart_private {
    use super::*;

    /// Declared in every version, because sql/incremental/0421_next_mover.sql names it.
    #[pg_trigger]
    fn tasks_after_status_change<'a>(trigger: &'a PgTrigger<'a>) -> Outcome<'a> {
        admit_only_migrations(trigger)
    }
}

type Outcome<'a> = Result<Option<PgHeapTuple<'a, AllocatedByPostgres>>, ErrorReport>;

/// The incremental files that repair tasks need no effect of these triggers.
fn admit_only_migrations<'a>(trigger: &'a PgTrigger<'a>) -> Outcome<'a> {
    if session_user::setting(c"devart.migrating").as_deref() != Some("on") {
        relations::refuse_older_schema("tasks cannot be changed");
    }
    Ok(Some(NewRow::of(trigger).finish()))
}
