//! Standing grants, which approve a kind of action for repeated use.

use devart_api_base::model::Validate;
use devart_api_base::model::scalar::{Timestamp, Usd};
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

use crate::approvals::model::ActionKind;

/// A standing grant.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ApprovalGrant {
    pub id: Uuid,
    pub subject: ActionKind,
    /// Pattern of the action: `*` matches one word, `**` anything.
    pub pattern: String,
    /// Null if it applies to every agent.
    pub agent_id: Option<Uuid>,
    pub max_uses: i32,
    /// Null: without a limit.
    pub max_usd: Option<Usd>,
    pub expires_at: Timestamp,
    pub reason: Option<String>,
    pub uses: i32,
    pub used_usd: Usd,
    pub requested_by: Option<Uuid>,
    pub created_at: Timestamp,
    /// When it took effect; null until approved.
    pub granted_at: Option<Timestamp>,
    pub ended_at: Option<Timestamp>,
}

/// Which grants to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct GrantFilter {
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

/// A grant to ask for.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewGrant {
    #[serde(default = "command")]
    #[schema(default = "command")]
    pub subject: ActionKind,
    /// `*` is one word, `**` is anything: `git push origin feature/*`.
    #[schema(min_length = 1, max_length = 2000)]
    pub pattern: String,
    /// Null if it applies to every agent.
    pub agent_id: Option<Uuid>,
    #[schema(minimum = 1, maximum = 1_000_000)]
    pub max_uses: i32,
    /// If set, the grant covers only actions that declare their cost.
    pub max_usd: Option<Usd>,
    /// Within a year from now.
    pub expires_at: Timestamp,
    /// Shown to approvers.
    #[schema(min_length = 1, max_length = 1000)]
    pub reason: Option<String>,
}

fn command() -> ActionKind {
    ActionKind::Command
}

// The database validates it, for all interfaces.
impl Validate for NewGrant {}
