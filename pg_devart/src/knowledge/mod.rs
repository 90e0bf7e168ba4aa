//! The two parts of the knowledge base that SQL would do slowly or cannot do.
//!
//! Adding and searching documents is in sql/idempotent/knowledge/knowledge.sql and the files next
//! to it. Read those first. They call these independent functions:
//!
//! - `split.rs`: `split_document` splits a document into passages with `devart_core::passages`. It
//!   reads no table.
//! - `visible.rs`: `visible_knowledge` filters ids of `devart.knowledge_base` by the caller's
//!   row-level security policies.
//!
//! Invariant: a search that runs with the owner's privileges bypasses those policies, so it must
//! pass its results through `visible_knowledge`.

mod split;
mod visible;
