//! The decisions about open pull requests, for `sql/idempotent/coding/pull_states.sql`.

use devart_core::coding::{merge, pull_state};
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use serde_json::json;

use crate::error::Error;
use crate::json;
use crate::pg::raw_json::RawJsonb;

const MAX_FACTS_BYTES: usize = 1 << 20;

fn invalid(problem: serde_json::Error) -> Error {
    Error::invalid("facts", problem.to_string())
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// Returns the `pull_state::Status` for `pull_state::Facts`.
    #[pg_extern(immutable, parallel_safe)]
    fn judge_pull(facts: RawJsonb) -> Result<RawJsonb, ErrorReport> {
        let facts = json::read("facts", &facts, MAX_FACTS_BYTES)?;
        let facts = serde_json::from_value(facts).map_err(invalid)?;
        Ok(RawJsonb::of(&json!(pull_state::judge(&facts))))
    }

    /// Returns the `merge::Step` for `merge::Facts`.
    #[pg_extern(immutable, parallel_safe)]
    fn judge_merge(facts: RawJsonb) -> Result<RawJsonb, ErrorReport> {
        let facts = json::read("facts", &facts, MAX_FACTS_BYTES)?;
        let facts = serde_json::from_value(facts).map_err(invalid)?;
        Ok(RawJsonb::of(&json!(merge::decide(&facts))))
    }
}
