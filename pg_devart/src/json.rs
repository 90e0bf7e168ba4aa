//! Rejects incoming JSON that some part of devart could not read, and masks such values if they are
//! already stored (docs/design/api.md).

use devart_core::argument_error::ArgumentError;
use devart_core::json::{JsonProblem, MAX_READABLE_BYTES};
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use serde_json::{Value, json};

use crate::error::Error;
use crate::pg::raw_json::RawJsonb;

/// Refuses the argument `field` when it is longer than `most` bytes of text or not readable.
///
/// # Errors
/// [`Error::InvalidArgument`].
pub fn check(field: &'static str, value: &RawJsonb, most: usize) -> Result<(), Error> {
    value
        .check(most)
        .map_err(|problem| Error::invalid(field, problem.to_string()))
}

/// Checks and parses the argument `field`.
///
/// # Errors
/// As [`check`].
pub fn read(field: &'static str, value: &RawJsonb, most: usize) -> Result<Value, Error> {
    check(field, value, most)?;
    value
        .read()
        .map_err(|error| Error::invalid(field, format!("cannot be read: {error}")))
}

/// Returns the reason why clients could not read this value, if there is one.
pub fn unreadable(value: &RawJsonb) -> Option<JsonProblem> {
    value.check(MAX_READABLE_BYTES).err()
}

/// Returns the value, or {"unreadable": "<why>"} if clients could not read it. Lists use this so
/// that one bad row does not hide the others.
#[pg_extern(immutable, parallel_safe)]
fn readable_json(value: RawJsonb) -> RawJsonb {
    match unreadable(&value) {
        None => value,
        Some(problem) => RawJsonb::of(&json!({"unreadable": problem.to_string()})),
    }
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// The check for domains over jsonb. Returns true if the value is readable and its text is at
    /// most `most` bytes.
    ///
    /// Errors: 22023, naming `field` and the problem.
    #[pg_extern(immutable, parallel_safe)]
    fn check_json(value: RawJsonb, field: &str, most: i32) -> Result<bool, ErrorReport> {
        match value.check(usize::try_from(most).unwrap_or(0)) {
            Ok(()) => Ok(true),
            Err(problem) => {
                let error = ArgumentError::new(field.to_owned(), problem.to_string());
                Err(Error::from(error).into())
            }
        }
    }
}
