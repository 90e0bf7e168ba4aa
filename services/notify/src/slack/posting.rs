//! Posts messages from the outbox to a Slack channel (sql/idempotent/slack/slack_messages.sql).

use std::sync::Arc;

use devart_kit::db::{OneTrip, Pool};
use devart_kit::outbox::{Delivery, HandlerError, OutboxHandler};
use devart_messages::links::Links;
use devart_messages::question::Question;
use serde::Deserialize;
use serde_json::{Value, json};
use sqlx::types::Json;
use uuid::Uuid;

use super::api::Api;
use super::blocks::{self, Target};

pub struct Posting {
    pub api: Arc<Api>,
    pub pool: Pool,
    pub links: Links,
}

/// An alert or an approval request. It is not a tagged enum, in which serde would alter amounts.
#[derive(Deserialize)]
pub struct Post {
    channel: String,
    alert: Option<Alert>,
    approval: Option<Uuid>,
}

#[derive(Deserialize)]
struct Alert {
    project: String,
    payload: Value,
}

#[derive(sqlx::FromRow)]
struct Request {
    question: Json<Question>,
    digest: String,
    state: String,
    ts: Option<String>,
}

impl OutboxHandler for Posting {
    const TOPIC: &'static str = "notify.slack";
    type Message = Post;

    async fn handle(&self, delivery: Delivery<Post>) -> Result<(), HandlerError> {
        let post = delivery.message;
        match (post.approval, post.alert) {
            (Some(approval), _) => self.show_request(approval, post.channel).await,
            (None, Some(alert)) => {
                let message = blocks::alert(&alert.payload, &alert.project, &self.links);
                self.post(&post.channel, message).await.map(drop)
            }
            (None, None) => Err(HandlerError::Permanent(
                "the message has neither an alert nor an approval".to_owned(),
            )),
        }
    }
}

impl Posting {
    /// Posts the request, or brings its message up to date.
    async fn show_request(&self, approval: Uuid, channel: String) -> Result<(), HandlerError> {
        let request: Option<Request> =
            sqlx::query_as("select * from devart_private.slack_request($1, $2)")
                .bind(approval)
                .bind(&channel)
                .fetch_optional(OneTrip::Alone(&self.pool))
                .await
                .map_err(HandlerError::retry)?;
        let Some(request) = request else {
            return Ok(());
        };
        let target = Target {
            approval,
            digest: request.digest,
            channel,
        };
        let message = blocks::request(&request.question, &target, &self.links);
        let ts = match request.ts {
            Some(ts) => self.update(&target.channel, ts, message).await?,
            None => self.post(&target.channel, message).await?,
        };
        sqlx::query("select devart_private.slack_request_shown($1, $2, $3, $4)")
            .bind(approval)
            .bind(target.channel)
            .bind(ts)
            .bind(request.state)
            .execute(OneTrip::Alone(&self.pool))
            .await
            .map(drop)
            .map_err(HandlerError::retry)
    }

    /// Returns the message's `ts`.
    async fn post(&self, channel: &str, mut message: Value) -> Result<String, HandlerError> {
        message["channel"] = json!(channel);
        let response = self.api.call("chat.postMessage", &message).await?;
        Ok(response["ts"].as_str().unwrap_or_default().to_owned())
    }

    async fn update(
        &self,
        channel: &str,
        ts: String,
        mut message: Value,
    ) -> Result<String, HandlerError> {
        message["channel"] = json!(channel);
        message["ts"] = json!(ts);
        match self.api.call("chat.update", &message).await {
            // A user has deleted the message, which needs no attention from an operator.
            Err(HandlerError::Permanent(error)) if error.ends_with("message_not_found") => Ok(ts),
            outcome => outcome.map(|_| ts),
        }
    }
}
