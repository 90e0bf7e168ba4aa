//! pg_devart: the native functions of devart.
//!
//! They decide: who gets which task, whether a lease still holds, what is charged. The tables they
//! work on are ordinary objects made by `sql/`, so signatures use built-in types only and the
//! extension restores before any table exists.

mod agents;
mod api_keys;
mod approvals;
mod caller;
mod direct_writes;
mod error;
mod ids;
mod inflate;
mod isolation;
mod json;
mod json_schema;
mod knowledge;
mod lease_token;
mod marketplace;
mod money;
mod outliers;
mod pg;
mod projects;
mod retired;
mod row_reader;
mod settings;
mod steps;
mod stops;
mod tasks;
mod templates;
mod wake;
mod webhooks;
mod workflows;

use pgrx::prelude::*;

pgrx::pg_module_magic!(name, version);

/// Called by Postgres when it loads the library.
#[pg_guard]
pub extern "C-unwind" fn _PG_init() {
    wake::init();
    if pg::worker::server_starts() {
        tasks::claim_counters::request();
    }
    pg::planner::install();
}
