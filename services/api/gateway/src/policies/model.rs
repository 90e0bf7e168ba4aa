//! Policies, their totals and tests, and the activity of tools.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::json::GivenJson;
use devart_api_base::model::scalar::Timestamp;
use devart_api_base::model::step::StepEffect;
use serde::{Deserialize, Serialize};
use serde_json::Number;
use serde_json::value::RawValue;
use sqlx::FromRow;
use sqlx::types::Json;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

use super::definition::PolicyDefinition;

/// The database has the lower limit for one definition.
type Definitions = GivenJson<{ 1024 * 1024 }>;

/// An exact number. A count can have more digits than a `Decimal` holds.
type Amount = Json<Number>;

/// What happens to a call for which a policy does not hold.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PolicyAction {
    Ask,
    Deny,
}

/// A policy of the project.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Policy {
    pub name: String,
    #[schema(value_type = PolicyDefinition)]
    pub definition: Json<Box<RawValue>>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
}

/// All policies of the project, by name.
#[derive(Debug, Serialize, ToSchema)]
pub struct Policies {
    pub items: Vec<Policy>,
}

/// A [`PolicyDefinition`] as the client sent it.
#[derive(Debug, Deserialize)]
#[serde(transparent)]
pub struct GivenDefinition(pub Definitions);

impl Validate for GivenDefinition {}

/// A sign that a valid policy does not do what its author expects.
#[derive(Debug, Serialize, Deserialize, FromRow, ToSchema)]
pub struct PolicyWarning {
    pub policy: String,
    pub message: String,
}

/// The warnings about the project's policies.
#[derive(Debug, Serialize, ToSchema)]
pub struct PolicyWarnings {
    pub items: Vec<PolicyWarning>,
}

/// Which counts to list.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct PolicyCountFilter {
    /// A policy's name.
    pub policy: Option<String>,
    /// A value of `per`. Requires the right to read prompts.
    pub per: Option<String>,
    /// The most counts to list for each policy.
    #[param(minimum = 1, maximum = 1000, default = 50)]
    pub limit: Option<u32>,
}

impl PolicyCountFilter {
    /// Checks `limit` here, because the database knows it by another name.
    pub fn rows(&self) -> ApiResult<i32> {
        match self.limit.unwrap_or(50) {
            rows @ 1..=1000 => Ok(rows.cast_signed()),
            _ => Err(ApiError::invalid("limit", "limit must be from 1 to 1000")),
        }
    }
}

/// The count of a total for one value of `per`, in the current period.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct PolicyCount {
    pub id: Uuid,
    /// The name of its policy, which may have been deleted.
    pub policy: String,
    /// The value of `per`. Null if the caller may not read prompts, or the value is not stored.
    pub value: Option<String>,
    /// False if the total has no `per`.
    pub has_value: bool,
    /// Null if it depends on results, and the caller may not read prompts.
    #[schema(value_type = Option<f64>)]
    pub used: Option<Amount>,
    /// If `max` is an expression, its value for the latest call. Hidden as `used` is.
    #[schema(value_type = Option<f64>)]
    pub max: Option<Amount>,
    /// Null if the count never resets.
    pub resets_at: Option<Timestamp>,
    /// How many counts of this policy match, including those beyond `limit`.
    pub counts: i64,
}

/// The highest counts of each policy.
#[derive(Debug, Serialize, ToSchema)]
pub struct PolicyCounts {
    pub items: Vec<PolicyCount>,
}

/// The counts to reset. Give exactly one member.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PolicyReset {
    /// The count with this value of `per`.
    pub per: Option<String>,
    pub count_id: Option<Uuid>,
    /// All counts of the policy.
    #[serde(default)]
    pub all: bool,
}

impl Validate for PolicyReset {
    /// The database's own message would call `all` by another name.
    fn validate(&self) -> ApiResult<()> {
        match (self.per.is_some(), self.count_id.is_some(), self.all) {
            (true, false, false) | (false, true, false) | (false, false, true) => Ok(()),
            _ => Err(ApiError::invalid(
                "per",
                "Give exactly one of per, count_id and all.",
            )),
        }
    }
}

/// The result of a reset.
#[derive(Debug, Serialize, ToSchema)]
pub struct PolicyResetOutcome {
    /// The number of counts that were reset.
    pub reset: i32,
}

/// Policies to test on recorded calls.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPolicyTest {
    /// 1 to 100 definitions, by name.
    #[schema(value_type = BTreeMap<String, PolicyDefinition>)]
    pub policies: Definitions,
    /// The time of the first call; 30 days ago when left out.
    pub since: Option<Timestamp>,
}

impl Validate for NewPolicyTest {}

/// What policies would have done with the calls that the test has read so far.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PolicyTest {
    pub id: Uuid,
    /// Until it is true, continue the test.
    pub done: bool,
    /// The number of records to read.
    pub recorded: i64,
    /// The number of records read so far.
    pub read: i64,
    /// Matching calls whose arguments are not stored.
    pub skipped: i64,
    /// Matching calls for which every policy holds.
    pub allowed: i64,
    /// Calls that a policy would ask about, and none would deny.
    pub asked: i64,
    /// Calls that a policy would deny.
    pub denied: i64,
    pub policies: Vec<TestedPolicy>,
    /// Empty until the test is done.
    pub warnings: Vec<PolicyWarning>,
}

/// The figures of one policy in a test. For a total, they are an estimate.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct TestedPolicy {
    pub name: String,
    /// Calls of its tools.
    pub matched: i64,
    pub asked: i64,
    pub denied: i64,
    /// Calls that it would ask about or deny because an expression failed.
    pub errors: i64,
    /// Calls that it would ask about or deny, and that users approved.
    pub approved: i64,
    /// Calls that it would ask about or deny, and that users rejected.
    pub rejected: i64,
    /// Calls for which it holds, and that users approved.
    pub passed_approved: i64,
    /// Calls for which it holds, and that users rejected.
    pub passed_rejected: i64,
    /// The first five calls that it would ask about or deny.
    pub examples: Vec<PolicyExample>,
}

/// A recorded call that a policy would ask about or deny.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PolicyExample {
    pub call_id: Uuid,
    pub task_id: Option<Uuid>,
    /// `SERVER/TOOL`, or the name of a function tool.
    pub tool: String,
    /// JSON text, cut at 500 characters.
    pub arguments: Option<String>,
    pub at: Timestamp,
    pub reason: String,
}

/// Which tool's latest call to describe.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct PolicyFactsQuery {
    /// A pattern, as in a policy's `tools`.
    pub tool: String,
}

/// The values that a policy could read for one call.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct PolicyFacts {
    /// Null if no matching tool was called in the last 30 days. `results` has only the latest result
    /// of each tool.
    #[schema(value_type = Option<BTreeMap<String, serde_json::Value>>)]
    pub facts: Option<Json<Box<RawValue>>>,
}

/// A tool, with its figures of the last seven days.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ToolActivity {
    /// Null for a function tool.
    pub server: Option<String>,
    pub tool: String,
    #[schema(value_type = StepEffect)]
    pub effect: String,
    /// Calls that ran.
    pub calls: i64,
    /// Requests that users approved.
    pub approvals: i64,
    /// Requests that users rejected.
    pub rejections: i64,
    /// Calls that policies denied.
    pub denials: i64,
    pub last_called_at: Option<Timestamp>,
    /// The names of the policies that cover it.
    pub policies: Vec<String>,
}

/// The tools of the project's servers, and the function tools that were called in the last week.
#[derive(Debug, Serialize, ToSchema)]
pub struct ToolActivities {
    pub items: Vec<ToolActivity>,
}

/// A policy that asks in an approval request. The members of its total are set only while the
/// request is pending. Those that depend on results require the right to read prompts.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ApprovalPolicy {
    pub name: String,
    pub reason: String,
    pub message: Option<String>,
    /// The policy has a total, but the call will not be counted if it is approved.
    pub is_uncounted: bool,
    /// The value of `per`. Requires the right to read prompts.
    pub value: Option<String>,
    /// The amount that the call would add.
    #[schema(value_type = Option<f64>)]
    pub amount: Option<Amount>,
    /// The current count, without this call.
    #[schema(value_type = Option<f64>)]
    pub used: Option<Amount>,
    #[schema(value_type = Option<f64>)]
    pub max: Option<Amount>,
    pub resets_at: Option<Timestamp>,
}

/// The policies that ask in an approval request.
#[derive(Debug, Serialize, ToSchema)]
pub struct ApprovalPolicies {
    pub items: Vec<ApprovalPolicy>,
    pub evidence: PolicyEvidence,
}

/// The context of a request of policies. Its lists are empty unless the request is pending.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PolicyEvidence {
    /// The customer's last three messages, oldest first. Requires the right to read prompts.
    pub messages: Vec<String>,
    /// Requires the right to read prompts.
    pub values: Vec<PolicyEvidenceValue>,
    pub other_totals: Vec<PolicyEvidenceTotal>,
}

/// A value of `with` in a policy that covers the call.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PolicyEvidenceValue {
    pub policy: String,
    pub name: String,
    /// JSON text, cut at 2,000 characters.
    pub value: String,
}

/// The total of a policy that covers the call and does not ask. See `ApprovalPolicy`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PolicyEvidenceTotal {
    pub name: String,
    pub value: Option<String>,
    #[schema(value_type = f64)]
    pub amount: Number,
    #[schema(value_type = f64)]
    pub used: Number,
    #[schema(value_type = Option<f64>)]
    pub max: Option<Number>,
    pub resets_at: Option<Timestamp>,
}

/// A policy that asked about a recorded call or denied it.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ToolCallPolicy {
    pub name: String,
    /// The policy's `else`. A call that cannot wait is denied even if this is `ask`.
    pub action: PolicyAction,
    pub reason: String,
    pub message: Option<String>,
}
