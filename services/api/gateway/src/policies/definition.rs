//! The schema of a policy's definition. These types only describe it: the API passes a definition
//! on as it was given, and the database validates it.

#![allow(dead_code, reason = "only the OpenAPI document uses these types")]

use std::collections::BTreeMap;

use serde::Serialize;
use utoipa::ToSchema;

use super::model::PolicyAction;

/// A condition on tool calls. It needs `require`, `total` or both.
#[derive(Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PolicyDefinition {
    /// Patterns in which `*` matches any text. `SERVER/TOOL` is a tool server's, a name without a
    /// slash is a function tool, and `*` alone is every tool.
    #[schema(min_items = 1, max_items = 100, example = json!(["refund"]))]
    tools: Vec<String>,
    /// Those of `tools` that nearly match a known tool, but are not misspelled.
    #[schema(nullable = false)]
    new_tools: Option<Vec<String>>,
    /// Anything but true, including an error, takes `else`.
    #[schema(nullable = false)]
    require: Option<PolicyExpression>,
    /// Named expressions for the other fields.
    #[schema(nullable = false)]
    with: Option<BTreeMap<String, PolicyExpression>>,
    #[schema(nullable = false)]
    total: Option<PolicyTotal>,
    #[serde(rename = "else")]
    action: PolicyAction,
    /// All that the model is told of a denial.
    #[schema(nullable = false, min_length = 1, max_length = 1000)]
    message: Option<String>,
    /// The number of approvals that `ask` needs.
    #[schema(nullable = false, minimum = 1, maximum = 20)]
    quorum: Option<i32>,
}

/// A limit across calls: `sum` may reach `max` for each value of `per`.
#[derive(Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PolicyTotal {
    /// The amount of one call; 1 when left out.
    #[schema(nullable = false)]
    sum: Option<PolicyExpression>,
    /// Without it, the project has one count.
    #[schema(nullable = false)]
    per: Option<PolicyExpression>,
    max: PolicyExpression,
    #[schema(nullable = false)]
    period: Option<PolicyPeriod>,
    /// The time zone of the period; UTC when left out.
    #[schema(nullable = false, example = "Europe/Berlin")]
    time_zone: Option<String>,
}

/// How often the counts of a total reset. With `none`, the default, they never do.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PolicyPeriod {
    Day,
    Week,
    Month,
    None,
}

/// An expression such as `0 < args.dollars <= 50`, or a constant.
#[derive(Serialize, ToSchema)]
#[serde(untagged)]
pub enum PolicyExpression {
    Text(String),
    Number(f64),
    Boolean(bool),
}
