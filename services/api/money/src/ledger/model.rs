//! The ledger of reserved, spent and released money.

use devart_api_base::model::day::Day;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::service::ServiceRef;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// A row of the ledger.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct LedgerEntry {
    pub id: Uuid,
    pub created_at: Timestamp,
    /// `settle`, `overage` and `adjustment` are charges; `hold` reserves money and `release`
    /// releases it.
    pub kind: String,
    pub amount_usd: Usd,
    pub service_id: Uuid,
    /// The service's name.
    pub service: Option<String>,
    pub task_id: Option<Uuid>,
    pub agent_id: Option<Uuid>,
    pub attempt: Option<i32>,
    /// The usage, by unit.
    pub usage: Option<Value>,
    /// The requested service, if its fallback was charged.
    pub delegated_from: Option<Uuid>,
    /// The charge that this one corrects.
    pub corrects: Option<Uuid>,
    /// The reason for the correction.
    pub reason: Option<String>,
    /// Its hold expired and was charged in full, and the real cost is still unknown.
    pub presumed: bool,
}

/// Which rows to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct LedgerFilter {
    /// A service's id or name.
    #[serde(rename = "service_id")]
    #[param(value_type = Option<String>)]
    pub service: Option<ServiceRef>,
    /// The id of `service`, once it is looked up.
    #[serde(skip)]
    pub service_id: Option<Uuid>,
    pub task_id: Option<Uuid>,
    /// Only the corrections of this charge.
    pub corrects: Option<Uuid>,
    /// The first day, in UTC; from 1970-01-01 to 2999-12-31.
    #[param(inline)]
    pub since: Option<Day>,
    /// The last day, in UTC; from 1970-01-01 to 2999-12-31.
    #[param(inline)]
    pub until: Option<Day>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}
