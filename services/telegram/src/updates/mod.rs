//! Receives users' actions as Bot API updates, from `poll` or `webhook`. `intake` passes them to
//! the database, which runs each one once.
//!
//! Telegram resends an update until it is confirmed, and the bridge confirms it only after the
//! database has committed. A crash in between loses nothing, and the database ignores the
//! duplicate.

mod intake;
mod poll;
mod webhook;

use std::time::Duration;

use clap::ValueEnum;

pub use intake::Intake;
pub use poll::Polling;
pub use webhook::Webhook;

/// How the bridge receives updates.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Source {
    /// Use long polling.
    Poll,
    /// Telegram calls TELEGRAM_WEBHOOK_URL.
    Webhook,
    /// Send alerts only; ignore commands and buttons.
    Off,
}

/// The backoff between failed attempts.
const FIRST_PAUSE: Duration = Duration::from_millis(200);
const LONGEST_PAUSE: Duration = Duration::from_secs(30);
