//! Postgres access: one pool per process, one role per transaction.

mod caller;
mod liveness;
mod login;
mod one_trip;
mod pool;
mod timeouts;
mod transaction;

use devart_core::libpq_url;
use secrecy::ExposeSecret;
use sqlx::PgConnection;
use sqlx::postgres::{PgConnectOptions, PgDatabaseError, PgSeverity};
use tokio_util::sync::CancellationToken;

use crate::config::{PoolArgs, Pooler};
use crate::listener::Listener;

pub use caller::{AsCaller, Caller, Role};
pub use liveness::{Asking, Pulse};
pub use one_trip::OneTrip;
pub use pool::{Pool, lazy_pool};
pub use transaction::{Transaction, begin, begin_as};

/// Builds connection options from `url`, in any format that libpq accepts, with the timeouts that
/// all services use.
///
/// Behind a pooler (`args.pooler`) sessions are shared, so the timeouts are set in each transaction
/// (`timeouts`) and no statement stays prepared.
///
/// # Errors
/// When the URL is not a Postgres URL, or its password is weak.
pub fn connect_options(
    url: &str,
    application: &str,
    args: &PoolArgs,
) -> Result<PgConnectOptions, sqlx::Error> {
    if args.pooler == Pooler::Transaction {
        let options = parse(url)?.application_name(application);
        return Ok(options.extra_float_digits(None).statement_cache_capacity(0));
    }
    direct_options(url, application, args)
}

/// Builds connection options for LISTEN, which needs its own session and so bypasses any pooler.
///
/// # Errors
/// When there is a pooler but no direct URL, or as for [`connect_options`].
pub fn listen_options(
    url: &str,
    application: &str,
    args: &PoolArgs,
) -> Result<PgConnectOptions, sqlx::Error> {
    let direct = args.direct_url.as_ref().map(|it| it.expose_secret());
    match (direct.filter(|it| !it.trim().is_empty()), args.pooler) {
        (Some(direct), _) => direct_options(direct, application, args),
        (None, Pooler::None) => direct_options(url, application, args),
        (None, Pooler::Transaction) => Err(sqlx::Error::Configuration(
            "DATABASE_POOLER=transaction needs DATABASE_DIRECT_URL, which bypasses the pooler: \
             LISTEN does not work through one"
                .into(),
        )),
    }
}

fn direct_options(
    url: &str,
    application: &str,
    args: &PoolArgs,
) -> Result<PgConnectOptions, sqlx::Error> {
    let statement_timeout = format!("{}ms", args.statement_timeout.as_millis());
    Ok(parse(url)?.application_name(application).options([
        ("statement_timeout", statement_timeout.as_str()),
        (
            "idle_in_transaction_session_timeout",
            timeouts::FORGOTTEN_TRANSACTION_TIMEOUT,
        ),
        // Our statements read a few rows: compiling one takes longer than running it.
        ("jit", "off"),
    ]))
}

fn parse(url: &str) -> Result<PgConnectOptions, sqlx::Error> {
    let named = libpq_url::login(url).map_err(|error| sqlx::Error::Configuration(error.into()))?;
    let url = libpq_url::rewrite(url).map_err(|error| sqlx::Error::Configuration(error.into()))?;
    let options: PgConnectOptions = url.parse()?;
    login::require_strong(&options, !named.password.is_empty())
        .map_err(|error| sqlx::Error::Configuration(error.into()))?;
    Ok(options)
}

/// Options for one new connection, which reads the certificate files again, so that a rotation
/// needs no restart. sqlx shares what it has read among clones until a TLS option is set.
pub(crate) fn with_current_certificates(options: &PgConnectOptions) -> PgConnectOptions {
    options.clone().ssl_mode(options.get_ssl_mode())
}

/// A sidecar's database connections: a pool for function calls, and a listener for wake-ups.
#[derive(Debug, Clone)]
pub struct Database {
    /// Runs function calls.
    pub pool: Pool,
    /// Receives wake-ups.
    pub listener: Listener,
    /// Tracks whether the database is responding.
    pub pulse: Pulse,
}

impl Database {
    /// Creates the pool and the listener. Both connect on first use, so that a service can start
    /// while Postgres is still down.
    pub fn open(
        options: PgConnectOptions,
        listening: PgConnectOptions,
        args: &PoolArgs,
        shutdown: &CancellationToken,
    ) -> Self {
        Self {
            listener: Listener::spawn(listening, shutdown.clone()),
            pool: lazy_pool(options, args),
            pulse: Pulse::default(),
        }
    }
}

/// Runs an operation that has no effect unless it succeeds (a read, a BEGIN), and retries it if the
/// connection was dead.
///
/// After a Postgres restart every pooled connection is dead, so there is one retry per connection.
/// The pool waits for a server that is still down, and fails with [`sqlx::Error::PoolTimedOut`].
///
/// # Errors
/// When `attempt` fails and is not retried.
pub async fn retrying<T, F>(pool: &Pool, mut attempt: impl FnMut() -> F) -> Result<T, sqlx::Error>
where
    F: Future<Output = Result<T, sqlx::Error>>,
{
    let mut attempts_left = pool.max_connections();
    loop {
        match attempt().await {
            // A timeout is not retried: the caller has waited long enough.
            Err(error) if is_connection_error(&error) && !timeouts::is_silence(&error) => {
                pool.close_idle();
                if attempts_left == 0 {
                    return Err(error);
                }
                attempts_left -= 1;
            }
            result => return result,
        }
    }
}

/// Assumes the caller's role and claims until the transaction ends or [`resign`] is called.
///
/// # Errors
/// When the database rejects the role or is unavailable.
pub async fn assume(connection: &mut PgConnection, caller: &Caller) -> Result<(), sqlx::Error> {
    sqlx::query("select set_config('role', $1, true), set_config('request.jwt.claims', $2, true)")
        .bind(caller.role())
        .bind(caller.claims())
        .execute(connection)
        .await?;
    Ok(())
}

/// Returns to the login role within the same transaction.
///
/// # Errors
/// When the database is unavailable.
pub async fn resign(connection: &mut PgConnection) -> Result<(), sqlx::Error> {
    sqlx::query(
        "select set_config('role', 'none', true), set_config('request.jwt.claims', '', true)",
    )
    .execute(connection)
    .await?;
    Ok(())
}

/// Whether an error says that the connection is gone, rather than that a statement is wrong.
pub fn is_connection_error(error: &sqlx::Error) -> bool {
    match error {
        // A truncated response, as when a proxy disconnects, appears as a protocol error.
        sqlx::Error::Io(_) | sqlx::Error::Protocol(_) | sqlx::Error::Tls(_) => true,
        _ if is_closed_database(error) => true,
        sqlx::Error::Database(error) => error
            .code()
            .is_some_and(|code| code.starts_with("57P") || code.starts_with("08")),
        _ => false,
    }
}

/// Whether Postgres refused the connection because the database accepts none, as during a restore.
/// devart's own functions raise the same SQLSTATE, but never as FATAL.
pub fn is_closed_database(error: &sqlx::Error) -> bool {
    let error = error.as_database_error();
    let error = error.and_then(|it| it.try_downcast_ref::<PgDatabaseError>());
    error.is_some_and(|it| it.code() == "55000" && it.severity() == PgSeverity::Fatal)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_database_behind_a_unix_socket_can_be_named_as_libpq_names_it() {
        let args = PoolArgs {
            max_connections: 1,
            acquire_timeout: Duration::from_secs(1),
            statement_timeout: Duration::from_secs(1),
            pooler: Pooler::None,
            direct_url: None,
        };
        let url = "postgresql://api@/devart?host=/run/postgresql";
        let options = connect_options(url, "test", &args).expect("options");
        assert_eq!(
            options.get_socket().map(|it| it.as_path()),
            Some(std::path::Path::new("/run/postgresql"))
        );
        assert_eq!(options.get_username(), "api");
        assert!(connect_options("mysql://host/db", "test", &args).is_err());
        let guessed = connect_options("postgres://api:api@db.example.org/devart", "test", &args);
        assert!(guessed.is_err_and(|error| error.to_string().contains("has 3 bytes")));
    }

    #[test]
    fn wakeups_behind_a_pooler_need_a_direct_connection() {
        let mut args = PoolArgs {
            max_connections: 1,
            acquire_timeout: Duration::from_secs(1),
            statement_timeout: Duration::from_secs(1),
            pooler: Pooler::Transaction,
            direct_url: Some(" ".into()),
        };
        let pooled = "postgres://a@h:6432/d";
        let refusal = listen_options(pooled, "test", &args).expect_err("refused");
        assert!(
            refusal.to_string().contains("DATABASE_DIRECT_URL"),
            "{refusal}"
        );
        args.direct_url = Some("postgres://a@h:5432/d".into());
        let options = listen_options(pooled, "test", &args).expect("options");
        assert_eq!(options.get_port(), 5432);
    }

    #[test]
    fn connection_error_is_distinguished_from_a_statement_error() {
        let reset = std::io::Error::from(std::io::ErrorKind::ConnectionReset);
        assert!(is_connection_error(&sqlx::Error::Io(reset)));
        assert!(!is_connection_error(&sqlx::Error::RowNotFound));
    }
}
