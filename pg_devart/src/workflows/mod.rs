//! The native functions of workflows: parsing, planning and completion.
//!
//! The tables and the logic that advances a run are in sql/idempotent/workflows/workflows.sql and
//! the files next to it. That SQL calls these wrappers around `devart_core::workflow` and
//! `devart_core::cron`, in this order:
//!
//! 1. `check.rs`: `check_workflow` validates a definition before it is stored.
//! 2. `variables.rs`: `fill_variables` applies defaults and validates the variables when a run
//!    starts.
//! 3. `plan.rs`: `plan_tasks` renders a row of `devart.task_templates` into tasks, once its
//!    dependencies have finished.
//! 4. `completion.rs`: `judge_node_tasks` and `judge_node_end` decide when and how a node ends,
//!    and `judge_ready_node` whether a successor starts or the run completes.
//!
//! Separately, `next_cron` in `schedule.rs` computes a schedule's next wall-clock time.
//!
//! Invariants:
//!
//! - Every function is immutable and reads no table.
//! - JSON arguments are size-checked before they are parsed.
//! - Evaluating templates and applying defaults have a work budget, and can be cancelled.

mod check;
mod completion;
mod plan;
mod schedule;
pub mod variables;
