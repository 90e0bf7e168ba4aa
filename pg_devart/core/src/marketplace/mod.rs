//! Validation for the marketplace: version ordering and agent manifests.
//!
//! This module reads no tables. The extension exposes it to SQL in `pg_devart/src/marketplace.rs`.
//!
//! - `version.rs` turns a semantic version into a sort key. Comparing two keys bytewise must match
//!   semver precedence. Keys are stored in a column, so the encoding must stay stable.
//! - `agent.json` is the JSON Schema of an agent's manifest.
//! - `agent.rs` checks that a manifest has either an image or a repository, with a clearer error
//!   than the schema could produce.
//!
//! Workflows in the marketplace are validated by `crate::workflow`.

mod agent;
mod version;

/// The JSON Schema of an agent's manifest. Editors use it, and the extension validates against it.
pub const AGENT_SCHEMA: &str = include_str!("agent.json");

pub use agent::check_program;
pub use version::precedence;
