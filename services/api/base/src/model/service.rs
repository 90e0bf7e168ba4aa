//! Service and budget types that several areas use.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Whether a service may be used.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, sqlx::Type, ToSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[sqlx(type_name = "text", rename_all = "SCREAMING_SNAKE_CASE")]
pub enum ServiceState {
    Active,
    Suspended,
    Disabled,
}

/// How often a budget resets.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, sqlx::Type, ToSchema,
)]
#[serde(rename_all = "snake_case")]
#[sqlx(type_name = "text", rename_all = "snake_case")]
pub enum BudgetPeriod {
    /// The budget never resets.
    #[default]
    None,
    Day,
    Week,
    Month,
}

impl BudgetPeriod {
    /// The value's name in the database.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::None => "none",
            Self::Day => "day",
            Self::Week => "week",
            Self::Month => "month",
        }
    }
}

/// A service's id or name. As an extractor: the `{id}` of a path.
#[derive(Debug, Deserialize)]
pub struct ServiceRef(pub String);
