//! The settings of an outbox worker.

use std::time::Duration;

use clap::Args;
use devart_core::backoff::Backoff;

/// The backoff while the database is unavailable.
pub(super) const DATABASE_BACKOFF: Backoff = Backoff {
    base_seconds: 0.1,
    max_seconds: 5.0,
};

/// The sizes and timeouts of an outbox worker.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Args)]
pub struct OutboxOptions {
    /// Maximum number of rows claimed at once, 1 to 1000.
    #[arg(long = "outbox-batch-size", env = "OUTBOX_BATCH_SIZE", default_value_t = Self::default().batch_size)]
    pub batch_size: u32,

    /// Maximum number of messages handled concurrently.
    #[arg(long = "outbox-concurrency", env = "OUTBOX_CONCURRENCY", default_value_t = Self::default().concurrency)]
    pub concurrency: usize,

    /// Lease duration in seconds. A crashed worker's rows are redelivered after this time. Running
    /// workers renew their leases.
    #[arg(long = "outbox-lease-seconds", env = "OUTBOX_LEASE_SECONDS", default_value_t = Self::default().lease_seconds)]
    pub lease_seconds: u32,

    /// Attempts after which a message is dead-lettered.
    #[arg(long = "outbox-max-attempts", env = "OUTBOX_MAX_ATTEMPTS", default_value_t = Self::default().max_attempts)]
    pub max_attempts: u32,

    /// Delay before the first retry, in milliseconds; doubles with each one.
    #[arg(long = "outbox-retry-base-ms", env = "OUTBOX_RETRY_BASE_MS", default_value_t = Self::default().retry_base_ms)]
    pub retry_base_ms: u64,

    /// The longest delay before a retry, in milliseconds, without jitter.
    #[arg(long = "outbox-retry-max-ms", env = "OUTBOX_RETRY_MAX_MS", default_value_t = Self::default().retry_max_ms)]
    pub retry_max_ms: u64,

    /// Polling interval when no notification arrives, in milliseconds.
    #[arg(long = "outbox-poll-ms", env = "OUTBOX_POLL_MS", default_value_t = Self::default().poll_ms)]
    pub poll_ms: u64,

    /// Grace period for running handlers at shutdown, in milliseconds.
    #[arg(long = "outbox-shutdown-grace-ms", env = "OUTBOX_SHUTDOWN_GRACE_MS", default_value_t = Self::default().shutdown_grace_ms)]
    pub shutdown_grace_ms: u64,
}

impl Default for OutboxOptions {
    /// With these defaults a message is retried for about three hours before it is dead-lettered.
    fn default() -> Self {
        Self {
            batch_size: 100,
            concurrency: 100,
            lease_seconds: 30,
            max_attempts: 40,
            retry_base_ms: 1_000,
            retry_max_ms: 300_000,
            poll_ms: 1_000,
            shutdown_grace_ms: 15_000,
        }
    }
}

impl OutboxOptions {
    /// # Errors
    /// When an option is out of bounds. The error names the option.
    pub(crate) fn validate(&self) -> anyhow::Result<()> {
        anyhow::ensure!(
            (1..=1000).contains(&self.batch_size),
            "the outbox batch size must be 1 to 1000, not {}",
            self.batch_size
        );
        anyhow::ensure!(
            (1..=100_000).contains(&self.concurrency),
            "the outbox concurrency must be 1 to 100000, not {}",
            self.concurrency
        );
        anyhow::ensure!(
            (1..=86_400).contains(&self.lease_seconds),
            "the outbox lease must be 1 to 86400 seconds, not {}",
            self.lease_seconds
        );
        anyhow::ensure!(
            (1..=i32::MAX as u32).contains(&self.max_attempts),
            "the outbox's attempts must be at least 1, not {}",
            self.max_attempts
        );
        Ok(())
    }

    /// The maximum number of rows in flight. One more batch can be claimed while all handlers are
    /// busy.
    pub(super) fn room(&self) -> usize {
        self.concurrency + self.batch_size as usize
    }

    pub(super) fn lease(&self) -> Duration {
        Duration::from_secs(u64::from(self.lease_seconds))
    }

    pub(super) fn poll(&self) -> Duration {
        Duration::from_millis(self.poll_ms)
    }

    /// The delays between the attempts of one message.
    pub(super) fn backoff(&self) -> Backoff {
        Backoff {
            base_seconds: Duration::from_millis(self.retry_base_ms).as_secs_f64(),
            max_seconds: Duration::from_millis(self.retry_max_ms).as_secs_f64(),
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Program {
        #[command(flatten)]
        outbox: OutboxOptions,
    }

    #[test]
    fn the_defaults_are_valid_and_those_of_the_command_line() {
        OutboxOptions::default().validate().expect("valid");
        let parsed = Program::parse_from(["program"]).outbox;
        assert_eq!(parsed, OutboxOptions::default());
    }

    #[test]
    fn an_option_out_of_bounds_is_named() {
        let options = OutboxOptions {
            batch_size: 1001,
            ..OutboxOptions::default()
        };
        let error = options.validate().expect_err("too many");
        assert!(error.to_string().contains("batch size"), "{error}");
    }
}
