//! Users and invitations.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::service_account::AppRole;
use devart_kit::mail;
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// A user with an account or an invitation.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Person {
    #[serde(skip)]
    pub place: String,
    /// The id of the account or the invitation.
    pub id: Uuid,
    #[schema(example = "ada@example.org")]
    pub email: String,
    /// For admins of the installation, the role in `default`; otherwise in the current project.
    pub role: Option<AppRole>,
    /// Only for admins.
    pub last_sign_in_at: Option<Timestamp>,
    /// When the invitation expires; null if the user has an account.
    pub invited_until: Option<Timestamp>,
    /// Linked identities that can act for the account. Only for admins.
    pub known_at: Vec<String>,
    /// Null unless the user is suspended. Only for admins.
    pub suspended_at: Option<Timestamp>,
    /// In lists, only with `with_projects`. Admins of the installation get all projects, a
    /// project's admins the current one, and others none.
    #[sqlx(json(nullable))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub projects: Option<Vec<UserProject>>,
}

/// A user's role, keys and spending in one project.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct UserProject {
    pub project: String,
    /// Null for a former member.
    pub role: Option<AppRole>,
    /// Personal gateway keys that are neither revoked nor expired.
    pub keys: i64,
    /// Spent by their personal keys and their tasks in this month (UTC).
    pub spent_usd: Usd,
}

/// Which users to list, ordered by email address.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct PersonFilter {
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<String>,
    /// Also return each user's `projects`.
    pub with_projects: Option<bool>,
}

/// A user to invite.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Invitation {
    #[schema(example = "ada@example.org")]
    pub email: String,
    /// The role in `default`. It can be null if the address was added to another project.
    #[serde(deserialize_with = "Option::deserialize")]
    #[schema(required = true)]
    pub role: Option<AppRole>,
}

/// An invited user.
#[derive(Debug, Serialize, ToSchema)]
pub struct InvitedPerson {
    pub id: Uuid,
    pub email: String,
    pub role: Option<AppRole>,
    pub invited_until: Timestamp,
    /// False: there is no mail server, or Supabase Auth sends invitations. `devart user invite`
    /// prints a link.
    pub is_mailed: bool,
}

/// A user's role.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PersonRole {
    /// Null means no access.
    // Required, so that omitting it by mistake does not remove the role.
    #[serde(deserialize_with = "Option::deserialize")]
    #[schema(required = true)]
    pub role: Option<AppRole>,
}

/// A key that a user issued and may still know.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct GivenKey {
    /// True for a key that keeps working: an agent's, an application's or an adopted one. Others are
    /// limited to the user's current role.
    pub is_agents: bool,
    /// The name of the agent, application or service account.
    pub holder: String,
    pub key_id: String,
}

/// The keys that a demoted, suspended or removed user issued.
#[derive(Debug, Serialize, ToSchema)]
pub struct GivenKeys {
    /// Keys to rotate.
    pub keys: Vec<GivenKey>,
}

/// An active key whose issuer has lost the role needed to issue it.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct KeyToRotate {
    pub project: String,
    /// `agent`, `application` or `service_account`.
    pub kind: String,
    /// The name of the agent, application or service account.
    pub holder: String,
    pub key_id: String,
    /// The user who issued the key.
    pub user_id: Uuid,
    /// That user's name, as in the audit log.
    pub issued_by: String,
}

/// The keys to rotate, by project.
#[derive(Debug, Serialize, ToSchema)]
pub struct KeysToRotate {
    pub items: Vec<KeyToRotate>,
}

impl Validate for Invitation {
    fn validate(&self) -> ApiResult<()> {
        match mail::address(&self.email) {
            Some(_) => Ok(()),
            None => Err(ApiError::invalid(
                "email",
                "email must be an email address, such as ada@example.org",
            )),
        }
    }
}

impl Validate for PersonRole {}
