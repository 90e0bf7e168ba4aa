//! Validates and plans workflows, which are graphs of task templates.
//!
//! This module reads no tables. The extension calls it from `pg_devart/src/workflows/`, and SQL
//! stores the results and advances the run.
//!
//! Read it in the order in which a workflow uses it:
//!
//! 1. `definition.rs` parses a definition. `schema.json` describes the same format for editors.
//! 2. `check.rs` validates it, using `graph.rs` for the order and `names.rs` for the paths that a
//!    template may read. `assign.rs` has the rules for templates that create assignments.
//! 3. `variables.rs` applies the schema's defaults when a run starts, using `schema_parts.rs`.
//! 4. `plan.rs` renders a template's tasks once its dependencies have finished. It calls
//!    `placeholder.rs` and `expression.rs` (whose parts are in `expression/`).
//! 5. `completion.rs` decides how each node of a run ends, and when the run completes or fails.
//!
//! Invariants:
//!
//! - A checked workflow has no cycles, and a template reads only results of its direct or indirect
//!   dependencies.
//! - Planning is deterministic, so a failed plan would fail again.
//! - Definitions and results are untrusted input. Evaluation and rendering are charged to a `Work`
//!   budget (`work.rs`), which bounds time and memory and checks for cancellation.

mod assign;
mod check;
pub mod completion;
mod definition;
pub mod expression;
mod graph;
mod json_text;
mod names;
mod placeholder;
mod plan;
mod schema_parts;
pub mod variables;
mod work;

/// The JSON Schema of a definition, for editors and the OpenAPI document.
pub const JSON_SCHEMA: &str = include_str!("schema.json");

pub use check::{Checked, CheckedTemplate, check};
pub use definition::{Definition, Template, read};
pub use plan::{Plan, PlannedTask, Planning, plan};
pub use work::Work;
