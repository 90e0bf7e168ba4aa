//! The decision about a tool call, for `sql/idempotent/tools/`.

use devart_core::tool_call;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use serde_json::json;

use crate::error::Error;
use crate::json;
use crate::pg::raw_json::RawJsonb;

const MAX_FACTS_BYTES: usize = 64 << 20;

#[pg_schema]
mod devart_private {
    use super::*;

    /// Returns the `tool_call::Decision` for `tool_call::Facts`.
    #[pg_extern(immutable, parallel_safe)]
    fn judge_tool_facts(facts: RawJsonb) -> Result<RawJsonb, ErrorReport> {
        let facts = serde_json::from_value(json::read("facts", &facts, MAX_FACTS_BYTES)?);
        let facts = facts.map_err(|problem| Error::invalid("facts", problem.to_string()))?;
        Ok(RawJsonb::of(&json!(tool_call::decide(&facts))))
    }
}
