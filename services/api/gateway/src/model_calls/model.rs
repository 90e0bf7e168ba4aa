//! The record of calls through the gateway.

use devart_api_base::model::scalar::{Timestamp, Usd};
use devart_api_base::model::service::ServiceRef;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;
use sqlx::FromRow;
use sqlx::types::Json;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

/// How a model call ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, sqlx::Type, ToSchema)]
#[serde(rename_all = "snake_case")]
#[sqlx(type_name = "text", rename_all = "snake_case")]
pub enum ModelCallOutcome {
    Running,
    Succeeded,
    /// The provider failed before any output. Nothing was charged.
    ProviderError,
    /// The provider's response was interrupted.
    Interrupted,
    /// The client disconnected, and the call was ended.
    Disconnected,
    /// The gateway died. The hold is presumed spent.
    Lost,
    /// devart refused it, for the reason in `error`. The provider was not called.
    Refused,
}

/// A call through the gateway.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ModelCall {
    pub id: Uuid,
    pub task_id: Option<Uuid>,
    pub task_title: Option<String>,
    pub attempt: Option<i32>,
    /// Null for the test of a model, and for a call with a gateway key.
    pub agent_id: Option<Uuid>,
    /// The agent's name.
    pub agent: Option<String>,
    pub key_id: Option<Uuid>,
    /// The gateway key's name, if you may see the key.
    pub key: Option<String>,
    /// The owner of a personal key.
    pub user_id: Option<Uuid>,
    /// That user's email address, if you may see the key.
    pub owner: Option<String>,
    /// From the header `x-devart-tags`.
    #[schema(value_type = Option<std::collections::BTreeMap<String, String>>)]
    pub tags: Option<Value>,
    /// The task's customer, or the header `x-devart-customer`.
    pub customer: Option<String>,
    /// `chat`, `responses`, `compact`, `messages` or `embeddings`.
    pub route: String,
    pub model_asked: String,
    pub model_used: String,
    /// The service of the model that was used. Null if the model is unknown.
    pub service_id: Option<Uuid>,
    /// Null if no provider was called, or if none was recorded.
    pub deployment_id: Option<Uuid>,
    /// The deployment's provider.
    pub provider: Option<String>,
    pub streamed: bool,
    pub outcome: ModelCallOutcome,
    /// An earlier call's stored response was returned, for free.
    pub replayed: bool,
    pub replay_of: Option<Uuid>,
    /// What had changed in a request that was replayed nevertheless, such as "the system prompt".
    pub request_changes: Option<String>,
    /// The provider was told to drop thinking blocks that are bound to a changed conversation.
    pub dropped_thinking: Option<bool>,
    /// The call's number among the task's successful calls. A replay has the number of its
    /// original. Lists include it only when filtered by `task_id`.
    pub number: Option<i32>,
    /// Disjoint units, such as `input_token`, `cached_input_token` and `output_token`.
    #[schema(value_type = Option<std::collections::BTreeMap<String, u64>>)]
    pub usage: Option<Value>,
    /// Part of the output tokens.
    pub reasoning_tokens: Option<i64>,
    /// Null while it runs.
    pub cost_usd: Option<Usd>,
    /// The call was lost, and its cost is its whole hold until an admin corrects the charge.
    pub presumed: bool,
    /// The provider did not report its usage.
    pub estimated: bool,
    /// Some of the usage has no price.
    pub partly_priced: bool,
    pub output_cap: Option<i32>,
    /// The reply ended at a cap that the gateway had set or lowered.
    pub cut_by_cap: bool,
    /// `length` or `content_filter` if the response was cut off, `error` if the provider did not
    /// finish it, or else `tool_calls` if it asks for tools.
    /// Null for any other end, or if the end was not recorded.
    pub finish_reason: Option<String>,
    /// The provider's HTTP status, or the gateway's if it refused the call.
    pub status_code: Option<i32>,
    pub error: Option<String>,
    pub first_byte_ms: Option<i32>,
    pub duration_ms: Option<i32>,
    pub created_at: Timestamp,
    /// When its request and response were erased.
    pub erased_at: Option<Timestamp>,
}

/// A model call with its request and response. They are null while it runs, for a refusal, and if
/// they were not recorded, have been deleted, or your role may not read prompts.
#[derive(Debug, Serialize, FromRow, ToSchema)]
pub struct ModelCallDetail {
    #[serde(flatten)]
    #[sqlx(flatten)]
    pub call: ModelCall,
    /// As the client sent it.
    #[schema(value_type = Option<Value>)]
    pub request: Option<Json<Box<RawValue>>>,
    /// In the route's non-streamed format, also for a stream.
    #[schema(value_type = Option<Value>)]
    pub response: Option<Json<Box<RawValue>>>,
    /// The number of leading messages in the request that were already part of an earlier call.
    pub known_messages: i32,
    /// The charge of a lost call, for `POST /api/charges/{charge_id}/correct`. Otherwise null.
    pub charge_id: Option<Uuid>,
}

/// Which model calls to list, newest first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ModelCallFilter {
    /// A word or phrase in the error, or in a request or response that you may read. The search
    /// can stop early: see `search` in the response.
    pub text: Option<String>,
    /// The email address or id of the user whose personal key made the call.
    pub owner: Option<String>,
    /// A tag, as `NAME=VALUE`.
    pub tag: Option<String>,
    pub task_id: Option<Uuid>,
    pub agent_id: Option<Uuid>,
    pub customer: Option<String>,
    /// The id of a gateway key.
    pub key_id: Option<Uuid>,
    /// The id or name of the model that was used.
    #[serde(rename = "service_id")]
    #[param(value_type = Option<String>)]
    pub service: Option<ServiceRef>,
    /// The id of `service`, once it is looked up.
    #[serde(skip)]
    pub service_id: Option<Uuid>,
    #[param(inline)]
    pub outcome: Option<ModelCallOutcome>,
    /// Begun at this time or later.
    pub since: Option<Timestamp>,
    /// Begun before this time.
    pub until: Option<Timestamp>,
    #[param(minimum = 1, maximum = 200, default = 50)]
    pub limit: Option<u32>,
    /// `next_cursor` of the previous page.
    pub cursor: Option<Uuid>,
}
