//! Errors that end an attempt without an ordinary retry.

use std::fmt;

#[derive(Debug)]
pub enum Obstacle {
    /// The task is requeued without using a retry.
    Temporary(String),
    /// The task fails permanently.
    Permanent(String),
}

impl fmt::Display for Obstacle {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Temporary(cause) | Self::Permanent(cause)) = self;
        formatter.write_str(cause)
    }
}

impl std::error::Error for Obstacle {}
