//! Models, the price catalog, and the gateway's address and tokens.

use devart_api_base::error::ApiResult;
use devart_api_base::model::Validate;
use devart_api_base::model::agent::check_name;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::service::{BudgetPeriod, ServiceState};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// A service that the gateway can call. Prices are US dollars per million tokens.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Model {
    /// The id of its service.
    pub id: Uuid,
    /// The model name that clients send to the gateway.
    pub name: String,
    pub provider: String,
    /// The provider's name for it.
    pub upstream: String,
    /// Null: unknown.
    pub max_output_tokens: Option<i32>,
    pub status: ServiceState,
    /// Null: no limit.
    pub budget_usd: Option<Usd>,
    pub period: BudgetPeriod,
    pub spent_usd: Usd,
    pub held_usd: Usd,
    /// The name of its fallback.
    pub fallback: Option<String>,
    pub input_price: Option<Usd>,
    pub output_price: Option<Usd>,
    pub cached_input_price: Option<Usd>,
    pub cache_write_price: Option<Usd>,
    pub created_at: Timestamp,
    /// Whether the model serves all names that match its pattern, each at its catalog price. The
    /// prices shown here are then the highest of those.
    pub is_pattern: bool,
    pub health: ModelHealth,
    /// Kept after the model recovers.
    pub last_error: Option<String>,
    pub last_error_at: Option<Timestamp>,
    /// A notice if the catalog lists the model as retired, deprecated, or retiring within 90 days.
    pub retirement: Option<String>,
    /// A warning if the prices are those of a similar name, because the catalog lacks this one.
    pub price_warning: Option<String>,
}

/// Whether a model works, judging by its latest call.
#[derive(Debug, Serialize, sqlx::Type, ToSchema)]
#[serde(rename_all = "snake_case")]
#[sqlx(type_name = "text", rename_all = "snake_case")]
pub enum ModelHealth {
    Ok,
    Untested,
    Failing,
    /// No running gateway has its provider.
    NoProvider,
    NoGateway,
}

/// The result of one small call.
#[derive(Debug, Default, Serialize, FromRow, ToSchema)]
pub struct ModelTest {
    pub ok: bool,
    pub error: Option<String>,
    /// Null if no call was sent.
    pub call_id: Option<Uuid>,
    pub cost_usd: Option<Usd>,
    pub duration_ms: Option<i32>,
}

/// A request to copy the catalog's prices to all models.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PriceUpdate {
    /// Newer entries to load first, with the columns of `devart.model_catalog`, or the providers
    /// in the JSON of genai-prices.
    pub catalog: Option<Vec<Value>>,
    /// Only list the differences.
    #[serde(default)]
    pub dry_run: bool,
}

/// A price that differed from the catalog's, per million tokens or per thousand searches.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct PriceChange {
    pub model: String,
    pub unit: String,
    pub old_price: Option<Usd>,
    pub new_price: Usd,
    /// An admin set the old price, so it is kept.
    pub is_override: bool,
}

/// The prices that differed from the catalog's.
#[derive(Debug, Serialize, ToSchema)]
pub struct PriceChanges {
    pub items: Vec<PriceChange>,
}

/// A model to add or change. Prices are US dollars per million tokens. Omitted fields are
/// unchanged or, for a new model, come from the catalog.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewModel {
    #[schema(min_length = 1, max_length = 200)]
    pub name: String,
    /// The name of one of the gateway's providers.
    pub provider: Option<String>,
    /// The provider's name for the model. Default: `name`.
    pub upstream: Option<String>,
    #[schema(minimum = 0)]
    pub input_price: Option<Usd>,
    #[schema(minimum = 0)]
    pub output_price: Option<Usd>,
    #[schema(minimum = 0)]
    pub cached_input_price: Option<Usd>,
    #[schema(minimum = 0)]
    pub cache_write_price: Option<Usd>,
    #[schema(minimum = 1)]
    pub max_output_tokens: Option<i32>,
    #[schema(minimum = 0)]
    pub budget_usd: Option<Usd>,
    pub period: Option<BudgetPeriod>,
    /// The name of the model to call when this one is over budget or its provider fails.
    pub fallback: Option<String>,
}

/// Which models to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ModelFilter {
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

/// A model's list prices, in US dollars per million tokens.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct CatalogEntry {
    pub provider: String,
    pub model: String,
    pub input_price: Usd,
    pub output_price: Usd,
    pub cached_input_price: Option<Usd>,
    pub cache_write_price: Option<Usd>,
    pub max_output_tokens: Option<i32>,
    /// The day on which the catalog was generated.
    #[schema(format = Date)]
    pub as_of: String,
}

/// Entries of the price catalog.
#[derive(Debug, Serialize, ToSchema)]
pub struct Catalog {
    pub items: Vec<CatalogEntry>,
}

/// The filter for a catalog search.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct CatalogFilter {
    /// A part of the model's name.
    pub search: Option<String>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
}

/// The gateway's address and status.
#[derive(Debug, Serialize, ToSchema)]
pub struct GatewayAddress {
    /// Without `/v1`. Null: `GATEWAY_URL` is not set.
    pub url: Option<String>,
    /// Whether a gateway has reported in the last 30 seconds.
    pub online: bool,
    pub providers: Vec<GatewayProvider>,
}

/// A provider of a running gateway.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct GatewayProvider {
    pub name: String,
    /// `openai` or `anthropic`.
    pub kind: String,
    pub has_key: bool,
}

/// The lease that a gateway token is for.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GatewayTokenRequest {
    pub lease_token: Uuid,
    /// With `false`, the gateway refuses this key's requests that ask the provider to fetch a URL,
    /// search the web or call an MCP server. The default is `true`.
    pub provider_fetch: Option<bool>,
}

/// The arguments of an OpenAI or Anthropic client whose calls belong to a task.
#[derive(Debug, Serialize, ToSchema)]
pub struct GatewayAccess {
    pub base_url: String,
    /// Valid until the lease ends, and only at the gateway.
    pub api_key: String,
}

impl Validate for NewModel {
    fn validate(&self) -> ApiResult<()> {
        check_name(&self.name)
    }
}

impl Validate for PriceUpdate {}
impl Validate for GatewayTokenRequest {}
