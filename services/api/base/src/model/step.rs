//! Step types that several areas use.

use serde::Deserialize;
use utoipa::ToSchema;

/// What happens when a step runs twice.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum StepEffect {
    /// Nothing, but that it costs again.
    Pure,
    /// The same as once.
    #[default]
    Idempotent,
    /// What nobody can take back: an unfinished one runs again only when people say so.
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
