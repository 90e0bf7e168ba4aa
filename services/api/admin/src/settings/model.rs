//! Settings that operators may change while devart runs.

use devart_api_base::model::Validate;
use devart_api_base::model::json::SmallJson;
use devart_api_base::model::scalar::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// A setting.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Setting {
    pub key: String,
    pub value: Value,
    /// The default; null for a setting of an older version.
    pub default_value: Option<Value>,
    /// The unit of a numeric value.
    #[schema(example = "seconds")]
    pub unit: Option<String>,
    pub description: String,
    /// The JSON Schema of the value.
    pub schema: Value,
    /// The user who set the value; null if an operator set it, or if it is the default.
    pub updated_by: Option<Uuid>,
    pub updated_at: Option<Timestamp>,
}

/// A setting's new value.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SettingValue {
    /// At most 16 KiB.
    #[schema(value_type = Value)]
    pub value: SmallJson,
}

/// Which settings to list, by key.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct SettingFilter {
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<String>,
}

impl Validate for SettingValue {}
