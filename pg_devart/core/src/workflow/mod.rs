//! Workflows: graphs of task templates, checked before anything runs, and what each template makes
//! of the results before it.

mod check;
mod definition;
pub mod expression;
mod graph;
mod names;
mod placeholder;
mod plan;
mod schema_parts;
pub mod variables;
mod work;

/// What a definition looks like, as JSON Schema: for editors, and for the API's own description.
pub const JSON_SCHEMA: &str = include_str!("schema.json");

pub use check::{Checked, CheckedTemplate, check};
pub use definition::{Definition, Template, read};
pub use plan::{Plan, PlannedTask, Planning, plan};
pub use work::Work;
