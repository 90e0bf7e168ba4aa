//! Durable steps: results that an agent saves within a task, so that a later attempt does not
//! repeat the work or its cost (docs/guides/steps.md).
//!
//! Table: `devart.task_steps`, keyed by task and step key. Waits use the same table, but are
//! implemented in `sql/idempotent/steps/`.
//!
//! Read `begin.rs` first. `begin_step` asks `devart_core::step::verdict` whether to run the step,
//! return its saved result or request approval. The agent then calls `complete_step`
//! (`complete.rs`, which settles through `money::settle`) or `fail_step` (`fail.rs`).
//! A new step that may run twice can skip `begin_step`, and be saved by `save_steps` (`save.rs`).
//!
//! Invariants:
//!
//! - Every function first locks the task under its current lease.
//! - A step's result and its cost commit together, and the first result is kept.
//! - A `once` step never runs again without approval, and does not begin during a stop or pause.
//! - A result saved after reading untrusted input marks the task as external when a later attempt
//!   reuses it.

mod begin;
mod complete;
mod fail;
mod save;
