//! The marketplace: workflows and agents that are published within an installation.

use devart_api_base::model::Validate;
use devart_api_base::model::json::{GivenJson, SmallJson};
use devart_api_base::model::label::Label;
use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_core::status;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::FromRow;
use sqlx::types::Json;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// The type of an item.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, sqlx::Type, ToSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[sqlx(type_name = "text", rename_all = "SCREAMING_SNAKE_CASE")]
pub enum ItemType {
    Agent,
    Workflow,
}

/// Whether a version can be installed.
pub type ItemStatus = Label<status::ItemStatus>;

/// A version of a workflow or an agent. Only its status can change.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct Item {
    pub id: Uuid,
    /// The name that all its versions share: owner/name.
    #[schema(example = "acme/review")]
    pub name: String,
    #[schema(example = "1.2.0")]
    pub version: String,
    pub r#type: ItemType,
    pub description: Option<String>,
    pub tags: Vec<String>,
    pub repository_url: Option<String>,
    /// SHA-256 of the manifest, in hexadecimal.
    pub digest: String,
    /// The user who published the version.
    pub publisher: Option<Uuid>,
    pub status: ItemStatus,
    pub status_reason: Option<String>,
    pub created_at: Timestamp,
    #[schema(value_type = Figures)]
    pub observed: Json<Figures>,
}

/// Usage in the last 30 days, from the ledger.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Figures {
    /// Finished runs of the workflow or tasks of the agent; approximate for large counts.
    pub uses: u64,
    /// How many of them failed, from 0 to 1.
    pub failure_rate: Option<f64>,
    /// Median cost.
    pub p50_cost_usd: Option<Usd>,
    /// 95th percentile cost.
    pub p95_cost_usd: Option<Usd>,
}

/// An item with its manifest.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct WholeItem {
    #[serde(flatten)]
    #[sqlx(flatten)]
    pub item: Item,
    /// The workflow's definition, or the agent's capabilities, requirements, configuration and
    /// program location.
    pub manifest: Value,
}

/// A version to publish.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewItem {
    /// owner/name, in lowercase letters, digits and `-`.
    #[schema(example = "acme/review")]
    pub name: String,
    /// A semantic version that was not published yet.
    #[schema(example = "1.2.0")]
    pub version: String,
    pub r#type: ItemType,
    /// Default for a workflow: its own description.
    pub description: Option<String>,
    /// Words of lowercase letters, digits and `-`.
    #[serde(default)]
    pub tags: Vec<String>,
    pub repository_url: Option<String>,
    /// A workflow as `POST /api/workflows` takes it, or an agent (docs/guides/marketplace.md). At
    /// most 200 KiB.
    #[schema(value_type = Value)]
    pub manifest: GivenJson<{ 200 * 1024 }>,
}

/// Whether a version can be installed from now on.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewItemStatus {
    /// `active`, `deprecated` or `yanked`.
    pub status: ItemStatus,
    /// Shown to users.
    pub reason: Option<String>,
}

/// The reason for yanking a version.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Yank {
    /// Shown to users.
    pub reason: Option<String>,
}

/// Options for installing an agent. A workflow takes none.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Installation {
    /// The agent's name; default: its name in the marketplace.
    pub agent_name: Option<String>,
    /// Values that match the agent's `configuration_schema`. They are not stored.
    #[schema(value_type = Option<Value>)]
    pub configuration: Option<SmallJson>,
    /// If false, a workflow that was edited since its installation is refused with 409. Default:
    /// true.
    pub overwrite: Option<bool>,
}

/// The installed item.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Installed {
    pub item_id: Uuid,
    pub name: String,
    pub version: String,
    pub r#type: ItemType,
    pub status: ItemStatus,
    pub status_reason: Option<String>,
    /// For a workflow: its id. The workflow has the item's name.
    pub workflow_id: Option<Uuid>,
    pub workflow_version: Option<i32>,
    /// For an agent: its id.
    pub agent_id: Option<Uuid>,
    pub agent_name: Option<String>,
    /// The id with which to revoke the key.
    pub key_id: Option<String>,
    /// For the header X-Agent-Key. It is shown only once.
    pub api_key: Option<String>,
    /// The configuration for the agent's program, with the defaults filled in.
    pub configuration: Option<Value>,
}

/// Which items to list.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ItemFilter {
    /// Words that must all occur in the name, description or tags.
    pub q: Option<String>,
    pub tag: Option<String>,
    pub r#type: Option<ItemType>,
    /// Default: by name.
    #[param(inline)]
    pub sort: Option<ItemOrder>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<String>,
}

/// The sort order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ItemOrder {
    Name,
    /// Most used in the last 30 days first.
    Use,
}

/// A page of versions, the latest published first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct VersionFilter {
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}

/// The agent's A2A endpoint.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct CardQuery {
    #[param(example = "https://agents.example.com/review")]
    pub url: String,
}

impl ItemType {
    /// The value's name in the database.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Agent => "AGENT",
            Self::Workflow => "WORKFLOW",
        }
    }
}

impl Validate for NewItem {}
impl Validate for NewItemStatus {}
impl Validate for Yank {}
impl Validate for Installation {}

/// The `{owner}/{name}/{version}` of a path: one version of a marketplace item.
pub struct ItemVersion {
    /// The name, including its owner.
    pub name: String,
    pub version: String,
}
