//! A pool's client-side timeouts, and the transaction setup that a pooler requires.

use std::time::Duration;

use crate::config::{PoolArgs, Pooler};

/// Added to the statement timeout for the network round trip.
const MARGIN: Duration = Duration::from_secs(2);

/// Postgres ends a transaction that is idle for this long, so that it cannot hold locks forever.
pub(super) const FORGOTTEN_TRANSACTION_TIMEOUT: &str = "60s";

/// A pool's statement timeout, and whether its connections go through a pooler.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Timeouts {
    statement_timeout: Duration,
    is_pooled: bool,
}

impl Timeouts {
    #[cfg(test)]
    pub const DIRECT: Self = Self {
        statement_timeout: Duration::from_secs(15),
        is_pooled: false,
    };

    pub fn new(args: &PoolArgs) -> Self {
        Self {
            statement_timeout: args.statement_timeout,
            is_pooled: args.pooler == Pooler::Transaction,
        }
    }

    /// How long to wait for a response. Postgres cancels slower statements, so after this time the
    /// connection is dead. A network partition produces no error of its own.
    pub fn limit(self) -> Duration {
        self.statement_timeout.saturating_add(MARGIN)
    }

    /// Whether each transaction may get another connection to Postgres.
    pub fn is_pooled(self) -> bool {
        self.is_pooled
    }

    /// The SQL that opens a transaction. Behind a pooler, another client may have used the
    /// connection: it lacks our timeouts and may have prepared statements with conflicting names.
    pub fn begin(self) -> String {
        if !self.is_pooled {
            return "begin".to_owned();
        }
        let milliseconds = self.statement_timeout.as_millis();
        format!(
            "begin; deallocate all; set local statement_timeout = '{milliseconds}ms'; \
             set local idle_in_transaction_session_timeout = '{FORGOTTEN_TRANSACTION_TIMEOUT}'; \
             set local jit = off"
        )
    }
}

/// The error for a client-side timeout.
pub(super) fn silence() -> sqlx::Error {
    let text = "the database did not respond in time";
    sqlx::Error::Io(std::io::Error::new(std::io::ErrorKind::TimedOut, text))
}

/// Whether the error is a client-side timeout rather than an operating system error.
pub(super) fn is_silence(error: &sqlx::Error) -> bool {
    matches!(error, sqlx::Error::Io(error)
        if error.kind() == std::io::ErrorKind::TimedOut && error.raw_os_error().is_none())
}

#[cfg(test)]
mod tests {
    use super::super::{Pool, connect_options, lazy_pool};
    use super::*;

    #[test]
    fn timeout_is_distinguished_from_operating_system_errors() {
        const ETIMEDOUT: i32 = 110;
        let said = std::io::Error::from_raw_os_error(ETIMEDOUT);
        assert!(is_silence(&silence()));
        assert!(!is_silence(&sqlx::Error::Io(said)));
    }

    fn pool(seconds: u64, pooler: Pooler) -> Pool {
        let args = PoolArgs {
            max_connections: 1,
            acquire_timeout: Duration::from_secs(1),
            statement_timeout: Duration::from_secs(seconds),
            pooler,
            direct_url: None,
        };
        let options = connect_options("postgres://a@h/d", "test", &args).expect("options");
        lazy_pool(options, &args)
    }

    #[tokio::test]
    async fn each_pool_has_the_timeout_that_it_was_made_with() {
        let searches = pool(3, Pooler::Transaction);
        let others = pool(15, Pooler::Transaction);
        let direct = pool(20, Pooler::None);
        let begins = |pool: &Pool, timeout: &str| pool.timeouts.begin().contains(timeout);
        assert!(begins(&searches, "statement_timeout = '3000ms'"));
        assert!(begins(&others, "statement_timeout = '15000ms'"));
        assert_eq!(direct.timeouts.begin(), "begin");
        assert_eq!(searches.timeouts.limit().as_secs(), 5);
        assert_eq!(direct.timeouts.limit().as_secs(), 22);
    }
}
