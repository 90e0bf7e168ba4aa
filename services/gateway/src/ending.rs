//! The outcome of a call, as reported to the database and the metrics.

use devart_core::status::ModelCallOutcome;
use rust_decimal::Decimal;
use serde::Serialize;
use uuid::Uuid;

use crate::deflated::Deflated;
use crate::turn::Reply;
use crate::usage::{OtherModel, Usage};

pub const SUCCEEDED: &str = ModelCallOutcome::Succeeded.as_str();
pub const PROVIDER_ERROR: &str = ModelCallOutcome::ProviderError.as_str();
pub const INTERRUPTED: &str = ModelCallOutcome::Interrupted.as_str();
pub const DISCONNECTED: &str = ModelCallOutcome::Disconnected.as_str();

/// How a call ended; serialized, one of `p_results` of `finish_model_calls`.
#[derive(Debug, Default, Serialize)]
pub struct Ending {
    pub outcome: &'static str,
    /// `None` releases the hold.
    #[serde(skip)]
    pub usage: Option<Usage>,
    /// JSON, in the route's non-streamed format.
    #[serde(skip)]
    pub response: Option<String>,
    /// For a stream that can be replayed, in place of `response`.
    #[serde(skip)]
    pub deflated: Option<Deflated>,
    /// The service tiers that the provider has applied.
    pub tiers: Vec<&'static str>,
    /// The cost, if the provider states it.
    pub billed_usd: Option<Decimal>,
    pub reasoning_tokens: Option<u32>,
    pub estimated: bool,
    pub cut_by_cap: bool,
    pub finish_reason: Option<&'static str>,
    /// The gateway added the option to drop thinking blocks.
    pub dropped_thinking: bool,
    pub status_code: Option<u16>,
    pub error: Option<String>,
    pub defer_seconds: Option<f64>,
    /// The seconds that the provider asked to wait, whatever the status.
    pub retry_after: Option<f64>,
    pub pin: Option<Uuid>,
    /// The digest of the id that a later request can give as `previous_response_id`.
    pub response_digest: Option<Uuid>,
    /// The objects that the provider has stored.
    pub objects: Vec<Uuid>,
    /// The files and stores that the call has used.
    pub uploads: Vec<Uuid>,
    pub other_models: Vec<OtherModel>,
    /// If the input is estimated: the unit in which it was held, if that is a cache write.
    pub cache_unit: Option<&'static str>,
    /// If the input is estimated: the digest of `previous_response_id`.
    pub continues: Option<Uuid>,
    /// If the input is estimated: the digests of the prompt's prefixes, with which the database
    /// finds an earlier turn to correct the estimate.
    pub prefixes: Vec<Uuid>,
    /// If the input is reported: the digest of the longest prefix. It is stored with
    /// `input_estimate`, to correct the estimates of later turns.
    pub prompt_prefix: Option<Uuid>,
    pub input_estimate: Option<u64>,
    pub reply: Option<Reply>,
    pub first_byte_ms: Option<u32>,
    pub duration_ms: u32,
}
