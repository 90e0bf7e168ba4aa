//! Settings that mean the same in every service, read from flags or the environment.

use std::time::Duration;

use clap::{Args, ValueEnum};
use secrecy::SecretString;

/// The format of log lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum LogFormat {
    /// One JSON object per line, for machines.
    Json,
    /// One readable line per event.
    Text,
}

/// The logging settings.
#[derive(Debug, Clone, Args)]
pub struct TelemetryArgs {
    /// Log line format.
    #[arg(long, env = "LOG_FORMAT", value_enum, default_value = "text")]
    pub log_format: LogFormat,

    /// Log filter, in the syntax of tracing's EnvFilter.
    #[arg(long = "log-filter", env = "RUST_LOG", default_value = "info")]
    pub log_filter: String,
}

/// The size and timeouts of the database pool.
#[derive(Debug, Clone, Args)]
pub struct PoolArgs {
    /// Size of the Postgres connection pool (plus one LISTEN connection).
    #[arg(long, env = "DATABASE_MAX_CONNECTIONS", default_value_t = 10)]
    pub max_connections: u32,

    /// How long a request waits for a connection, including while Postgres restarts.
    #[arg(long, env = "DATABASE_ACQUIRE_TIMEOUT_MS", default_value = "5000", value_parser = milliseconds)]
    pub acquire_timeout: Duration,

    /// How long one statement may run before Postgres cancels it.
    #[arg(long, env = "DATABASE_STATEMENT_TIMEOUT_MS", default_value = "15000", value_parser = milliseconds)]
    pub statement_timeout: Duration,

    /// Type of the connection pooler in front of Postgres, such as PgBouncer in transaction mode.
    #[arg(
        long = "database-pooler",
        env = "DATABASE_POOLER",
        value_enum,
        default_value = "none"
    )]
    pub pooler: Pooler,

    /// Direct Postgres URL that bypasses the pooler, with the same role. Used for one LISTEN
    /// connection.
    #[arg(
        long = "database-direct-url",
        env = "DATABASE_DIRECT_URL",
        hide_env_values = true
    )]
    pub direct_url: Option<SecretString>,
}

/// The kind of connection pooler between a service and Postgres.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Pooler {
    /// No pooler, or one in session mode.
    None,
    /// A pooler in transaction mode.
    Transaction,
}

/// Parses a number of milliseconds, for `#[arg(value_parser = milliseconds)]`.
///
/// # Errors
/// When the text is not a non-negative whole number.
pub fn milliseconds(text: &str) -> Result<Duration, std::num::ParseIntError> {
    text.trim().parse().map(Duration::from_millis)
}

/// Splits a comma-separated setting. An empty variable, common in `.env` files, has no values.
pub fn comma_separated(text: &str) -> Vec<String> {
    text.split(',')
        .map(str::trim)
        .filter(|part| !part.is_empty())
        .map(str::to_owned)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_setting_has_no_values() {
        assert!(comma_separated("").is_empty());
        assert!(comma_separated(" , ").is_empty());
    }

    #[test]
    fn values_are_split_and_trimmed() {
        assert_eq!(comma_separated("new, old"), ["new", "old"]);
    }

    #[test]
    fn milliseconds_are_whole_numbers() {
        assert_eq!(milliseconds("1500"), Ok(Duration::from_millis(1500)));
        assert!(milliseconds("1s").is_err());
    }
}
