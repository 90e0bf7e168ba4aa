//! One request from start to end: admission, replay or refusal, and fallbacks.

use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use rust_decimal::Decimal;
use uuid::Uuid;

use crate::batches::{self, SharedError};
use crate::conversation::Conversation;
use crate::error::GatewayError;
use crate::incoming::{Call, Client};
use crate::refusal::Refusal;
use crate::relay::{self, Relayed};
use crate::request::Identity;
use crate::settlement::Held;
use crate::state::Gateway;
use crate::store::{Replay, Verdict};
use crate::unsent::Ticket;
use crate::{input_count, observe, tags, wire};

/// The pause between two requests for admission. It doubles from the first value to the longest.
const FIRST_PAUSE: Duration = Duration::from_millis(20);
const LONGEST_PAUSE: Duration = Duration::from_millis(500);

impl Call {
    /// Responds to the client, and returns when the call is settled.
    pub async fn run(mut self, gateway: Arc<Gateway>, mut client: Client) {
        let identity = self.caller.task_id.map(|_| self.request.identity());
        let identity = identity.as_ref();
        let is_urgent = self.is_urgent(&gateway).await;
        let (mut failed, mut failure) = (Vec::new(), None);
        let response = loop {
            let ticket = Ticket::issue();
            let admission = match self
                .admit(&gateway, ticket.id, identity, &failed, &client, is_urgent)
                .await
            {
                Ok(Verdict::Admitted(admission)) => admission,
                Ok(Verdict::Replay(replay)) => break self.replay(replay),
                Ok(Verdict::WaitForHolds | Verdict::WaitForResponse) => return,
                Ok(Verdict::CountInput(counter)) => {
                    let counted = input_count::of(&gateway, &self, &counter).await;
                    if client.is_closed() {
                        return;
                    }
                    if let Some(named) = &mut self.named_input {
                        (named.counted, named.can_count) = (counted, false);
                    }
                    continue;
                }
                Ok(Verdict::Refused(refusal)) => {
                    break match failure {
                        Some(failure) => failure,
                        None => self
                            .refuse(&gateway, &refusal)
                            .await
                            .respond(self.request.route),
                    };
                }
                Err(error) => {
                    if !matches!(*error, sqlx::Error::PoolTimedOut) {
                        let _ = gateway.lost_tickets.try_send(ticket);
                    }
                    let error = GatewayError::database(&error);
                    break failure.unwrap_or_else(|| error.respond(self.request.route));
                }
            };
            failed.push(admission.deployment_id);
            // A test calls each deployment, and ends at the first that fails.
            let is_test = self.test_of.is_some();
            let tests_another = is_test && admission.has_alternative;
            let held = Held::new(&gateway, &self, admission, is_urgent);
            match relay::relay(&self, held, &mut client).await {
                Relayed::Whole(response) if tests_another && response.status().is_success() => (),
                Relayed::Whole(response) => break response,
                Relayed::TryFallback(response) if is_test => break response,
                Relayed::Stream(response, stream) => {
                    // If the client is gone, the stream finds its channel closed.
                    let _ = client.send(response);
                    return stream.pump().await;
                }
                // The client has disconnected, so skip the fallback. A retry arrives as a new
                // request.
                Relayed::TryFallback(_) if client.is_closed() => return,
                Relayed::TryFallback(response) => failure = Some(response),
                Relayed::Abandoned => return,
            }
        };
        let _ = client.send(response);
    }

    /// Whether the call is for a customer, and so must not wait for the pause between batches.
    async fn is_urgent(&self, gateway: &Gateway) -> bool {
        let Some(task_id) = self.caller.task_id else {
            return tags::names_customer(&self.request, &self.tags);
        };
        batches::is_crowded(gateway.in_flight.count())
            && gateway.store.is_customers_task(task_id).await
    }

    /// Asks the database until it decides. A verdict to wait is returned only if the client has
    /// left.
    async fn admit(
        &self,
        gateway: &Gateway,
        ticket: Uuid,
        identity: Option<&Identity>,
        failed: &[Uuid],
        client: &Client,
        is_urgent: bool,
    ) -> Result<Verdict, SharedError> {
        let conversation = Conversation::of(&self.request, self.caller.task_id.is_some());
        let (store, mut pause) = (&gateway.store, FIRST_PAUSE);
        let mut until = Instant::now() + gateway.hold_wait;
        // A task's retry must see its original, and a batch does not see its own calls.
        let may_repeat = self.is_retry && identity.is_some();
        if failed.is_empty()
            && self.test_of.is_none()
            && !may_repeat
            && self.other_models.is_empty()
            && crate::media::expected(&self.request).is_none()
            && let Some(verdict) = store
                .begin_in_batch(self, ticket, identity, &conversation, is_urgent)
                .await?
        {
            return Ok(verdict);
        }
        loop {
            let may_wait = Instant::now() < until;
            let begun = store.begin(self, ticket, identity, &conversation, failed, may_wait);
            let verdict = begun.await?;
            match verdict {
                Verdict::WaitForHolds => (),
                Verdict::WaitForResponse => until = Instant::now() + gateway.hold_wait,
                _ => return Ok(verdict),
            }
            tokio::time::sleep(pause.mul_f64(rand::random_range(0.5..1.0))).await;
            pause = LONGEST_PAUSE.min(pause * 2);
            if client.is_closed() {
                return Ok(verdict);
            }
        }
    }

    /// The error for a refusal, which is recorded unless the database has done so.
    async fn refuse(&self, gateway: &Gateway, refusal: &Refusal) -> GatewayError {
        let (caller, request, store) = (&self.caller, &*self.request, &gateway.store);
        let error = match refusal.code.as_str() {
            "unauthenticated" => return caller.rejected(),
            "model_not_found" => {
                let models = store.models(caller, None).await.ok().flatten();
                let names: Vec<&str> = models.iter().flatten().map(|it| &*it.name).collect();
                GatewayError::unknown_model(&request.model, &names)
            }
            _ if self.is_codex => GatewayError::refused(refusal, &request.model).for_codex(),
            _ => GatewayError::refused(refusal, &request.model),
        };
        if !refusal.is_recorded(caller.task_id.is_some()) {
            store
                .record_refusal(caller, request.route, Some(request), &error)
                .await;
        }
        error
    }

    fn replay(&self, replay: Replay) -> Response {
        let request = &self.request;
        observe::count(&replay.model, request.route, "replayed");
        let (content_type, body) = match request.streamed {
            true => (
                "text/event-stream",
                match replay.stream {
                    Some(stream) => wire::for_client(request.route, stream, request.wants_usage),
                    None => wire::as_stream(request.route, &replay.response, request.wants_usage),
                },
            ),
            false => ("application/json", replay.response),
        };
        let mut response = ([(header::CONTENT_TYPE, content_type)], body).into_response();
        let headers = response.headers_mut();
        headers.insert("x-devart-replayed", HeaderValue::from_static("true"));
        relay::label(headers, replay.call_id, &replay.model, Some(Decimal::ZERO));
        response
    }
}
