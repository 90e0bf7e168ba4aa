//! pg_devart: the native functions of devart. They assign tasks, check leases and charge budgets.
//!
//! The tables are ordinary objects that `sql/` creates. So signatures use only built-in types, and
//! the extension can be restored before any table exists. Decisions that need no database are in
//! `devart_core`.
//!
//! A typical function authenticates with `caller`, validates its arguments (`error`, `json`), and
//! then runs prepared statements or index lookups through `pg`. Start with `tasks/claim.rs`.
//!
//! - `tasks`, `steps`, `agents`: claims, leases, durable steps and heartbeats, on `devart.tasks`
//!   and related tables.
//! - `money`: holds, settlements and the ledger, `devart.charges`.
//! - `stops`: enforces `devart.stops` wherever work starts.
//! - `wake`: batches notifications to waiting processes.
//! - `workflows`, `approvals`, `policies`, `knowledge`, `marketplace`: parsing and evaluation for
//!   SQL functions.
//!
//! Invariants:
//!
//! - Only `pg` contains unsafe or version-dependent code.
//! - Native code bypasses row-level security, so it must check the caller and the project itself.
//! - Rows are locked in the order listed in ARCHITECTURE.md.
//! - Native code needs the schema of its own version. With an older one it raises 55000 (`retired`,
//!   `pg/relations.rs`, `pg/columns.rs`).

mod agents;
mod api_keys;
mod approvals;
mod caller;
mod coding;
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
mod pdf;
mod pg;
mod policies;
mod projects;
mod replay;
mod retired;
mod row_reader;
mod schema_problems;
mod settings;
mod steps;
mod stops;
mod tasks;
mod templates;
mod tool_calls;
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
