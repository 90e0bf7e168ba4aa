//! The two statements that take many calls: admission and settlement.

use std::sync::Arc;

use devart_kit::db::{OneTrip, Pool};
use rust_decimal::Decimal;
use serde_json::{Value, json};
use sqlx::types::Json;
use uuid::Uuid;

use super::parts::Sent;
use crate::batches::Statement;
use crate::conversation::Conversation;
use crate::ending::Ending;
use crate::incoming::Call;
use crate::request::Identity;

const BEGIN: &str = "select devart_private.begin_model_calls($1, $2, $3)";
const FINISH: &str = "select devart_private.finish_model_calls(
    $1, $2, $3, $4, $5, $6, $7, null, $8, $9, $10, $11, $12)";

/// The SQLSTATE raised when concurrent calls used up a rate limit first.
const LOST_RACE: &str = "DV429";

/// `begin_model_calls`.
pub struct Begin {
    pub pool: Pool,
    pub kinds: Arc<Value>,
    pub hold_seconds: f64,
}

impl Begin {
    /// An element of `p_requests`.
    pub fn request(
        call: &Call,
        ticket: Uuid,
        identity: Option<&Identity>,
        conversation: &Conversation,
    ) -> Value {
        let (caller, request) = (&call.caller, &call.request);
        json!({
            "task_id": caller.task_id, "key_id": caller.key_id,
            "secret": format!("\\x{}", hex::encode(&caller.secret[..])),
            "model": request.model, "route": request.route.name(), "streamed": request.streamed,
            "digest": identity.map(|it| it.digest), "input_unit": request.input_unit,
            "input_tokens": request.held_input_tokens(), "least_output": request.least_output,
            "most_output": request.cap, "choices": request.choices, "tiers": request.tiers(),
            "tags": call.tags, "conversation": conversation, "ticket": ticket,
            "objects": call.objects, "named_input": call.named_input,
            "billed_tools": call.billed_tools,
            "named_customer": crate::tags::named_customer(request, &call.tags),
            "turn": identity.map(|it| &it.turn), "offered": identity.map(|it| &it.turn.offered),
        })
    }
}

impl Statement for Begin {
    const STAGE: &'static str = "admission";
    type Call = Value;
    /// `None`: `begin_model_call` must decide.
    type Answer = Option<Value>;

    async fn run(&self, calls: &[Value]) -> sqlx::Result<Vec<Self::Answer>> {
        let verdicts = sqlx::query_scalar(BEGIN)
            .bind(Json(calls))
            .bind(&*self.kinds)
            .bind(self.hold_seconds)
            .fetch_one(OneTrip::Alone(&self.pool));
        match verdicts.await {
            Err(sqlx::Error::Database(error)) if error.code().as_deref() == Some(LOST_RACE) => {
                Ok(vec![None; calls.len()])
            }
            verdicts => verdicts,
        }
    }
}

/// `finish_model_calls`.
pub struct Finish(pub Pool);

/// A call to settle and record.
pub struct Ended {
    pub call_id: Uuid,
    /// The members of its request, and the messages.
    pub lists: [Vec<Sent>; 2],
    pub ending: Arc<Ending>,
}

impl Ended {
    /// The bytes that are stored.
    pub fn size(&self) -> usize {
        let texts = self.lists.iter().flatten().flat_map(|it| &it.text);
        let bytes: usize = texts.chain(&self.ending.response).map(String::len).sum();
        bytes
            + self
                .ending
                .deflated
                .as_ref()
                .map_or(0, |it| it.response.len() + it.events.len())
    }
}

impl Statement for Finish {
    const STAGE: &'static str = "settlement";
    type Call = Ended;
    /// The cost.
    type Answer = Option<Decimal>;

    async fn run(&self, calls: &[Ended]) -> sqlx::Result<Vec<Self::Answer>> {
        let (mut ends, mut parts) = (Vec::new(), Vec::<&Sent>::new());
        for list in calls.iter().flat_map(|call| &call.lists) {
            parts.extend(list);
            ends.push(parts.len() as i32);
        }
        sqlx::query_scalar(FINISH)
            .bind(column(calls, |it| it.call_id))
            .bind(column(calls, |it| {
                it.ending.usage.as_ref().map(|usage| Json(&usage.units))
            }))
            .bind(column(calls, |it| Json(&*it.ending)))
            .bind(ends)
            .bind(column(&parts, |it| it.digest))
            .bind(column(&parts, |it| it.text.as_deref()))
            .bind(column(calls, |it| it.ending.response.as_deref()))
            .bind(column(&parts, |it| it.group.as_deref()))
            .bind(column(&parts, |it| it.is_nested))
            .bind(column(&parts, |it| it.count))
            .bind(column(calls, |it| {
                Some(&it.ending.deflated.as_ref()?.response[..])
            }))
            .bind(column(calls, |it| {
                Some(&it.ending.deflated.as_ref()?.events[..])
            }))
            .fetch_one(OneTrip::Alone(&self.0))
            .await
    }
}

fn column<'a, R, T>(rows: &'a [R], of: impl Fn(&'a R) -> T) -> Vec<T> {
    rows.iter().map(of).collect()
}
