//! Variables of a run, under the JSON Schema of their workflow.

use devart_core::argument_error::ArgumentError;
use devart_core::json::MAX_TASK_BYTES;
use devart_core::workflow::{Work, variables};
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use serde_json::{Map, Value};

use crate::error::Error;
use crate::json_schema::Misfit;
use crate::pg::raw_json::RawJsonb;
use crate::{json, json_schema};

#[pg_schema]
mod devart_private {
    use super::*;

    /// The variables with the defaults of their schema.
    ///
    /// Errors: 22023 naming the member that breaks the schema: `variables.pr.number`.
    #[pg_extern(immutable, parallel_safe)]
    fn fill_variables(schema: RawJsonb, variables: RawJsonb) -> Result<RawJsonb, ErrorReport> {
        Ok(fill("variables", &schema, &variables, |it| it.problem)?)
    }
}

/// What was given as the argument `field`, with the defaults of its schema. `problem`: what to say
/// of a part that does not fit.
///
/// # Errors
/// [`Error::InvalidArgument`], naming the member that breaks the schema.
pub fn fill(
    field: &'static str,
    schema: &RawJsonb,
    given: &RawJsonb,
    problem: fn(Misfit) -> String,
) -> Result<RawJsonb, Error> {
    let schema = json::read("schema", schema, json_schema::MAX_BYTES)?;
    let given = json::read(field, given, MAX_TASK_BYTES)?;
    let filled = with_defaults(field, &schema, given)?;
    json_schema::validate(&variables::applied(&schema), &filled)
        .map_err(|it| ArgumentError::new(format!("{field}{}", it.path), problem(it)))?;
    let filled = RawJsonb::of(&filled);
    json::check(field, &filled, MAX_TASK_BYTES)?;
    Ok(filled)
}

fn with_defaults(field: &'static str, schema: &Value, given: Value) -> Result<Value, Error> {
    let look = || {
        check_for_interrupts!();
    };
    variables::with_defaults(schema, given, &Work::of_a_call(&look))
        .map_err(|problem| Error::invalid(field, problem.to_string()))
}

/// Refuses what is no JSON Schema.
///
/// # Errors
/// [`Error::InvalidArgument`].
pub fn check_schema(field: &'static str, schema: &Value) -> Result<(), Error> {
    json_schema::check(field, schema, &variables::applied(schema))
}

/// Refuses a default that no run could have. What defaults alone do not fulfil, such as a variable
/// that must be given, is said when a run is started.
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
