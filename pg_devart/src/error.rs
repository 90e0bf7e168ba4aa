//! The extension's error type, and the standard SQLSTATE of each variant.
//!
//! An error about an argument has a message for users (see [`ArgumentError`]) and a JSON DETAIL for
//! programs: `{"field": "<name>"}`.

use std::borrow::Cow;

use devart_core::argument_error::ArgumentError;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

/// An error raised by a native function.
#[derive(Debug)]
pub enum Error {
    /// P0002: the argument refers to an object that does not exist.
    NotFound(ArgumentError),
    /// 42501: the caller may not do this.
    Forbidden(&'static str),
    /// 55P03: the caller does not hold the current lease.
    LeaseLost(ArgumentError),
    /// 55000: the object is in the wrong state for this operation.
    WrongState(ArgumentError),
    /// 22023: the argument is invalid.
    InvalidArgument(ArgumentError),
    /// 23505: the idempotency key was used for another request.
    Duplicate(ArgumentError),
    /// 23514: a row would violate a rule of its table, reported like a check constraint.
    BrokenRule(ArgumentError),
    /// 28000: the session that the caller's token belongs to has ended.
    SessionEnded(ArgumentError),
    /// 55000 with DETAIL `{"code": "stopped" or "paused"}`: a user stopped or paused the work.
    Stopped { text: String, code: &'static str },
}

impl Error {
    /// [`Error::NotFound`] for the argument `field`.
    pub fn not_found(field: &'static str, problem: impl Into<Cow<'static, str>>) -> Self {
        Error::NotFound(ArgumentError::new(field, problem))
    }

    /// [`Error::InvalidArgument`] for the argument `field`.
    pub fn invalid(field: &'static str, problem: impl Into<Cow<'static, str>>) -> Self {
        Error::InvalidArgument(ArgumentError::new(field, problem))
    }

    /// [`Error::WrongState`] for the argument `field`.
    pub fn wrong_state(field: &'static str, problem: impl Into<Cow<'static, str>>) -> Self {
        Error::WrongState(ArgumentError::new(field, problem))
    }

    /// [`Error::BrokenRule`] for the argument `field`.
    pub fn broken_rule(field: &'static str, problem: impl Into<Cow<'static, str>>) -> Self {
        Error::BrokenRule(ArgumentError::new(field, problem))
    }

    /// [`Error::LeaseLost`] for the argument `lease_token`.
    pub fn lease_lost(problem: impl Into<Cow<'static, str>>) -> Self {
        Error::LeaseLost(ArgumentError::new("lease_token", problem))
    }

    /// [`Error::SessionEnded`].
    pub fn session_ended() -> Self {
        let problem = "The session has ended. Sign in again.";
        Error::SessionEnded(ArgumentError::new("session_id", problem))
    }

    fn sqlstate(&self) -> PgSqlErrorCode {
        match self {
            Error::NotFound(_) => PgSqlErrorCode::ERRCODE_NO_DATA_FOUND,
            Error::Forbidden(_) => PgSqlErrorCode::ERRCODE_INSUFFICIENT_PRIVILEGE,
            Error::LeaseLost(_) => PgSqlErrorCode::ERRCODE_LOCK_NOT_AVAILABLE,
            Error::WrongState(_) => PgSqlErrorCode::ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE,
            Error::InvalidArgument(_) => PgSqlErrorCode::ERRCODE_INVALID_PARAMETER_VALUE,
            Error::Duplicate(_) => PgSqlErrorCode::ERRCODE_UNIQUE_VIOLATION,
            Error::BrokenRule(_) => PgSqlErrorCode::ERRCODE_CHECK_VIOLATION,
            Error::SessionEnded(_) => PgSqlErrorCode::ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION,
            Error::Stopped { .. } => PgSqlErrorCode::ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE,
        }
    }

    fn argument(&self) -> Result<&ArgumentError, &str> {
        match self {
            Error::Forbidden(text) => Err(text),
            Error::Stopped { text, .. } => Err(text),
            Error::NotFound(argument)
            | Error::LeaseLost(argument)
            | Error::WrongState(argument)
            | Error::InvalidArgument(argument)
            | Error::Duplicate(argument)
            | Error::BrokenRule(argument)
            | Error::SessionEnded(argument) => Ok(argument),
        }
    }

    /// Raises the error. Triggers must use this, because pgrx reports a trigger's returned error as
    /// XX000.
    pub fn raise(self) -> ! {
        ErrorReport::from(self).report(PgLogLevel::ERROR);
        unreachable!("an error ends the function")
    }
}

/// Requires the argument `field` to be non-null. Non-strict functions take every argument as an
/// `Option`, because pgrx raises XX000 for a null in any other type.
///
/// # Errors
/// [`Error::InvalidArgument`].
pub fn given<T>(field: &'static str, value: Option<T>) -> Result<T, Error> {
    value.ok_or_else(|| Error::invalid(field, "must be given"))
}

/// Returns the elements of an array argument.
///
/// # Errors
/// [`Error::InvalidArgument`] if the array or one of its elements is null.
pub fn without_nulls<T>(
    name: &'static str,
    values: Option<Vec<Option<T>>>,
) -> Result<Vec<T>, Error> {
    let values: Option<Vec<T>> = given(name, values)?.into_iter().collect();
    values.ok_or_else(|| Error::invalid(name, "must not contain null"))
}

impl From<ArgumentError> for Error {
    fn from(error: ArgumentError) -> Self {
        Error::InvalidArgument(error)
    }
}

impl From<Error> for ErrorReport {
    #[track_caller]
    fn from(error: Error) -> Self {
        match error.argument() {
            Ok(argument) => ErrorReport::new(error.sqlstate(), argument.to_string(), "")
                .set_detail(argument.detail()),
            Err(text) => {
                let report = ErrorReport::new(error.sqlstate(), text.to_owned(), "");
                match &error {
                    Error::Stopped { code, .. } => {
                        report.set_detail(format!("{{\"code\": \"{code}\"}}"))
                    }
                    _ => report,
                }
            }
        }
    }
}
