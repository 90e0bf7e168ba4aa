//! Policies: conditions on a tool call (docs/design/policies.md).
//!
//! This module reads no tables. `sql/idempotent/policies/` loads the facts and keeps the counts of
//! totals, and `tool_call` acts on the verdicts.
//!
//! 1. `definition.rs` parses a policy, and `reads.rs` finds the facts that it needs.
//! 2. `facts.rs` turns a call's record into the values that expressions read.
//! 3. `verdict.rs` evaluates a policy. `history.rs` does so on the whole record and on the part that
//!    the attempt has reached, and `older.rs` adapts the facts to policies of earlier releases.
//!
//! A policy holds only if all of its fields evaluate without an error. A fact that could not be
//! loaded is an error, and is never treated as undefined.

mod definition;
mod facts;
mod history;
mod older;
mod reads;
pub mod spelling;
#[cfg(test)]
mod tests;
mod verdict;

pub use definition::{Action, Policy};
pub use facts::{Facts, result_value};
pub use history::{Call, History};
pub use reads::Reads;
pub use verdict::{Count, Verdict};
