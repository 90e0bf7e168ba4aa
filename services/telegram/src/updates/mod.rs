//! What people do in Telegram: read from the Bot API's updates, done by the database.
//!
//! ```text
//! poll (asks Telegram) ──┐
//!                        ├──► wish (what is wanted) ──► intake (the database does it, once)
//! webhook (is called) ───┘
//! ```
//!
//! Telegram tells an update again until we confirm it, and we do so when the database has committed:
//! a crash in between loses nothing, and the database knows what it did.

mod intake;
mod poll;
mod webhook;

use std::time::Duration;

use clap::ValueEnum;

pub use intake::Intake;
pub use poll::Polling;
pub use webhook::Webhook;

/// How we learn what people do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Source {
    /// Use long polling.
    Poll,
    /// Telegram calls TELEGRAM_WEBHOOK_URL.
    Webhook,
    /// Send alerts only; ignore commands and buttons.
    Off,
}

/// Between attempts of what did not work.
const FIRST_PAUSE: Duration = Duration::from_millis(200);
const LONGEST_PAUSE: Duration = Duration::from_secs(30);
