//! Finishes a call that was sent: computes its billed usage and reports it to the database.

use std::sync::Arc;
use std::time::{Duration, Instant};

use devart_kit::db;
use rust_decimal::Decimal;
use serde_json::Value;
use uuid::Uuid;

use crate::batches::SharedError;
use crate::ending::{Ending, SUCCEEDED};
use crate::endpoint::Endpoint;
use crate::error::GatewayError;
use crate::in_flight::Flight;
use crate::incoming::Call;
use crate::media::{audio, images};
use crate::request::ModelRequest;
use crate::state::Gateway;
use crate::store::{Admission, Prepared};
use crate::turn::Reply;
use crate::usage::{self, INPUT, OUTPUT, Usage};
use crate::{conversation, gemini, observe, provider_objects, vectors, wire};

/// How long a settlement that the database refuses is retried. After that the hold is presumed
/// spent. The time of an outage counts only once the gateway is stopping.
const RETRY_FOR: Duration = Duration::from_secs(300);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The maximum length of an error, in characters.
const LONGEST_ERROR: usize = 10_000;

/// A call for which money is held.
pub struct Held {
    pub gateway: Arc<Gateway>,
    pub request: Arc<ModelRequest>,
    pub admission: Admission,
    pub flight: Flight,
    /// The gateway added the option to drop thinking blocks.
    pub dropped_thinking: bool,
    /// The call was sent without the cap of its admission.
    pub dropped_cap: bool,
    prepared: Arc<Prepared>,
    task_id: Option<Uuid>,
    /// The input tokens, if the provider has counted them in advance.
    counted_input: Option<u32>,
    uploads: Vec<Uuid>,
    /// Whether a customer is waiting for the call.
    is_urgent: bool,
    started: Instant,
    first_byte: Option<Duration>,
}

impl Held {
    pub fn new(gateway: &Arc<Gateway>, call: &Call, admission: Admission, is_urgent: bool) -> Self {
        Self {
            flight: gateway.in_flight.add(admission.call_id),
            gateway: Arc::clone(gateway),
            request: Arc::clone(&call.request),
            prepared: gateway.store.prepare(admission.call_id, &call.request),
            task_id: call.caller.task_id,
            counted_input: call.named_input.as_ref().and_then(|it| it.counted),
            uploads: call.uploads.clone(),
            admission,
            dropped_thinking: false,
            dropped_cap: false,
            is_urgent,
            started: Instant::now(),
            first_byte: None,
        }
    }

    /// Records when the first byte of the provider's response body arrived.
    pub fn note_byte(&mut self) {
        self.first_byte
            .get_or_insert_with(|| self.started.elapsed());
    }

    /// The ending of a call that the provider has worked on. `response` may be partial.
    /// `output_tokens` is an estimate, used if the provider did not report its final usage.
    pub fn billed(&self, outcome: &'static str, response: &Value, output_tokens: u64) -> Ending {
        let (request, cap) = (&self.request, self.admission.output_cap);
        let reported = match request.route.is_gemini() {
            true => gemini::usage::reported(request, response),
            false => Usage::reported(request.route, response),
        };
        let sent_cap = gemini::sent_cap(request, &self.admission.upstream, cap);
        let is_stored = request.route == Endpoint::Responses || request.has_thread();
        let estimated = reported.is_none() || outcome != SUCCEEDED;
        let (prompt_prefix, prefixes) = match reported {
            Some(_) => (self.prepared.prefixes().last().copied(), Vec::new()),
            None if self.counted_input.is_some() => (None, Vec::new()),
            None => (None, self.prepared.prefixes().to_vec()),
        };
        let continues = conversation::digest(&request.previous_response())
            .filter(|_| reported.is_none() && self.counted_input.is_none());
        let cache_unit = Some(request.input_unit).filter(|it| *it != INPUT && reported.is_none());
        let mut output_tokens = output_tokens;
        let mut usage = reported.unwrap_or_else(|| {
            let mut usage = Usage::default();
            usage.add(
                INPUT,
                self.counted_input.map_or(request.input.tokens, u64::from),
            );
            output_tokens = audio::add_estimate(&mut usage, request, response, output_tokens);
            usage
        });
        usage.assume_lifetime(request.input_unit, &response["usage"]);
        if estimated {
            let most = cap.map_or(u64::MAX, |it| u64::from(it) * u64::from(request.choices));
            let so_far = usage.units.get(OUTPUT).copied().unwrap_or_default();
            usage.add(OUTPUT, output_tokens.min(most).saturating_sub(so_far));
        }
        let estimated = images::add_used(&mut usage, request, response) || estimated;
        let names = [
            &*self.admission.upstream,
            response["model"].as_str().unwrap_or_default(),
        ];
        if request.route == Endpoint::Chat && names.into_iter().any(usage::always_searches) {
            usage.add("web_search", 1);
        }
        let reply = Reply::of(request.route, response, is_stored);
        Ending {
            outcome,
            objects: provider_objects::in_response(request, response),
            uploads: self.uploads.clone(),
            cache_unit,
            other_models: std::mem::take(&mut usage.other_models),
            continues,
            prefixes,
            prompt_prefix,
            input_estimate: prompt_prefix.map(|_| request.input.tokens.max(1)),
            reasoning_tokens: usage.reasoning_tokens.and_then(|it| it.try_into().ok()),
            usage: Some(usage),
            estimated,
            pin: self.admission.pin,
            response_digest: conversation::digest(&response["id"]).filter(|_| is_stored),
            finish_reason: wire::cut_off_by(response)
                .or(reply.calls_tools().then_some("tool_calls")),
            reply: Some(reply),
            tiers: usage::tiers(response),
            billed_usd: usage::billed_usd(&response["usage"]),
            cut_by_cap: sent_cap != request.cap && !self.dropped_cap && wire::reached_cap(response),
            ..Ending::default()
        }
    }

    /// A successful response as it is stored. Only a task's keeps its vectors, for replay.
    pub fn stored_response(&self, text: &str, mut parsed: Value) -> String {
        if self.request.route.has_output() || self.task_id.is_some() {
            return text.to_owned();
        }
        vectors::remove(&mut parsed);
        parsed.to_string()
    }

    /// Like [`Held::finish`]. Also returns the error that replaces a reply which a budget has cut.
    pub async fn finish_reply(self, ending: Ending) -> (Option<Decimal>, Option<GatewayError>) {
        let is_cut =
            self.admission.has_budget_cap && ending.cut_by_cap && ending.outcome == SUCCEEDED;
        let cut_task = self.task_id.filter(|_| is_cut);
        let (gateway, call_id) = (Arc::clone(&self.gateway), self.admission.call_id);
        let cost = self.finish(ending).await;
        let Some(task_id) = cut_task else {
            return (cost, None);
        };
        let error = match gateway.store.withhold(call_id).await {
            Ok(refusal) => refusal.map(|it| GatewayError::cut_reply(&it, task_id)),
            Err(cause) => {
                let mut error = GatewayError::database(&cause);
                error.message =
                    "The budget cut the reply, and devart's database is unavailable.".into();
                Some(error)
            }
        };
        (cost, error)
    }

    /// Settles and records the call, and returns its cost. If the database is unavailable, returns
    /// `None` and retries in the background, so that the client does not wait.
    pub async fn finish(self, mut ending: Ending) -> Option<Decimal> {
        let milliseconds = |time: Duration| time.as_millis().min(i32::MAX as u128) as u32;
        ending.dropped_thinking = self.dropped_thinking;
        ending.first_byte_ms = self.first_byte.map(milliseconds);
        ending.duration_ms = milliseconds(self.started.elapsed());
        if let Some(error) = &mut ending.error {
            let printable = error.chars().filter(|it| *it != '\0');
            *error = printable.take(LONGEST_ERROR).collect();
            let (call_id, model) = (self.admission.call_id, &self.admission.model);
            tracing::warn!(%call_id, model, outcome = ending.outcome, "a call failed: {error}");
        }
        let ending = Arc::new(ending);
        match self.store(&ending, false).await {
            Ok(cost) => cost,
            Err(error) => {
                let call_id = self.admission.call_id;
                tracing::warn!(%call_id, %error, "cannot settle a call, retrying: {error}");
                self.gateway.tasks.clone().spawn(self.retry(ending));
                None
            }
        }
    }

    async fn store(
        &self,
        ending: &Arc<Ending>,
        is_repeated: bool,
    ) -> Result<Option<Decimal>, SharedError> {
        let store = &self.gateway.store;
        let finished = store.finish(&self.prepared, ending, is_repeated, self.is_urgent);
        let cost = finished.await?;
        observe::sent(&self.admission.model, self.request.route, ending, cost);
        Ok(cost)
    }

    async fn retry(self, ending: Arc<Ending>) {
        let mut until = Instant::now() + RETRY_FOR;
        loop {
            tokio::time::sleep(RETRY_INTERVAL).await;
            let Err(error) = self.store(&ending, true).await else {
                return;
            };
            let code = error.as_database_error().and_then(|it| it.code());
            let is_bad_data = code.is_some_and(|code| code.starts_with("22"));
            if is_outage(&error) && !self.gateway.tasks.is_closed() {
                until = Instant::now() + RETRY_FOR;
            }
            if is_bad_data || Instant::now() > until {
                let call_id = self.admission.call_id;
                tracing::error!(%call_id, %error, "a call will be presumed spent: {error}");
                return;
            }
        }
    }
}

/// Whether the database is unavailable or read-only, as opposed to refusing this call.
fn is_outage(error: &sqlx::Error) -> bool {
    let code = error.as_database_error().and_then(|it| it.code());
    matches!(error, sqlx::Error::PoolTimedOut)
        || db::is_connection_error(error)
        || code.is_some_and(|it| it == "25006" || it.starts_with("53"))
}
