//! The decisions about assignments and proposals, for `sql/idempotent/coding/`.

use devart_core::coding::check::Check;
use devart_core::coding::location::Location;
use devart_core::coding::state::Conversation;
use devart_core::coding::{assignment, goal, instructions, merge, turn_report, verification, view};
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use serde::de::DeserializeOwned;
use serde_json::json;

use crate::error::Error;
use crate::json;
use crate::pg::raw_json::RawJsonb;

const MAX_FACTS_BYTES: usize = 16 << 20;

fn read<T: DeserializeOwned>(field: &'static str, facts: &RawJsonb) -> Result<T, Error> {
    let facts = json::read(field, facts, MAX_FACTS_BYTES)?;
    serde_json::from_value(facts).map_err(|it| Error::invalid("facts", it.to_string()))
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// Returns the `assignment::Step` for `assignment::Facts`.
    #[pg_extern(immutable, parallel_safe)]
    fn judge_assignment(facts: RawJsonb) -> Result<RawJsonb, ErrorReport> {
        let facts = read("facts", &facts)?;
        Ok(RawJsonb::of(&json!(assignment::decide(&facts))))
    }

    /// Errors: 22023 for the first invalid field of these `instructions::Instructions`.
    #[pg_extern(immutable, parallel_safe)]
    fn check_instructions(given: RawJsonb) -> Result<(), ErrorReport> {
        let given = read("instructions", &given)?;
        match instructions::problem(&given) {
            Some((field, problem)) => Err(Error::invalid(field, problem).into()),
            None => Ok(()),
        }
    }

    /// Returns the public comment for `turn_report::Facts`, or null.
    #[pg_extern(immutable, parallel_safe)]
    fn compose_turn_report(facts: RawJsonb) -> Result<Option<String>, ErrorReport> {
        let facts = read("facts", &facts)?;
        Ok(turn_report::compose(&facts))
    }

    /// Returns the `goal::Outcome` for `goal::Facts`.
    #[pg_extern(immutable, parallel_safe)]
    fn judge_goal(facts: RawJsonb) -> Result<RawJsonb, ErrorReport> {
        let goal::Facts { command, run } = read("facts", &facts)?;
        Ok(RawJsonb::of(&json!(goal::judge(&command, &run))))
    }

    /// Returns the `verification::Judgment` for `verification::Facts`.
    #[pg_extern(immutable, parallel_safe)]
    fn judge_verification(facts: RawJsonb) -> Result<RawJsonb, ErrorReport> {
        let facts = read("facts", &facts)?;
        Ok(RawJsonb::of(&json!(verification::judge(&facts))))
    }

    /// Returns the `view::View` for `view::Facts`.
    #[pg_extern(immutable, parallel_safe)]
    fn judge_view(facts: RawJsonb) -> Result<RawJsonb, ErrorReport> {
        Ok(RawJsonb::of(&json!(view::decide(&read("facts", &facts)?))))
    }

    /// Returns the state of a `state::Conversation`.
    #[pg_extern(immutable, parallel_safe)]
    fn judge_conversation(facts: RawJsonb) -> Result<&'static str, ErrorReport> {
        Ok(read::<Conversation>("facts", &facts)?.state().as_str())
    }

    /// Returns the `pull_state::Status` for `merge::Facts`.
    #[pg_extern(immutable, parallel_safe)]
    fn judge_pull(facts: RawJsonb) -> Result<RawJsonb, ErrorReport> {
        Ok(RawJsonb::of(&json!(merge::status(&read("facts", &facts)?))))
    }

    /// Returns the `merge::Step` for `merge::Facts`.
    #[pg_extern(immutable, parallel_safe)]
    fn judge_merge(facts: RawJsonb) -> Result<RawJsonb, ErrorReport> {
        Ok(RawJsonb::of(&json!(merge::decide(&read("facts", &facts)?))))
    }

    /// Returns the default `name` and the `key` of a repository's location. Errors: 22023.
    #[pg_extern(immutable, parallel_safe)]
    fn read_location(location: &str) -> Result<RawJsonb, ErrorReport> {
        let it = Location::parse(location).map_err(|it| Error::invalid("location", it))?;
        Ok(RawJsonb::of(&json!({"name": it.name(), "key": it.key()})))
    }

    /// Compares two `check::Check`.
    #[pg_extern(immutable, parallel_safe)]
    fn is_no_worse(later: RawJsonb, earlier: RawJsonb) -> Result<bool, ErrorReport> {
        let later: Check = read("later", &later)?;
        Ok(later.is_no_worse_than(&read("earlier", &earlier)?))
    }
}
