//! Errors that end an attempt without an ordinary retry.

use std::fmt;

#[derive(Debug)]
pub enum Obstacle {
    /// The task is requeued without using a retry.
    Temporary(String),
    /// The task fails permanently.
    Permanent(String),
    /// The database has already ended the attempt.
    Ended(String),
}

impl fmt::Display for Obstacle {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Temporary(cause) | Self::Permanent(cause) | Self::Ended(cause)) = self;
        formatter.write_str(cause)
    }
}

impl std::error::Error for Obstacle {}

/// Why a command must end early.
#[derive(Clone, Debug)]
pub enum Interruption {
    /// The task was cancelled, timed out, waits for a budget or an approval, or was requeued.
    LeaseLost,
    /// The task goes back to the queue, for this reason.
    Requeue(String),
}

impl fmt::Display for Interruption {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::LeaseLost => "the lease was lost",
            Self::Requeue(reason) => reason,
        })
    }
}

impl std::error::Error for Interruption {}
