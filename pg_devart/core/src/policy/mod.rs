//! Policies: conditions on a tool call (docs/design/policies.md).
//!
//! This module reads no tables. `sql/idempotent/policies/` loads the facts, keeps the counts of
//! totals, and acts on the verdicts.
//!
//! 1. `definition.rs` parses a policy, and `reads.rs` finds the facts that it needs.
//! 2. `facts.rs` turns a call's record into the values that expressions read.
//! 3. `verdict.rs` evaluates a policy.
//!
//! A policy holds only if all of its fields evaluate without an error. A fact that could not be
//! loaded is an error, and is never treated as undefined.

mod definition;
mod facts;
mod reads;
#[cfg(test)]
mod tests;
mod verdict;

pub use definition::{Action, Policy};
pub use facts::{Facts, result_value};
pub use reads::Reads;
pub use verdict::{Count, Verdict};
