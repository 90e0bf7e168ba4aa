//! The decisions about assignments and proposals, for `sql/idempotent/coding/`.

use devart_core::coding::{assignment, goal, instructions, turn_report, verification};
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

    /// Errors: 22023 for the first invalid field of these `instructions::Instructions`.
    #[pg_extern(immutable, parallel_safe)]
    fn check_instructions(given: RawJsonb) -> Result<(), ErrorReport> {
        let given = json::read("instructions", &given, MAX_FACTS_BYTES)?;
        let given = serde_json::from_value(given).map_err(invalid)?;
        match instructions::problem(&given) {
            Some((field, problem)) => Err(Error::invalid(field, problem).into()),
            None => Ok(()),
        }
    }

    /// Returns the public comment for `turn_report::Facts`, or null.
    #[pg_extern(immutable, parallel_safe)]
    fn compose_turn_report(facts: RawJsonb) -> Result<Option<String>, ErrorReport> {
        let facts = json::read("facts", &facts, MAX_FACTS_BYTES)?;
        let facts = serde_json::from_value(facts).map_err(invalid)?;
        Ok(turn_report::compose(&facts))
    }

    /// Returns the `goal::Outcome` for `goal::Facts`.
    #[pg_extern(immutable, parallel_safe)]
    fn judge_goal(facts: RawJsonb) -> Result<RawJsonb, ErrorReport> {
        let facts = json::read("facts", &facts, MAX_FACTS_BYTES)?;
        let goal::Facts { command, run } = serde_json::from_value(facts).map_err(invalid)?;
        Ok(RawJsonb::of(&json!(goal::judge(&command, &run))))
    }

    /// Returns the `verification::Judgment` for `verification::Facts`.
    #[pg_extern(immutable, parallel_safe)]
    fn judge_verification(facts: RawJsonb) -> Result<RawJsonb, ErrorReport> {
        let facts = json::read("facts", &facts, MAX_FACTS_BYTES)?;
        let facts = serde_json::from_value(facts).map_err(invalid)?;
        Ok(RawJsonb::of(&json!(verification::judge(&facts))))
    }
}
