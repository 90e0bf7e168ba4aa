//! Maps task priorities to AMQP priorities.

use serde::Deserialize;

/// A task's priority.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Priority {
    Critical,
    High,
    Medium,
    Low,
}

/// The AMQP priority of critical tasks.
pub const HIGHEST_PRIORITY: u8 = 5;

impl Priority {
    /// The AMQP priority. Some brokers only distinguish values up to 4 from higher ones, so only
    /// critical tasks are above 4.
    pub fn number(self) -> u8 {
        match self {
            Self::Critical => HIGHEST_PRIORITY,
            Self::High => 3,
            Self::Medium => 2,
            Self::Low => 1,
        }
    }

    /// The value's name in the database.
    pub fn name(self) -> &'static str {
        match self {
            Self::Critical => "CRITICAL",
            Self::High => "HIGH",
            Self::Medium => "MEDIUM",
            Self::Low => "LOW",
        }
    }
}
