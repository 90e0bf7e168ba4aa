//! The decisions about assignments and proposals, for `sql/idempotent/coding/`.

use devart_core::coding::{assignment, goal, verification};
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use serde_json::json;

use crate::error::Error;
use crate::json;
use crate::pg::raw_json::RawJsonb;

const MAX_FACTS_BYTES: usize = 16 << 20;

fn invalid(problem: serde_json::Error) -> Error {
    Error::invalid("facts", problem.to_string())
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// Returns the `assignment::Step` for `assignment::Facts`.
    #[pg_extern(immutable, parallel_safe)]
    fn judge_assignment(facts: RawJsonb) -> Result<RawJsonb, ErrorReport> {
        let facts = json::read("facts", &facts, MAX_FACTS_BYTES)?;
        let facts = serde_json::from_value(facts).map_err(invalid)?;
        Ok(RawJsonb::of(&json!(assignment::decide(&facts))))
    }

    /// Returns why the command cannot be a goal, or null.
    #[pg_extern(immutable, parallel_safe)]
    fn goal_problem(command: &str) -> Option<String> {
        goal::problem(command)
    }

    /// Returns the `goal::Outcome` for `goal::Facts`.
    #[pg_extern(immutable, parallel_safe)]
    fn judge_goal(facts: RawJsonb) -> Result<RawJsonb, ErrorReport> {
        let facts = json::read("facts", &facts, MAX_FACTS_BYTES)?;
        let goal::Facts { command, run } = serde_json::from_value(facts).map_err(invalid)?;
        Ok(RawJsonb::of(&json!(goal::judge(&command, &run))))
    }

    /// Returns the `verification::Verdict` for `verification::Facts`.
    #[pg_extern(immutable, parallel_safe)]
    fn judge_verification(facts: RawJsonb) -> Result<RawJsonb, ErrorReport> {
        let facts = json::read("facts", &facts, MAX_FACTS_BYTES)?;
        let facts = serde_json::from_value(facts).map_err(invalid)?;
        Ok(RawJsonb::of(&json!(verification::judge(&facts))))
    }
}
