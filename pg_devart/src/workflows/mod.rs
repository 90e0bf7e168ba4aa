//! Workflows: the decisions for which SQL would be slow or lack a parser. What runs when, and its
//! tables, are in sql/idempotent/workflows/workflows.sql and those after it.

mod check;
mod plan;
mod schedule;
pub mod variables;
