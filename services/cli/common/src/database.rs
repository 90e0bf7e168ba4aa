//! Connects to a database by a URL in any form that libpq accepts.

use std::str::FromStr;

use anyhow::{Context, Error, Result, anyhow};
use devart_core::libpq_url;
use sqlx::postgres::{PgConnectOptions, PgDatabaseError};
use sqlx::{Connection, PgConnection};

/// Parses a URL into connection options.
///
/// # Errors
/// When it is not a Postgres URL, or uses an unsupported option. The error never contains secrets.
pub fn options(url: &str) -> Result<PgConnectOptions> {
    let rewritten = libpq_url::rewrite(url).context("this is not a valid Postgres URL")?;
    PgConnectOptions::from_str(&rewritten).context("reading the database URL")
}

pub async fn connect(url: &str) -> Result<PgConnection> {
    let options = options(url)?;
    Ok(PgConnection::connect_with(&options).await?)
}

/// Converts a database error to a user-facing message. Constraint names are omitted, because they
/// mean nothing to users.
pub fn explain(error: sqlx::Error) -> Error {
    let refusal = error.as_database_error();
    let code = refusal.and_then(|it| it.code());
    let detail = refusal.and_then(|it| it.try_downcast_ref::<PgDatabaseError>()?.detail());
    match code.as_deref() {
        // devart's own errors have a JSON object as their detail, and their messages are shown as
        // is.
        _ if detail.is_some_and(|it| it.starts_with('{')) => {
            anyhow!("{}", refusal.map(|it| it.message()).unwrap_or_default())
        }
        // A duplicate error that a devart function raised has no constraint name.
        Some("23505") if refusal.is_some_and(|it| it.constraint().is_none()) => {
            anyhow!("{}", refusal.map(|it| it.message()).unwrap_or_default())
        }
        Some("23505") => anyhow!("it already exists"),
        Some(code) if code.starts_with("23") => anyhow!("a value is out of range"),
        // devart's own "not found" message.
        Some("P0002") => anyhow!("{}", refusal.map(|it| it.message()).unwrap_or_default()),
        _ => error.into(),
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    #[test]
    fn a_unix_socket_and_a_user_without_a_host_are_understood() {
        let options = options(
            "postgresql://owner@/db?host=/run/pg&port=5433&application_name=it's&sslmode=require",
        )
        .expect("options");
        assert_eq!(
            options.get_socket().map(|it| it.as_path()),
            Some(Path::new("/run/pg"))
        );
        assert_eq!(options.get_port(), 5433);
        assert_eq!(options.get_username(), "owner");
        assert_eq!(options.get_database(), Some("db"));
        assert_eq!(options.get_application_name(), Some("it's"));
    }

    #[test]
    fn invalid_url_is_refused_without_showing_the_password() {
        for url in [
            "postgres://u:secret@host:x/db",
            "user=u password=secret",
            "postgres:///db?password=secret&hosst=x",
        ] {
            let error = format!("{:#}", options(url).expect_err("refused"));
            assert!(error.contains("not a valid Postgres URL"), "{error}");
            assert!(!error.contains("secret"), "{error}");
        }
        assert!(options("postgres:///db?sslmode=perhaps").is_err());
    }
}
