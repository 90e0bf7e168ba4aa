//! Approvals and the inbox.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::action::Action;
use devart_api_base::model::label::Label;
use devart_api_base::model::question::Question;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::service_account::AppRole;
use devart_api_base::model::task::Trust;
use devart_core::status;
use serde::{Deserialize, Serialize, Serializer};
use serde_json::Value;
use sqlx::postgres::PgRow;
use sqlx::types::Json;
use sqlx::{FromRow, Row};
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

use super::replay_question::ReplayQuestion;

/// The status of an approval.
pub type ApprovalStatus = Label<status::ApprovalStatus>;

/// A request for approval.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Approval {
    pub id: Uuid,
    /// The subject: a task, budget or grant; a marketplace item to publish; a step that must not
    /// run twice; or an agent's exact action (sandbox, publish or command).
    pub subject: String,
    /// The task that it is about, the grant, or the item.
    pub subject_id: Uuid,
    /// SHA-256 of the exact action, in hexadecimal. Only that action can be carried out.
    #[serde(serialize_with = "hexadecimal")]
    #[schema(value_type = String)]
    pub digest: Vec<u8>,
    /// The exact action requested, a grant's terms, or a whole marketplace item.
    pub action: Option<Action>,
    /// The key that the agent used for the request.
    pub key: Option<String>,
    /// A description of the action for approvers.
    pub summary: Option<String>,
    /// The action's cost, as declared by the agent.
    pub cost_usd: Option<Usd>,
    /// Expressions that must hold when the action is carried out.
    pub preconditions: Vec<String>,
    /// The number of approvals required.
    pub quorum: i32,
    pub status: ApprovalStatus,
    pub requested_by: Option<Uuid>,
    /// The lowest role that may approve; null means supervisor.
    pub eligible_role: Option<AppRole>,
    /// The users who may approve; null if approval is not restricted to specific users.
    pub eligible_people: Option<Vec<Uuid>>,
    /// Whether the task or its agent's action may contain untrusted input.
    pub trust: Trust,
    /// Details of the request: for a budget, the service, the amount needed and the reason.
    pub detail: Option<Value>,
    pub expires_at: Option<Timestamp>,
    pub created_at: Timestamp,
    pub decided_at: Option<Timestamp>,
    /// How it was decided: `approve`, `substitute`, `reject`, `revise`, `stop` or `expire`. Null
    /// while pending or once withdrawn.
    pub decision: Option<String>,
    /// The comment on the decision.
    pub note: Option<String>,
    /// Whether a user approved their own request, as the setting `self_approval` allows.
    pub is_own_request: bool,
    /// Until when the action may be carried out.
    pub usable_until: Option<Timestamp>,
    /// When the action was carried out.
    pub consumed_at: Option<Timestamp>,
    /// The standing grant that approved it automatically.
    pub grant_id: Option<Uuid>,
}

/// An inbox item, as the caller sees it.
#[derive(Debug, Serialize, ToSchema)]
pub struct InboxItem {
    /// The id of the approval, task, run, schedule or stop.
    pub id: Uuid,
    /// `approval`; `task` or `run` (failed permanently); `schedule` (paused automatically); `stop`;
    /// `starved` (no live agent can claim the task); `stuck` (the task is overdue and nothing will
    /// advance it); or `question`.
    pub kind: String,
    /// The task's title, or the workflow's or schedule's name.
    pub title: Option<String>,
    /// For an approval of a tool call: its tool, arguments and customer in one line.
    #[schema(example = "refund: 120, B-7001, for grace")]
    pub call: Option<String>,
    /// The reason, as far as one is known.
    pub why: Option<String>,
    pub since: Option<Timestamp>,
    /// Whether its subject may contain untrusted input; null if not applicable.
    pub trust: Option<Trust>,
    /// Present only for the kind `approval`.
    pub approval: Option<Approval>,
    /// Present only for the kind `question`.
    pub question: Option<Question>,
    /// Present if the approval asks whether the task does the same work, or repeats a call.
    pub replay_question: Option<ReplayQuestion>,
    /// The number of approvals so far.
    pub votes: i32,
    /// The decisions available to you.
    #[schema(value_type = Vec<Vote>)]
    pub decisions: Vec<String>,
    /// Why you cannot approve it.
    pub objection: Option<String>,
    /// Whether it is your own request and too few other users can approve it.
    pub lacks_approvers: bool,
    /// The requested amount, or the cost of the task or run.
    pub cost_usd: Option<Usd>,
    /// When your snooze ends.
    pub snoozed_until: Option<Timestamp>,
}

impl FromRow<'_, PgRow> for InboxItem {
    fn from_row(row: &PgRow) -> sqlx::Result<Self> {
        let kind: String = row.try_get("kind")?;
        let approval = (kind == "approval").then(|| Approval::from_row(row));
        Ok(Self {
            id: row.try_get("item_id")?,
            kind,
            title: row.try_get("title")?,
            call: row.try_get("item_call")?,
            why: row.try_get("why")?,
            since: row.try_get("since")?,
            trust: row.try_get("item_trust")?,
            approval: approval.transpose()?,
            question: row
                .try_get::<Option<Json<Question>>, _>("question")?
                .map(|Json(it)| it),
            replay_question: row
                .try_get::<Option<Json<ReplayQuestion>>, _>("replay_question")?
                .map(|Json(it)| it),
            votes: row.try_get("votes")?,
            decisions: row.try_get("decisions")?,
            objection: row.try_get("objection")?,
            lacks_approvers: row.try_get("lacks_approvers")?,
            cost_usd: row.try_get("item_cost_usd")?,
            snoozed_until: row.try_get("snoozed_until")?,
        })
    }
}

/// Items that need a user's decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum InboxKind {
    Approval,
    Task,
    Run,
    Schedule,
    Stop,
    Starved,
    Stuck,
    Question,
}

/// A page of the inbox.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct InboxFilter {
    /// Only items of this kind.
    #[param(inline)]
    pub kind: Option<InboxKind>,
    /// List your snoozed items instead.
    #[param(default = false)]
    pub snoozed: Option<bool>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

/// Snoozes an item for the caller only.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Snooze {
    /// At most a year ahead. Null or a past time ends the snooze.
    pub until: Option<Timestamp>,
}

/// An inbox item's snooze.
#[derive(Debug, Serialize, ToSchema)]
pub struct Snoozed {
    pub id: Uuid,
    /// Null if the item is not snoozed.
    pub snoozed_until: Option<Timestamp>,
}

/// The kind of action that needs approval during a task.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, sqlx::Type, ToSchema)]
#[serde(rename_all = "snake_case")]
#[sqlx(type_name = "text", rename_all = "snake_case")]
pub enum ActionKind {
    Sandbox,
    Publish,
    Command,
}

/// The action to take if the request is not decided in time. An expired request is never approved.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum OnExpiry {
    /// The agent receives the outcome.
    Reject,
    /// The task is cancelled.
    Cancel,
}

/// An exact action that an agent asks for.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewApproval {
    pub task_id: Uuid,
    pub lease_token: Uuid,
    /// The exact bytes to approve; at most 256 KiB.
    pub action: Action,
    #[serde(default = "command")]
    #[schema(default = "command")]
    pub subject: ActionKind,
    /// Distinguishes several requests of one task.
    #[serde(default = "default_key")]
    #[schema(min_length = 1, max_length = 200, default = "approval")]
    pub key: String,
    /// A description of the action for approvers.
    #[schema(min_length = 1, max_length = 500)]
    pub summary: Option<String>,
    /// The action's cost, shown to approvers and counted against standing grants.
    pub cost_usd: Option<Usd>,
    /// Expressions over `task`, `services` and `now` that must hold when it is carried out.
    #[serde(default)]
    pub preconditions: Vec<String>,
    /// How many must approve; not fewer than the setting `approval_quorum`.
    #[schema(minimum = 1, maximum = 20)]
    pub quorum: Option<i32>,
    pub eligible_role: Option<AppRole>,
    pub eligible_people: Option<Vec<Uuid>>,
    /// Null: the setting `approval_expiry_seconds`.
    #[schema(minimum = 60, maximum = 31_536_000)]
    pub expires_in_seconds: Option<i32>,
    #[serde(default = "reject")]
    #[schema(default = "reject")]
    pub on_expiry: OnExpiry,
}

/// The action that is about to be carried out.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Use {
    /// SHA-256, in hexadecimal, of the bytes that are sent or run now.
    #[schema(min_length = 64, max_length = 64)]
    pub digest: String,
    /// This request is the whole action, so nobody is asked about it after a failed attempt.
    #[serde(default)]
    pub completes: bool,
}

fn command() -> ActionKind {
    ActionKind::Command
}

fn default_key() -> String {
    "approval".to_owned()
}

fn reject() -> OnExpiry {
    OnExpiry::Reject
}

/// Which approvals to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ApprovalFilter {
    pub status: Option<ApprovalStatus>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

/// An approver's vote.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Vote {
    /// The task continues. For a budget request, the limits are raised by the shortfall.
    Approve,
    /// Only for a budget request: the task continues, charged to the service `service_id`.
    Substitute,
    /// The task is cancelled. If an agent requested an action, it continues and receives the
    /// rejection.
    Reject,
    /// The request is returned with the comment. An agent may request a different action. A task
    /// fails, and requests approval again when it is edited and retried. For a grant, a different
    /// one can be requested.
    Revise,
    /// Another user, `delegate_to`, votes in your place.
    Delegate,
    /// For a `replay_question`: the task does the same work as before. Stored as `reject`.
    SameWork,
    /// For a `replay_question` about a changed request: every task of the project with this change
    /// does the same work, in the calls recorded so far. Stored as `reject`.
    SameWorkEverywhere,
    /// For a `replay_question`: the task does other work. Stored as `approve`.
    OtherWork,
    /// For a `replay_question`: the call gets the earlier call's result. Stored as `reject`.
    UseEarlier,
    /// For a `replay_question`: the call runs too. Stored as `approve`.
    RunAgain,
    /// For a `replay_question`: the task is cancelled.
    Stop,
}

/// An approver's vote and comment.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Decision {
    pub decision: Vote,
    /// Must say why something is rejected, or has to be revised. Only for a proposal may it have
    /// more than 2,000 characters.
    #[schema(max_length = 20000)]
    pub comment: Option<String>,
    /// Only with `substitute`: the fallback service to charge.
    pub service_id: Option<Uuid>,
    /// Only with `delegate`: the supervisor who votes instead.
    pub delegate_to: Option<Uuid>,
    /// Only with `approve`, for a budget request: the amount to approve instead.
    pub amount_usd: Option<Usd>,
}

impl ActionKind {
    /// The value's name in the database.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Sandbox => "sandbox",
            Self::Publish => "publish",
            Self::Command => "command",
        }
    }
}

impl OnExpiry {
    /// The value's name in the database.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Reject => "reject",
            Self::Cancel => "cancel",
        }
    }
}

impl InboxKind {
    /// The value's name in the database.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Approval => "approval",
            Self::Task => "task",
            Self::Run => "run",
            Self::Schedule => "schedule",
            Self::Stop => "stop",
            Self::Starved => "starved",
            Self::Stuck => "stuck",
            Self::Question => "question",
        }
    }
}

impl Vote {
    /// The value's name in the database.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Approve => "approve",
            Self::Substitute => "substitute",
            Self::Reject => "reject",
            Self::Revise => "revise",
            Self::Delegate => "delegate",
            Self::SameWork => "same_work",
            Self::SameWorkEverywhere => "same_work_everywhere",
            Self::OtherWork => "other_work",
            Self::UseEarlier => "use_earlier",
            Self::RunAgain => "run_again",
            Self::Stop => "stop",
        }
    }
}

// The database does the remaining validation, for all interfaces.
impl Validate for NewApproval {}
impl Validate for Snooze {}

impl Use {
    /// The digest's bytes.
    ///
    /// # Errors
    /// 422 when it is not a SHA-256 in hexadecimal.
    pub fn digest(&self) -> ApiResult<Vec<u8>> {
        let bytes = hex::decode(&self.digest).unwrap_or_default();
        match bytes.len() {
            32 => Ok(bytes),
            _ => Err(ApiError::invalid(
                "digest",
                "digest must be a SHA-256 in hexadecimal",
            )),
        }
    }
}

impl Validate for Use {
    fn validate(&self) -> ApiResult<()> {
        self.digest().map(drop)
    }
}

impl Validate for Decision {
    fn validate(&self) -> ApiResult<()> {
        if self.amount_usd.is_some() && self.decision != Vote::Approve {
            let detail = "amount_usd applies only to the decision approve";
            return Err(ApiError::invalid("amount_usd", detail));
        }
        if (self.decision == Vote::Substitute) != self.service_id.is_some() {
            let detail =
                "service_id is required for the decision substitute, and not allowed otherwise";
            return Err(ApiError::invalid("service_id", detail));
        }
        if (self.decision == Vote::Delegate) != self.delegate_to.is_some() {
            let detail =
                "delegate_to is required for the decision delegate, and not allowed otherwise";
            return Err(ApiError::invalid("delegate_to", detail));
        }
        Ok(())
    }
}

fn hexadecimal<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&hex::encode(bytes))
}
