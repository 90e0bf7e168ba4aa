//! Safe wrappers around Postgres internals. No other part of the extension has unsafe or
//! version-dependent code.
//!
//! This module owns no tables. README.md in this folder lists the internals that each file relies
//! on. Read `spi.rs` first, then `index.rs` and `cached.rs`.
//!
//! - Statements: `spi` prepares and runs them, `planner` adjusts their plans, and `subtransaction`
//!   rolls back part of the work.
//! - Rows without SQL: `index` reads and locks them, and `append` inserts them. They use `columns`,
//!   `labels`, `relations`, `usable` and `partition`.
//! - Triggers: `new_row`, `transition` and `trigger_call`.
//! - Session state: `cached`, `memo`, `snapshot`, `session_user`, `transaction` and `clock`.
//! - Other processes: `shared_memory`, `worker`, `latch`, `notify`, `database`, `table_lock` and
//!   `private_lock`.
//! - Values: `raw_json` passes jsonb through without parsing it.
//!
//! Invariants:
//!
//! - No `RefCell` is borrowed during a call into Postgres, because a trigger can re-enter the code.
//! - Callbacks have `#[pg_guard]`, and those that run after a commit or abort must not fail.
//! - After an error, the abort closes tables, scans and snapshots. Only state that outlives the
//!   transaction needs explicit cleanup.
//! - `index` and `append` check neither privileges nor row-level security.

pub mod append;
pub mod cached;
pub mod clock;
pub mod columns;
pub mod database;
pub mod index;
pub mod labels;
pub mod latch;
mod memo;
pub mod new_row;
pub mod notify;
mod partition;
pub mod planner;
pub mod private_lock;
pub mod raw_json;
pub mod relations;
pub mod session_user;
pub mod shared_memory;
pub mod snapshot;
pub mod spi;
pub mod subtransaction;
pub mod table_lock;
pub mod transaction;
pub mod transition;
pub mod trigger_call;
mod usable;
pub mod worker;
