//! Step types that several areas use.

use serde::Deserialize;
use utoipa::ToSchema;

/// The effect of running a step twice.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum StepEffect {
    /// Repeating the step has no effect except its cost.
    Pure,
    /// Repeating the step has the same effect as running it once.
    #[default]
    Idempotent,
    /// The step is irreversible. If it did not finish, it runs again only with a user's approval.
    Once,
}

impl StepEffect {
    /// The label in the database.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Pure => "pure",
            Self::Idempotent => "idempotent",
            Self::Once => "once",
        }
    }
}
