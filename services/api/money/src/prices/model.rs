//! The unit prices of services.

use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::model::Validate;
use devart_api_base::model::scalar::{Timestamp, Usd};
use serde::{Deserialize, Serialize};
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// The price of one unit of a service.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ServicePrice {
    pub id: Uuid,
    pub service_id: Uuid,
    #[schema(example = "input_token")]
    pub unit: String,
    pub usd_per_unit: Usd,
    pub effective_from: Timestamp,
    /// When the price ends; null if it has no end.
    pub effective_to: Option<Timestamp>,
    pub created_by: Option<Uuid>,
    pub created_at: Timestamp,
    /// A call that uses more units than this pays `usd_per_unit_above` for all of them.
    pub above_units: Option<Usd>,
    pub usd_per_unit_above: Option<Usd>,
}

/// A price to set; it ends the one before it.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewServicePrice {
    #[schema(example = "input_token", pattern = "^[a-z][a-z0-9_]{0,63}$")]
    pub unit: String,
    /// At most twelve decimals.
    #[schema(minimum = 0)]
    pub usd_per_unit: Usd,
    /// Default: now.
    pub effective_from: Option<Timestamp>,
    /// A call that uses more units than this pays `usd_per_unit_above` for all of them, as with
    /// long contexts. Set both or neither.
    #[schema(minimum = 0)]
    pub above_units: Option<Usd>,
    /// Not less than `usd_per_unit`.
    #[schema(minimum = 0)]
    pub usd_per_unit_above: Option<Usd>,
}

/// Which prices to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct PriceFilter {
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

/// A price correction. Omitted fields are unchanged.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PriceCorrection {
    /// At most twelve decimals.
    #[schema(minimum = 0)]
    pub usd_per_unit: Option<Usd>,
    /// Between the starts of the prices before and after it.
    pub effective_from: Option<Timestamp>,
    /// A call that uses more units than this pays `usd_per_unit_above` for all of them.
    #[schema(minimum = 0)]
    pub above_units: Option<Usd>,
    /// At least `usd_per_unit`. An equal value disables the threshold.
    #[schema(minimum = 0)]
    pub usd_per_unit_above: Option<Usd>,
}

/// A request to end a price.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PriceEnd {
    /// Default: now. A time at or before the price's start cancels the price.
    pub effective_to: Option<Timestamp>,
}

impl Validate for NewServicePrice {}

impl Validate for PriceCorrection {
    fn validate(&self) -> ApiResult<()> {
        let prices = [self.usd_per_unit, self.above_units, self.usd_per_unit_above];
        if prices.iter().any(Option::is_some) || self.effective_from.is_some() {
            return Ok(());
        }
        let missing = "usd_per_unit or effective_from must be given";
        Err(ApiError::invalid("usd_per_unit", missing))
    }
}

impl Validate for PriceEnd {}
