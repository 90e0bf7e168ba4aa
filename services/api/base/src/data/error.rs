//! Maps SQLSTATEs to API errors. Database messages are not passed on, except those that devart's
//! own functions write for the caller.

use axum::http::StatusCode;
use devart_kit::{db, health};
use serde::Deserialize;
use sqlx::error::DatabaseError;
use sqlx::postgres::PgDatabaseError;

use super::forbidden;
use crate::error::ApiError;
use crate::model::hold::DispatchOutcome;

impl From<sqlx::Error> for ApiError {
    fn from(error: sqlx::Error) -> Self {
        match &error {
            sqlx::Error::RowNotFound => Self::not_found("not found, or not visible to you"),
            _ if db::is_closed_database(&error) => Self::unavailable(),
            sqlx::Error::Database(database) => from_database(database.as_ref()),
            sqlx::Error::PoolTimedOut
            | sqlx::Error::PoolClosed
            | sqlx::Error::WorkerCrashed
            | sqlx::Error::Io(_)
            // A proxy without a server behind it accepts the connection and then closes it.
            | sqlx::Error::Protocol(_)
            | sqlx::Error::Tls(_) => {
                tracing::warn!(%error, "the database cannot be reached: {error}");
                Self::unavailable()
            }
            _ => {
                tracing::error!(%error, "a query failed: {error}");
                Self::internal()
            }
        }
    }
}

fn from_database(error: &dyn DatabaseError) -> ApiError {
    let code = error.code().unwrap_or_default();
    if let Some(error) = error.constraint().and_then(broken_bound) {
        return error;
    }
    let subject = Subject::of(error);
    if code == "42501"
        && subject.argument.is_none()
        && let Some(reason) = error
            .try_downcast_ref::<PgDatabaseError>()
            .and_then(forbidden::reason)
    {
        tracing::debug!(sqlstate = %code, %error, "the database refused with {code}: {error}");
        return ApiError::forbidden(reason);
    }
    report(&code, error.message(), &subject)
}

/// Converts an error that a database function caught and returned as a value.
pub fn from_caught(code: &str, message: &str, detail: &str) -> ApiError {
    if code == "42501" && !message.starts_with("permission denied") {
        return ApiError::forbidden(message);
    }
    report(code, message, &Subject::new(None, Some(detail)))
}

/// Converts an error that PostgREST has passed on, of which only the texts are known.
pub(crate) fn from_texts(code: &str, message: &str, detail: Option<&str>) -> ApiError {
    let quoted = |word: &str| {
        let (_, rest) = message.split_once(&format!("{word} \""))?;
        rest.split('"').next()
    };
    let constraint = quoted("constraint").filter(|_| code.starts_with("23"));
    if let Some(error) = constraint.and_then(broken_bound) {
        return error;
    }
    if let Some(needs) = forbidden::policy_needs(message).filter(|_| code == "42501") {
        return ApiError::forbidden(needs);
    }
    // The message of a duplicate has no table, without which a constraint's name is ambiguous.
    let constraint = constraint.filter(|_| code != "23505");
    let table = quoted("relation").or_else(|| quoted("table"));
    let column = constraint.and_then(|it| column_of(it, table));
    let column = column.or_else(|| quoted("column").filter(|_| code == "23502"));
    translate(code, message, &Subject::new(column.map(Into::into), detail))
}

fn broken_bound(constraint: &str) -> Option<ApiError> {
    (constraint == "tasks_max_retries_check")
        .then(|| invalid(Some("max_retries"), "must be from 0 to 100"))
}

fn report(code: &str, error: &str, subject: &Subject) -> ApiError {
    health::note_refusal(code);
    let answer = translate(code, error, subject);
    match answer.status() {
        StatusCode::INTERNAL_SERVER_ERROR => {
            tracing::error!(sqlstate = %code, %error, "the database returned {code}: {error}");
        }
        StatusCode::SERVICE_UNAVAILABLE => {
            tracing::warn!(sqlstate = %code, %error, "the database is unavailable ({code}): {error}");
        }
        _ => tracing::debug!(sqlstate = %code, %error, "the database refused with {code}: {error}"),
    }
    answer
}

/// Returns the API error for a SQLSTATE.
fn translate(code: &str, message: &str, subject: &Subject) -> ApiError {
    let column = subject.column.as_deref();
    // Postgres also raises some of these codes. Only devart's own messages are shown to callers.
    let own = subject.argument.is_some().then_some(message);
    match code {
        "P0002" => ApiError::not_found(own.unwrap_or("not found, or not visible to you")),
        "42501" => match subject.argument.as_deref() {
            Some(field) if field == "project" || field.starts_with("config.") => {
                ApiError::forbidden(message).with_field(field)
            }
            _ => ApiError::forbidden(own.unwrap_or(forbidden::WRONG_CREDENTIAL)),
        },
        // If Postgres raised it, a lock was not available in time.
        "55P03" => own.map_or_else(ApiError::unavailable, |message| {
            ApiError::new(StatusCode::CONFLICT, "lease_lost", message)
        }),
        "55000" => {
            if let Some(code) = subject.stop {
                return ApiError::new(StatusCode::PAYMENT_REQUIRED, code, message);
            }
            let message = own.unwrap_or("this is not allowed in the current state");
            let error = ApiError::new(StatusCode::CONFLICT, "wrong_state", message);
            match &subject.action {
                Some(action) => error.with("action", action.as_str()),
                None => error,
            }
        }
        "28000" if subject.argument.as_deref() == Some("token_expiry") => {
            ApiError::new(StatusCode::UNAUTHORIZED, "token_expired", message)
        }
        // If Postgres raised it, the API's own database login was rejected (503, below).
        "28000" if own.is_some() => ApiError::unauthenticated(message),
        // With a field in its detail, this code means that a limit on a count was reached.
        "53400" if own.is_some() => ApiError::new(StatusCode::CONFLICT, "too_many", message),
        "53400" => subject.refusal.as_ref().map_or_else(
            || {
                let detail = "the budget does not allow this";
                ApiError::new(StatusCode::PAYMENT_REQUIRED, "budget_exceeded", detail)
            },
            ApiError::from,
        ),
        "23505" => match subject.argument.as_deref() {
            Some(argument) => {
                ApiError::new(StatusCode::CONFLICT, "duplicate", message).with_field(argument)
            }
            None => duplicate(column),
        },
        "23503" => {
            let field = column.or(subject.argument.as_deref());
            invalid(field, "refers to a row that does not exist")
        }
        "23514" | "23502" => invalid(column, "has an invalid value"),
        "22023" => match (own, subject.argument.as_deref()) {
            (Some(message), Some(argument)) => ApiError::invalid(argument, message),
            _ => invalid(column, "has an invalid value"),
        },
        // Only text can contain such a character, but Postgres does not report which argument did.
        "22021" | "22P05" => invalid(
            column,
            "contains a character that cannot be stored: U+0000, or half of a surrogate pair",
        ),
        _ if code.starts_with("22") => invalid(column, "has an invalid value"),
        // A program limit was exceeded, such as index row size or nesting depth.
        _ if code.starts_with("54") => invalid(column, "is too large"),
        "25006" => ApiError::unavailable_because(
            "the database is read-only (a standby, or configured so); use the primary",
        ),
        "53100" => ApiError::unavailable_because("the disk of the database is full"),
        "57014" => ApiError::unavailable_because("this took too long; request less data"),
        _ if is_temporary(code) => ApiError::unavailable(),
        _ => ApiError::internal(),
    }
}

/// Whether the error is transient and not the caller's fault: a restart, lost connection, deadlock,
/// serialization failure, exhausted resource, cancelled statement or missing login.
fn is_temporary(code: &str) -> bool {
    matches!(code, "40001" | "40P01" | "57014" | "25006" | "25P03")
        || ["57P", "08", "53", "28"]
            .iter()
            .any(|class| code.starts_with(class))
}

fn duplicate(column: Option<&str>) -> ApiError {
    let error = |detail: String| ApiError::new(StatusCode::CONFLICT, "duplicate", detail);
    match column {
        Some("idempotency_key") | None => {
            error("the idempotency key or name was already used for something else".to_owned())
        }
        Some(column) => error(match column {
            "name" | "email" => format!("{column} is already taken"),
            "scope_id" => "this already has a budget; edit that one instead".to_owned(),
            _ => format!("one with this {} already exists", column.replace('_', " ")),
        })
        .with_field(column),
    }
}

fn invalid(column: Option<&str>, what: &str) -> ApiError {
    match column {
        Some(column) => ApiError::invalid(column, format!("{column} {what}")),
        None => {
            let detail = format!("an argument {what}");
            ApiError::new(StatusCode::UNPROCESSABLE_ENTITY, "invalid_argument", detail)
        }
    }
}

/// The details of a database error that identify its cause.
#[derive(Default)]
struct Subject {
    /// The column of a violated constraint.
    column: Option<String>,
    /// The argument that a devart function rejected.
    argument: Option<String>,
    /// The code of a stop or pause.
    stop: Option<&'static str>,
    /// The action that needs approval first.
    action: Option<String>,
    /// The budget gate's refusal of a reservation that the function requested.
    refusal: Option<DispatchOutcome>,
}

impl Subject {
    fn of(error: &dyn DatabaseError) -> Self {
        let Some(error) = error.try_downcast_ref::<PgDatabaseError>() else {
            return Self::default();
        };
        Self::new(named_column(error), error.detail())
    }

    fn new(column: Option<String>, detail: Option<&str>) -> Self {
        Self {
            column,
            argument: detail.and_then(named_argument),
            stop: detail.and_then(stop_code),
            action: detail.and_then(action_to_approve),
            refusal: detail.and_then(refused_money),
        }
    }
}

fn stop_code(detail: &str) -> Option<&'static str> {
    #[derive(Deserialize)]
    struct Detail {
        code: String,
    }
    let detail: Detail = serde_json::from_str(detail.lines().next()?).ok()?;
    ["stopped", "paused"]
        .into_iter()
        .find(|code| *code == detail.code)
}

fn action_to_approve(detail: &str) -> Option<String> {
    #[derive(Deserialize)]
    struct Detail {
        action: String,
    }
    let detail: Detail = serde_json::from_str(detail.lines().next()?).ok()?;
    Some(detail.action)
}

fn refused_money(detail: &str) -> Option<DispatchOutcome> {
    #[derive(Deserialize)]
    struct Detail {
        refusal: DispatchOutcome,
    }
    let detail: Detail = serde_json::from_str(detail.lines().next()?).ok()?;
    Some(detail.refusal)
}

/// Returns the argument that an error's DETAIL names. In devart's own errors DETAIL is a JSON
/// object, and in Postgres' errors it is plain text.
fn named_argument(detail: &str) -> Option<String> {
    #[derive(Deserialize)]
    struct Detail {
        field: String,
    }
    // A server with RUST_BACKTRACE adds lines of its own.
    let detail: Detail = serde_json::from_str(detail.lines().next()?).ok()?;
    Some(detail.field)
}

/// The column of a violated constraint. Constraints are named `<table>_<column>_check`, `_fkey` or
/// `_key`.
fn named_column(error: &PgDatabaseError) -> Option<String> {
    let column = match error.column() {
        Some(column) => column,
        None => column_of(error.constraint()?, error.table())?,
    };
    Some(column.to_owned())
}

/// Returns the column in a constraint's name, by removing the table prefix and the suffix. A domain
/// constraint is reported without a table, so its first word is removed as the prefix.
fn column_of<'a>(constraint: &'a str, table: Option<&str>) -> Option<&'a str> {
    let rest = match table {
        Some(table) => constraint.strip_prefix(table)?.strip_prefix('_')?,
        None => constraint.split_once('_')?.1,
    };
    ["_check", "_fkey", "_key"]
        .iter()
        .find_map(|suffix| rest.strip_suffix(suffix))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(code: &str, message: &str, detail: Option<&str>) -> (u16, serde_json::Value) {
        let subject = Subject {
            column: None,
            argument: detail.and_then(named_argument),
            stop: detail.and_then(stop_code),
            action: detail.and_then(action_to_approve),
            refusal: detail.and_then(refused_money),
        };
        let error = translate(code, message, &subject);
        (error.status().as_u16(), error.document())
    }

    #[test]
    fn each_sqlstate_of_the_contract_has_its_status_and_code() {
        let field = Some(r#"{"field": "payload"}"#);
        for (sqlstate, status, code) in [
            ("P0002", 404, "not_found"),
            ("55P03", 409, "lease_lost"),
            ("55000", 409, "wrong_state"),
            ("22023", 422, "invalid_argument"),
            ("28000", 401, "unauthenticated"),
            ("23505", 409, "duplicate"),
            ("53400", 409, "too_many"),
        ] {
            let (got_status, document) = answer(sqlstate, "payload is text", field);
            assert_eq!(got_status, status, "{sqlstate}");
            assert_eq!(document["code"], code, "{sqlstate}");
            assert_eq!(document["detail"], "payload is text", "{sqlstate}");
        }
        for (sqlstate, status, code) in [
            ("P0002", 404, "not_found"),
            ("42501", 403, "forbidden"),
            ("55P03", 503, "unavailable"),
            ("55000", 409, "wrong_state"),
            ("22023", 422, "invalid_argument"),
            ("22P02", 422, "invalid_argument"),
            ("23503", 422, "invalid_argument"),
            ("23505", 409, "duplicate"),
            ("53400", 402, "budget_exceeded"),
            ("28000", 503, "unavailable"),
            ("40001", 503, "unavailable"),
            ("25006", 503, "unavailable"),
            ("53100", 503, "unavailable"),
            ("57014", 503, "unavailable"),
            ("57P01", 503, "unavailable"),
            ("54000", 422, "invalid_argument"),
            ("54001", 422, "invalid_argument"),
            ("22021", 422, "invalid_argument"),
            ("08006", 503, "unavailable"),
            ("XX000", 500, "internal"),
            ("42883", 500, "internal"),
        ] {
            let (got_status, document) = answer(sqlstate, "text", None);
            assert_eq!(got_status, status, "{sqlstate}");
            assert_eq!(document["code"], code, "{sqlstate}");
        }
    }

    #[test]
    fn error_field_comes_from_the_detail_not_the_message() {
        let detail = r#"{"field": "payload"}"#;
        let (_, document) = answer("22023", "title must not be that", Some(detail));
        assert_eq!(document["field"], "payload");
        for detail in [None, Some("Key (id)=(1) already exists."), Some("{}")] {
            let (_, document) = answer("22023", "title must not be that", detail);
            assert_eq!(document.get("field"), None, "{detail:?}");
        }
    }

    #[test]
    fn over_budget_error_keeps_its_scope() {
        let detail = r#"{"refusal": {"admitted": false, "hold_id": null, "service_id": null,
            "delegated_from": null, "reason": "budget exceeded: agent", "code": "budget_exceeded",
            "remaining_usd": 0.1, "max_affordable_units": null, "expires_at": null,
            "scope": "agent", "needed_usd": 0.6}}"#;
        let detail = detail.replace('\n', "");
        let (status, document) = answer("53400", "no money for a sandbox", Some(&detail));
        assert_eq!((status, &document["scope"]), (402, &"agent".into()));
        assert_eq!(document["detail"], "budget exceeded: agent");
        assert_eq!(document["remaining_usd"].to_string(), "0.1");
    }

    #[test]
    fn approval_required_error_has_the_exact_action() {
        let detail = r#"{"field": "egress", "action": "sandbox host reaches a:443"}"#;
        let (_, document) = answer("55000", "people must approve this", Some(detail));
        assert_eq!(document["action"], "sandbox host reaches a:443");
        let (_, document) = answer("55000", "not now", Some(r#"{"field": "id"}"#));
        assert_eq!(document.get("action"), None);
    }

    #[test]
    fn other_database_text_never_reaches_the_response() {
        for code in [
            "42501", "23505", "23514", "22P02", "XX000", "42P01", "57P01", "22023", "55000",
            "55P03", "P0002", "54000", "22021",
        ] {
            let (_, document) = answer(code, "relation \"secret\" leaks", None);
            assert!(!document.to_string().contains("secret"), "{code}");
        }
    }

    #[test]
    fn a_constraint_names_its_column() {
        let services = Some("service_registry");
        for (constraint, table, column) in [
            ("tasks_title_check", Some("tasks"), Some("title")),
            (
                "service_registry_substitute_service_id_fkey",
                services,
                Some("substitute_service_id"),
            ),
            ("tasks_max_retries_check", None, Some("max_retries")),
            ("limits_budget_usd_check", None, Some("budget_usd")),
            ("tasks_pkey", Some("tasks"), None),
            ("other", Some("tasks"), None),
        ] {
            assert_eq!(column_of(constraint, table), column, "{constraint}");
        }
    }
}
