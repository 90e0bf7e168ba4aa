//! JSON Schema validation.

use std::cell::RefCell;

use devart_core::json::{MAX_DETAIL_BYTES, MAX_READABLE_BYTES};
use devart_core::schema_references;
use jsonschema::types::JsonType;
use jsonschema::{PatternOptions, ValidationError, Validator};
use pgrx::prelude::*;
use serde_json::{Value, json};

use crate::error::Error;
use crate::pg::raw_json::RawJsonb;
use crate::schema_problems::problem_of;

/// How long a schema may be.
pub const MAX_BYTES: usize = 32 * 1024;
/// The number of compiled schemas that a session caches. Compiling one takes about a millisecond.
const KEPT: usize = 64;
const PROBLEM_MOST_CHARS: usize = 300;

thread_local! {
    static VALIDATORS: RefCell<Vec<(Value, Validator)>> = const { RefCell::new(Vec::new()) };
}

/// The first validation error in a value.
pub struct Misfit {
    /// The path to append to the value's name, such as `.pr.number`. Empty for the root.
    pub path: String,
    /// The rest of the sentence, such as `must be at most 5`.
    pub problem: String,
    /// The type of the invalid value, if it could be read.
    found: Option<JsonType>,
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// Returns the first validation error as {"path": ".2", "problem": "must be a string",
    /// "found": "array"}, or null if the value is valid.
    #[pg_extern(immutable, parallel_safe)]
    fn misfit(schema: RawJsonb, value: RawJsonb) -> Option<RawJsonb> {
        let misfit = found(&schema, &value)?;
        let found = misfit.found.map(JsonType::as_str);
        let told = json!({"path": misfit.path, "problem": misfit.problem, "found": found});
        Some(RawJsonb::of(&told))
    }
}

fn found(schema: &RawJsonb, value: &RawJsonb) -> Option<Misfit> {
    let read = |json: &RawJsonb, most| {
        let checked = json.check(most).map_err(|problem| problem.to_string());
        checked.and_then(|()| {
            json.read()
                .map_err(|error| format!("cannot be read: {error}"))
        })
    };
    let schema = read(schema, MAX_DETAIL_BYTES);
    let value = read(value, MAX_READABLE_BYTES);
    match schema.and_then(|schema| Ok((schema, value?))) {
        Ok((schema, value)) => validate(&schema, &value).err(),
        Err(problem) => Some(Misfit {
            path: String::new(),
            problem,
            found: None,
        }),
    }
}

/// Compiles a schema with linear-time regular expressions. Lookaround and backreferences are
/// unsupported, because they can take minutes and a running match cannot be interrupted.
fn linear(schema: &Value) -> Result<Validator, ValidationError<'static>> {
    let patterns = PatternOptions::regex();
    jsonschema::options()
        .with_pattern_options(patterns)
        .build(schema)
}

/// Validates a value.
///
/// # Errors
/// The first [`Misfit`], which may be about the schema itself if that is invalid.
pub fn validate(schema: &Value, value: &Value) -> Result<(), Misfit> {
    VALIDATORS.with_borrow_mut(|kept| {
        let place = match kept.iter().position(|(known, _)| known == schema) {
            Some(place) => place,
            None => {
                // Schemas stored by older versions may have non-linear patterns.
                let validator = linear(schema).or_else(|_| jsonschema::validator_for(schema));
                let validator = validator.map_err(|it| misfit_of(&it))?;
                kept.truncate(KEPT - 1);
                kept.insert(0, (schema.clone(), validator));
                0
            }
        };
        kept[place].1.validate(value).map_err(|it| misfit_of(&it))
    })
}

/// Returns the first validation error below the root. Errors at the root, such as a missing member,
/// are ignored.
pub fn misfit_within(schema: &Value, value: &Value) -> Option<Misfit> {
    let validator = linear(schema).ok()?;
    let mut errors = validator.iter_errors(value);
    let error = errors.find(|error| !error.instance_path().as_str().is_empty())?;
    Some(misfit_of(&error))
}

/// Checks that `schema` is a valid JSON Schema for an object. `applied` is the schema as it will be
/// used.
///
/// # Errors
/// [`Error::InvalidArgument`].
pub fn check(field: &'static str, schema: &Value, applied: &Value) -> Result<(), Error> {
    let refuse = |problem: String| Err(Error::invalid(field, problem));
    if !schema.is_object() {
        return refuse("must be an object".to_owned());
    }
    if schema.to_string().len() > MAX_BYTES {
        return refuse("must not be longer than 32 KiB".to_owned());
    }
    if let Err(problem) = schema_references::check(applied) {
        return refuse(problem.to_owned());
    }
    match linear(applied) {
        Ok(_) => Ok(()),
        Err(error) => refuse(format!("is not a valid JSON Schema: {}", told(error))),
    }
}

fn misfit_of(error: &ValidationError) -> Misfit {
    let value: &Value = error.instance();
    Misfit {
        path: error.instance_path().as_str().replace('/', "."),
        problem: told(problem_of(error)),
        found: Some(JsonType::from(value)),
    }
}

fn told(error: impl ToString) -> String {
    error.to_string().chars().take(PROBLEM_MOST_CHARS).collect()
}
