//! Projects, their members, and billing users.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::budget::check_budget;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::service::BudgetPeriod;
use devart_api_base::model::service_account::AppRole;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::ToSchema;
use uuid::Uuid;

/// A team's space in the installation.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Project {
    pub id: Uuid,
    #[schema(example = "support")]
    pub name: String,
    /// Your role. Null for an agent, and for a billing user who is not a member.
    pub role: Option<AppRole>,
    /// The lowest role that may read prompts and tool results.
    pub prompt_role: AppRole,
    pub created_at: Timestamp,
    pub archived_at: Option<Timestamp>,
}

/// The caller's projects.
#[derive(Debug, Serialize, ToSchema)]
pub struct Projects {
    pub items: Vec<Project>,
}

/// A project to create.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewProject {
    #[schema(example = "support", pattern = "^[a-z][a-z0-9_-]{0,39}$")]
    pub name: String,
    /// A hard limit on all spending in the project. Change it later at `/api/budgets`.
    #[schema(minimum = 0)]
    pub budget_usd: Option<Usd>,
    /// When the budget resets; by default never.
    pub period: Option<BudgetPeriod>,
}

/// Changes to a project. Omitted fields are unchanged.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ProjectChanges {
    /// A new name. Clients that name the project must use it from then on.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(pattern = "^[a-z][a-z0-9_-]{0,39}$")]
    pub name: Option<String>,
    /// The lowest role that may read prompts and tool results.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prompt_role: Option<AppRole>,
    /// An archived project keeps its history and accepts no new work.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub archived: Option<bool>,
}

/// A user with a role in a project.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ProjectMember {
    /// Null until a confirmed account has the address.
    pub user_id: Option<Uuid>,
    pub email: String,
    pub role: AppRole,
    /// Whether a group of the identity provider granted the role.
    pub from_group: bool,
}

/// The members of a project, by email address.
#[derive(Debug, Serialize, ToSchema)]
pub struct ProjectMembers {
    pub items: Vec<ProjectMember>,
}

/// The role to give a member.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MemberRole {
    pub role: AppRole,
    /// If false, a member with another role is refused with 409. Default: true.
    pub overwrite: Option<bool>,
}

/// The result of adding a member.
#[derive(Debug, Serialize, ToSchema)]
pub struct AddedMember {
    pub email: String,
    pub role: AppRole,
    /// No confirmed account has the address yet. The role begins when one does.
    pub is_pending: bool,
    /// When the invitation expires; null if this request created no invitation.
    pub invited_until: Option<Timestamp>,
    /// Whether the invitation is sent by email.
    pub is_mailed: bool,
}

/// A user who reads the costs and budgets of all projects.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct BillingUser {
    pub user_id: Uuid,
    pub email: String,
}

/// The billing users, by email address.
#[derive(Debug, Serialize, ToSchema)]
pub struct BillingUsers {
    pub items: Vec<BillingUser>,
}

impl Validate for NewProject {
    fn validate(&self) -> ApiResult<()> {
        if self.period.is_some() && self.budget_usd.is_none() {
            return Err(ApiError::invalid("period", "period requires budget_usd"));
        }
        self.budget_usd.map_or(Ok(()), check_budget)
    }
}

impl Validate for ProjectChanges {}
impl Validate for MemberRole {}
