//! Holds: reserving, settling and releasing money.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::json::SmallJson;
use devart_api_base::model::scalar::Usd;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

const MAX_TTL_SECONDS: u32 = 30 * 86_400;

/// A call to reserve money for: an estimate in dollars, or usage in priced units. With neither, the
/// recent cost of similar calls is reserved. With both, the estimate is reserved and the usage is
/// the call's upper bound.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Dispatch {
    pub service_id: Uuid,
    #[schema(minimum = 0)]
    pub estimate_usd: Option<Usd>,
    /// Units and quantities.
    #[schema(
        value_type = Option<Object>,
        example = json!({"input_token": 1200, "output_token": 300})
    )]
    pub usage: Option<SmallJson>,
    /// The task it is for.
    pub task_id: Option<Uuid>,
    /// Must be the task's current lease.
    pub lease_token: Option<Uuid>,
    /// Idempotency key.
    #[schema(min_length = 1, max_length = 200)]
    pub idempotency_key: Option<String>,
    /// Whether a refused task waits for budget and requests approval. If false, it stays with the
    /// agent, which may request less.
    #[serde(default = "yes")]
    #[schema(default = true)]
    pub ask: bool,
    /// How long the hold lasts unless it is settled or released: 1 second to 30 days, 10 minutes
    /// when left out.
    #[schema(minimum = 1, maximum = 2592000)]
    pub ttl_seconds: Option<u32>,
    /// Whether the call may be made immediately, in which case the hold is charged in full if it
    /// expires. If false, an expired hold is released, until `POST
    /// /api/charges/{hold_id}/dispatched`.
    #[serde(default = "yes")]
    #[schema(default = true)]
    pub dispatched: bool,
}

/// Marks a hold's call as about to be made.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DispatchedRequest {
    /// Must be the current lease of the hold's task.
    pub lease_token: Option<Uuid>,
    /// Require that no other call was made with this hold.
    #[serde(default)]
    #[schema(default = false)]
    pub first: bool,
}

/// Whether the call may be made.
#[derive(Debug, Serialize, ToSchema)]
pub struct Dispatched {
    /// False if the hold has ended or another call was `first`; do not make the call.
    pub dispatched: bool,
}

/// Extends an open hold by dollars, by usage at the hold's prices, or only in time.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ExtendRequest {
    #[schema(minimum = 0)]
    pub more_usd: Option<Usd>,
    /// Units and quantities, in addition to those already held.
    #[schema(
        value_type = Option<Object>,
        example = json!({"output_token": 500})
    )]
    pub usage: Option<SmallJson>,
    /// The hold's minimum remaining lifetime: 1 second to 30 days, 10 minutes by default.
    #[schema(minimum = 1, maximum = 2592000)]
    pub ttl_seconds: Option<u32>,
    /// Idempotency key.
    #[schema(min_length = 1, max_length = 200)]
    pub idempotency_key: Option<String>,
}

/// The actual cost: dollars, or usage at the prices in effect when the money was reserved.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SettleRequest {
    #[schema(minimum = 0)]
    pub amount_usd: Option<Usd>,
    #[schema(
        value_type = Option<Object>,
        example = json!({"input_token": 1180, "output_token": 412})
    )]
    pub usage: Option<SmallJson>,
}

/// The actual amount of a charge.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CorrectionRequest {
    #[schema(minimum = 0)]
    pub amount_usd: Usd,
    /// The reason, which is recorded in the ledger and the audit log.
    #[schema(min_length = 1, max_length = 1000)]
    pub reason: String,
}

/// A charge that was corrected.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Correction {
    pub charge_id: Uuid,
    pub before_usd: Usd,
    pub amount_usd: Usd,
    /// The ledger entry that records the difference; null if there was no difference.
    pub adjustment_id: Option<Uuid>,
    pub service_id: Uuid,
    /// The service's budget is used up.
    pub suspended: bool,
    /// The service's remaining budget; null if it has no hard limit.
    pub remaining_usd: Option<Usd>,
}

/// Releases a hold.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReleaseRequest {
    /// Release only if no call was made with this hold, and prevent later calls. For the agent that
    /// created the hold.
    #[serde(default)]
    #[schema(default = false)]
    pub unused: bool,
}

/// Whether money was released.
#[derive(Debug, Serialize, ToSchema)]
pub struct Release {
    /// False if the hold was already settled, released or expired, or if `unused` was set and a
    /// call was made.
    pub released: bool,
}

impl Validate for Dispatch {
    fn validate(&self) -> ApiResult<()> {
        check_ttl(self.ttl_seconds)
    }
}

impl Validate for DispatchedRequest {}

impl Validate for ReleaseRequest {}

impl Validate for ExtendRequest {
    fn validate(&self) -> ApiResult<()> {
        check_ttl(self.ttl_seconds)?;
        if self.more_usd.is_some() || self.usage.is_some() || self.ttl_seconds.is_some() {
            return Ok(());
        }
        let missing = "more_usd or usage or ttl_seconds must be given";
        Err(ApiError::invalid("more_usd", missing))
    }
}

impl Validate for CorrectionRequest {}

fn check_ttl(ttl_seconds: Option<u32>) -> ApiResult<()> {
    if ttl_seconds.is_some_and(|ttl| !(1..=MAX_TTL_SECONDS).contains(&ttl)) {
        let range = "ttl_seconds must be 1 to 2592000 (30 days)";
        return Err(ApiError::invalid("ttl_seconds", range));
    }
    Ok(())
}

impl Validate for SettleRequest {
    fn validate(&self) -> ApiResult<()> {
        check_cost("amount_usd", self.amount_usd, self.usage.as_ref())
    }
}

fn check_cost(name: &str, usd: Option<Usd>, usage: Option<&SmallJson>) -> ApiResult<()> {
    if usd.is_some() || usage.is_some() {
        return Ok(());
    }
    Err(ApiError::invalid(
        name,
        format!("{name} or usage must be given"),
    ))
}

fn yes() -> bool {
    true
}
