//! The functions of `sql/idempotent/gateway`, one round trip each.

mod batched;
mod parts;
mod prepared;

use std::sync::Arc;
use std::time::Duration;

use devart_kit::db::{OneTrip, Pool};
use rust_decimal::Decimal;
use serde::Deserialize;
use serde_json::{Value, json};
use sqlx::types::Json;
use time::OffsetDateTime;
use tokio::sync::Semaphore;
use uuid::Uuid;

use self::batched::{Begin, Ended, Finish};
pub use self::prepared::Prepared;
use crate::batches::{Batches, LONGEST_PAUSE, SharedError};
use crate::conversation::Conversation;
use crate::credential::Credential;
use crate::ending::Ending;
use crate::endpoint::Endpoint;
use crate::error::GatewayError;
use crate::incoming::Call;
use crate::providers::Providers;
use crate::refusal::Refusal;
use crate::request::{Identity, ModelRequest};

const BEGIN: &str = "select devart_private.begin_model_call(
    $1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16, $17)";
const RENEW: &str = "select devart_private.renew_model_calls($1, $2)";
const RELEASE_UNSENT: &str = "select devart_private.release_unsent_calls($1, $2)";
const MODELS: &str = "select devart_private.gateway_models($1, $2, $3, $4)";
const USE_OBJECTS: &str = "select devart_private.use_provider_objects($1, $2, $3, $4, $5)";
const REFUSED: &str = "select devart_private.record_refused_call($1, $2, $3, $4, $5, $6, $7, $8)";
const CLIENT_LEFT: &str = "select devart_private.note_client_left($1)";
const WITHHOLD: &str = "select devart_private.withhold_cut_reply($1)";
const IS_FOR_CUSTOMER: &str = "select devart_private.is_customers_task($1)";
const REPORT: &str = "select devart_private.report_gateway($1, $2, $3)";
const FINISH_TEST: &str = "select devart_private.finish_model_test($1, $2, $3)";

/// The largest call that is batched, in bytes. Storing a larger one would delay its batch.
const LARGEST_BATCHED_CALL: usize = 1 << 20;

/// How many connections may look up tasks at once. The batches need the others.
const MOST_LOOKUPS: usize = 2;

/// The SQLSTATE when parts that were left out have been deleted since.
const PARTS_DELETED: &str = "DV412";

/// The decision of `begin_model_call`.
#[derive(Debug)]
pub enum Verdict {
    Admitted(Admission),
    Replay(Replay),
    WaitForHolds,
    WaitForResponse,
    CountInput(Counter),
    Refused(Refusal),
}

impl Verdict {
    fn read(answer: &Value) -> sqlx::Result<Self> {
        let verdict = match answer["verdict"].as_str() {
            Some("admitted") => Admission::deserialize(answer).map(Verdict::Admitted),
            Some("replay") => Replay::deserialize(answer).map(Verdict::Replay),
            Some("wait_for_holds") => Ok(Verdict::WaitForHolds),
            Some("wait_for_response") => Ok(Verdict::WaitForResponse),
            Some("count_input") => Counter::deserialize(answer).map(Verdict::CountInput),
            _ => Refusal::deserialize(answer).map(Verdict::Refused),
        };
        verdict.map_err(|error| sqlx::Error::Decode(error.into()))
    }
}

/// Money is held for a call of this model.
#[derive(Debug, Clone, Deserialize)]
pub struct Admission {
    pub call_id: Uuid,
    pub deployment_id: Uuid,
    /// Another deployment of the model could take the call.
    pub has_alternative: bool,
    /// The conversation that stays on this deployment if the call succeeds.
    pub pin: Option<Uuid>,
    pub model: String,
    pub provider: String,
    pub upstream: String,
    pub output_cap: Option<u32>,
    /// The task or the turn before it needed the option to drop thinking blocks.
    #[serde(default)]
    pub drops_thinking: bool,
    /// The call is a task's, and a budget has set its cap.
    #[serde(default)]
    pub has_budget_cap: bool,
}

/// The deployment that must count a call's input before it is admitted.
#[derive(Debug, Deserialize)]
pub struct Counter {
    pub provider: String,
    pub upstream: String,
}

/// The stored response of an earlier call.
#[derive(Debug, Deserialize)]
pub struct Replay {
    pub call_id: Uuid,
    pub model: String,
    pub response: String,
    /// The provider's events, if both calls are streamed.
    pub stream: Option<String>,
}

/// A model that an admin wants tested.
#[derive(Debug, Deserialize)]
pub struct ModelTest {
    pub id: Uuid,
    pub name: String,
    pub provider: String,
    pub upstream: String,
}

/// A model that clients can ask for.
#[derive(Debug, Deserialize)]
pub struct Model {
    pub name: String,
    pub provider: String,
    pub upstream: String,
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
}

/// The database.
#[derive(Clone)]
pub struct Store {
    pool: Pool,
    kinds: Arc<Value>,
    admissions: Arc<Batches<Begin>>,
    settlements: Arc<Batches<Finish>>,
    lookups: Arc<Semaphore>,
    pub hold_seconds: f64,
}

impl Store {
    pub fn new(
        pool: Pool,
        providers: &Providers,
        hold_seconds: u32,
        in_flight: impl Fn() -> usize + Clone + Send + 'static,
    ) -> Self {
        let (kinds, hold_seconds) = (Arc::new(providers.kinds()), hold_seconds.into());
        let begin = Begin {
            pool: pool.clone(),
            kinds: Arc::clone(&kinds),
            hold_seconds,
        };
        Self {
            admissions: Arc::new(Batches::start(begin, in_flight.clone())),
            settlements: Arc::new(Batches::start(Finish(pool.clone()), in_flight)),
            lookups: Arc::new(Semaphore::new(MOST_LOOKUPS)),
            pool,
            kinds,
            hold_seconds,
        }
    }

    /// Whether a task has a customer or a conversation. False if the database fails or is slower
    /// than the pause that the answer could save.
    pub async fn is_customers_task(&self, task_id: Uuid) -> bool {
        let found = async {
            let permit = Arc::clone(&self.lookups).acquire_owned().await.ok()?;
            let pool = self.pool.clone();
            // Run in a separate task, so that a timeout does not close the connection.
            let found = tokio::spawn(async move {
                let query = sqlx::query_scalar(IS_FOR_CUSTOMER).bind(task_id);
                let _permit = permit;
                query.fetch_one(OneTrip::Alone(&pool)).await.ok()
            });
            found.await.ok()?
        };
        tokio::time::timeout(LONGEST_PAUSE, found).await == Ok(Some(true))
    }

    /// Asks for admission together with other calls. `None`: [`Store::begin`] must decide.
    pub async fn begin_in_batch(
        &self,
        call: &Call,
        ticket: Uuid,
        identity: Option<&Identity>,
        conversation: &Conversation,
        is_urgent: bool,
    ) -> Result<Option<Verdict>, SharedError> {
        let request = Begin::request(call, ticket, identity, conversation);
        let answer = self.admissions.together(request, is_urgent).await?;
        Ok(answer.as_ref().map(Verdict::read).transpose()?)
    }

    /// Asks for admission. `failed` lists the deployments that have been tried for this request.
    pub async fn begin(
        &self,
        call: &Call,
        ticket: Uuid,
        identity: Option<&Identity>,
        conversation: &Conversation,
        failed: &[Uuid],
        may_wait: bool,
    ) -> sqlx::Result<Verdict> {
        let request = &call.request;
        let mut options = json!({
            "request": null, "named_input": call.named_input, "withholds_cut_replies": true,
            "media": crate::media::expected(request),
            "tiers": request.tiers(), "is_retry": call.is_retry, "test_of": call.test_of,
            "tags": call.tags, "conversation": conversation, "ticket": ticket,
            "objects": call.objects, "other_models": call.other_models,
            "billed_tools": call.billed_tools,
            "named_customer": crate::tags::named_customer(request, &call.tags),
            "turn": identity.map(|it| &it.turn), "offered": identity.map(|it| &it.turn.offered),
        });
        loop {
            let answer = self.ask(call, identity, failed, may_wait, &options).await?;
            if answer["verdict"] != "send_request" || options["request"].is_string() {
                return Verdict::read(&answer);
            }
            options["request"] = request.text().into();
        }
    }

    async fn ask(
        &self,
        call: &Call,
        identity: Option<&Identity>,
        failed: &[Uuid],
        may_wait: bool,
        options: &Value,
    ) -> sqlx::Result<Value> {
        let (caller, request) = (&call.caller, &call.request);
        sqlx::query_scalar(BEGIN)
            .bind(caller.task_id)
            .bind(&caller.key_id)
            .bind(&caller.secret[..])
            .bind(&request.model)
            .bind(request.route.name())
            .bind(request.streamed)
            .bind(identity.map(|it| it.digest))
            .bind(request.input_unit)
            .bind(request.held_input_tokens().cast_signed())
            .bind(request.least_output.cast_signed())
            .bind(request.cap.map(u32::cast_signed))
            .bind(request.choices.cast_signed())
            .bind(&*self.kinds)
            .bind(failed)
            .bind(may_wait)
            .bind(self.hold_seconds)
            .bind(options)
            .fetch_one(OneTrip::Alone(&self.pool))
            .await
    }

    /// Begins to prepare the settlement of an admitted call.
    pub fn prepare(&self, call_id: Uuid, request: &Arc<ModelRequest>) -> Arc<Prepared> {
        Prepared::start(&self.pool, call_id, request)
    }

    /// Settles and records a call. Returns its cost. Safe to repeat. A repetition runs alone, since
    /// it could fail each batch again.
    pub async fn finish(
        &self,
        prepared: &Prepared,
        ending: &Arc<Ending>,
        is_repeated: bool,
        is_urgent: bool,
    ) -> Result<Option<Decimal>, SharedError> {
        let mut missing = match is_repeated {
            true => None,
            false => prepared.missing(&self.pool).await?,
        };
        loop {
            let ended = Ended {
                call_id: prepared.call_id,
                lists: prepared.parts().to_send(missing),
                ending: Arc::clone(ending),
            };
            let cost = match is_repeated || ended.size() > LARGEST_BATCHED_CALL {
                true => self.settlements.alone(ended).await,
                false => self.settlements.together(ended, is_urgent).await,
            };
            let error = cost.as_ref().err().and_then(|it| it.as_database_error());
            let is_deleted = error.is_some_and(|it| it.code().as_deref() == Some(PARTS_DELETED));
            if !is_deleted || missing.take().is_none() {
                return cost;
            }
        }
    }

    /// Suspends the task of a call that its budget's cap has cut. `None`: the client gets the reply.
    pub async fn withhold(&self, call_id: Uuid) -> sqlx::Result<Option<Refusal>> {
        let refusal: Option<Json<Refusal>> = sqlx::query_scalar(WITHHOLD)
            .bind(call_id)
            .fetch_one(OneTrip::Alone(&self.pool))
            .await?;
        Ok(refusal.map(|Json(refusal)| refusal))
    }

    /// Extends the holds of running calls. Returns those whose response is no longer needed.
    pub async fn renew(&self, call_ids: &[Uuid]) -> sqlx::Result<Vec<Uuid>> {
        sqlx::query_scalar(RENEW)
            .bind(call_ids)
            .bind(self.hold_seconds)
            .fetch_one(OneTrip::Alone(&self.pool))
            .await
    }

    /// Releases the calls that were admitted with these tickets, at most `age` ago.
    pub async fn release_unsent(&self, tickets: &[Uuid], age: Duration) -> sqlx::Result<()> {
        let query = sqlx::query(RELEASE_UNSENT)
            .bind(tickets)
            .bind(age.as_secs_f64());
        query.execute(OneTrip::Alone(&self.pool)).await.map(drop)
    }

    /// Records a refusal, if the key is valid. `request` is `None` if it could not be read.
    pub async fn record_refusal(
        &self,
        caller: &Credential,
        route: Endpoint,
        request: Option<&ModelRequest>,
        error: &GatewayError,
    ) {
        let recorded = sqlx::query(REFUSED)
            .bind(caller.task_id)
            .bind(&caller.key_id)
            .bind(&caller.secret[..])
            .bind(request.map_or("", |it| &it.model))
            .bind(route.name())
            .bind(request.is_some_and(|it| it.streamed))
            .bind(i32::from(error.status.as_u16()))
            .bind(&error.message)
            .execute(OneTrip::Alone(&self.pool));
        if let Err(error) = recorded.await {
            tracing::warn!(%error, "could not record a refused call: {error}");
        }
    }

    /// Records that a task's client has disconnected from a call that continues.
    pub async fn note_client_left(&self, call_id: Uuid) {
        let noted = sqlx::query(CLIENT_LEFT)
            .bind(call_id)
            .execute(OneTrip::Alone(&self.pool));
        if let Err(error) = noted.await {
            tracing::warn!(%call_id, %error, "could not record a disconnect: {error}");
        }
    }

    /// Reports this gateway's providers, or with `None` that it stops. Returns the tests to run.
    pub async fn report(
        &self,
        id: Uuid,
        providers: Option<&Value>,
        details: &Value,
    ) -> sqlx::Result<Vec<ModelTest>> {
        let Json(tests) = sqlx::query_scalar(REPORT)
            .bind(id)
            .bind(providers)
            .bind(details)
            .fetch_one(OneTrip::Alone(&self.pool))
            .await?;
        Ok(tests)
    }

    pub async fn finish_test(
        &self,
        model_id: Uuid,
        call_id: Option<Uuid>,
        error: Option<String>,
    ) -> sqlx::Result<()> {
        let query = sqlx::query(FINISH_TEST)
            .bind(model_id)
            .bind(call_id)
            .bind(error);
        query.execute(OneTrip::Alone(&self.pool)).await.map(drop)
    }

    /// Whether the caller may use the stored objects that a call names; if so, it owns `created`.
    /// `None` if its key is not valid.
    pub async fn use_objects(
        &self,
        call: &Call,
        created: Option<Uuid>,
    ) -> sqlx::Result<Option<bool>> {
        sqlx::query_scalar(USE_OBJECTS)
            .bind(call.caller.task_id)
            .bind(&call.caller.key_id)
            .bind(&call.caller.secret[..])
            .bind(json!(call.objects))
            .bind(created)
            .fetch_one(OneTrip::Alone(&self.pool))
            .await
    }

    /// All models, or the one that serves `name`. `None` if the caller's key is not valid.
    pub async fn models(
        &self,
        caller: &Credential,
        name: Option<&str>,
    ) -> sqlx::Result<Option<Vec<Model>>> {
        let models: Option<Json<Vec<Model>>> = sqlx::query_scalar(MODELS)
            .bind(caller.task_id)
            .bind(&caller.key_id)
            .bind(&caller.secret[..])
            .bind(name)
            .fetch_one(OneTrip::Alone(&self.pool))
            .await?;
        Ok(models.map(|Json(models)| models))
    }
}
