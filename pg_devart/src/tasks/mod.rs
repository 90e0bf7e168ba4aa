//! The task lifecycle, from insert to claim to completion.
//!
//! Tables: `devart.tasks`, its history `devart.task_events`, and `devart.task_dependencies`.
//! `devart_private.lanes` has one row per project and set of required capabilities, and
//! `devart_private.key_queue` orders the tasks of each concurrency key.
//!
//! Read `claim.rs` first.
//!
//! - Claim: `claim` loads the `worker` and checks `concurrency_limit`. Each `claim_round` locks
//!   tasks through `queue`, leases them with `claim.sql`, and reserves their money through
//!   `fail_unclaimable` and `money::claim`. `start` claims one task by id.
//! - Under a lease: `lease`, `complete`, `fail` and `release`. `lease_refusal` explains a mismatch.
//! - `update` has the two triggers of every update, and the order of their steps.
//! - Before a write: `arrival` sets the lane and status, using `runnable`, `project` and `trust`.
//! - After a write: `history` appends `events` and calls `dependents`, `runs`, `waits`, `sandboxes`
//!   and `reports`. `batch` does this once for many simple tasks.
//!
//! Invariants:
//!
//! - A task has at most one lease, and a worker needs its token to extend it or end the attempt.
//! - Every status change writes its history event and side effects in the same transaction, even
//!   for a direct update.
//! - An IN_PROGRESS task has a lease, a SCHEDULED one has `run_at`, and a WAITING one has a wait
//!   or is an assignment.
//! - A claim skips locked tasks. Other code locks tasks in id order.
//! - Claims and completions are hot paths, so a side effect probes an index or a cached setting
//!   before it runs a statement.

mod arrival;
mod batch;
mod claim;
mod claim_replay;
mod claim_round;
mod claimed;
mod complete;
mod concurrency_keys;
mod concurrency_limit;
mod cursors;
mod customers;
mod declined;
mod dependents;
mod descendants;
mod estimate;
mod events;
mod fail;
mod fail_unclaimable;
mod history;
mod lanes;
mod lease;
mod next_mover;
mod outcome;
mod passed_over;
mod project;
mod queue;
mod release;
mod reports;
mod request_digest;
mod runnable;
mod runs;
mod sandboxes;
mod start;
mod suspects;
mod update;
mod waits;
mod worker;

pub mod claim_counters;
pub mod fence;
mod finished;
pub mod lease_refusal;
pub mod trust;
