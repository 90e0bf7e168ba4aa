//! Validates a run's variables against the workflow's JSON Schema.

use devart_core::argument_error::ArgumentError;
use devart_core::json::MAX_TASK_BYTES;
use devart_core::workflow::{Work, variables};
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use serde_json::{Map, Value};

use crate::error::Error;
use crate::pg::raw_json::RawJsonb;
use crate::{json, json_schema};

#[pg_schema]
mod devart_private {
    use super::*;

    /// Fills in the schema's defaults and validates the variables.
    ///
    /// Errors: 22023 with the path of the invalid member, such as `variables.pr.number`.
    #[pg_extern(immutable, parallel_safe)]
    fn fill_variables(schema: RawJsonb, variables: RawJsonb) -> Result<RawJsonb, ErrorReport> {
        Ok(fill("variables", &schema, &variables)?)
    }
}

/// Fills in the schema's defaults for the argument `field`, and validates it.
///
/// # Errors
/// [`Error::InvalidArgument`], naming the invalid member.
pub fn fill(field: &'static str, schema: &RawJsonb, given: &RawJsonb) -> Result<RawJsonb, Error> {
    let schema = json::read("schema", schema, json_schema::MAX_BYTES)?;
    let given = json::read(field, given, MAX_TASK_BYTES)?;
    let filled = with_defaults(field, &schema, given)?;
    json_schema::validate(&variables::applied(&schema), &filled)
        .map_err(|it| ArgumentError::new(format!("{field}{}", it.path), it.problem))?;
    let filled = RawJsonb::of(&filled);
    json::check(field, &filled, MAX_TASK_BYTES)?;
    Ok(filled)
}

fn with_defaults(field: &'static str, schema: &Value, given: Value) -> Result<Value, Error> {
    let look = || {
        check_for_interrupts();
    };
    variables::with_defaults(schema, given, &Work::of_a_call(&look))
        .map_err(|problem| Error::invalid(field, problem.to_string()))
}

/// Checks that `schema` is a valid JSON Schema.
///
/// # Errors
/// [`Error::InvalidArgument`].
pub fn check_schema(field: &'static str, schema: &Value) -> Result<(), Error> {
    json_schema::check(field, schema, &variables::applied(schema))
}

/// Rejects a default that violates its own schema. Errors that depend on the supplied variables,
/// such as a missing required one, are reported when a run starts.
///
/// # Errors
/// [`Error::InvalidArgument`].
pub fn check_defaults(field: &'static str, schema: &Value) -> Result<(), Error> {
    let defaults = with_defaults(field, schema, Value::Object(Map::new()))?;
    match json_schema::misfit_within(&variables::applied(schema), &defaults) {
        Some(misfit) => {
            let place = misfit.path.trim_start_matches('.');
            let problem = misfit.problem;
            let problem = format!("has an invalid default: {place}: {problem}");
            Err(Error::invalid(field, problem))
        }
        None => Ok(()),
    }
}
