//! One HTTP request to an endpoint, and the record of it.

use std::time::{Duration, Instant};

use anyhow::{Result, anyhow};
use devart_kit::http_client::GuardedClients;
use devart_kit::{http_client, retry_after};
use devart_messages::links::Links;
use reqwest::Response;
use reqwest::header::CONTENT_TYPE;
use serde::Serialize;
use time::OffsetDateTime;
use url::Url;
use uuid::Uuid;

use super::message::{Message, signature};
use super::store::Batch;

const TIMEOUT: Duration = Duration::from_secs(15);

/// How much of a response body is recorded.
const RESPONSE_BYTES: usize = 1024;

/// One attempt to send a message. It has a status or an error.
#[derive(Serialize)]
pub struct Delivery {
    id: Uuid,
    #[serde(with = "time::serde::rfc3339")]
    at: OffsetDateTime,
    duration_ms: u64,
    #[serde(flatten)]
    outcome: Outcome,
}

#[derive(Serialize)]
#[serde(untagged)]
enum Outcome {
    Responded {
        status: u16,
        retry_after: Option<u64>,
        response: String,
    },
    Failed {
        error: String,
    },
}

pub struct Sender {
    routes: GuardedClients,
    links: Links,
}

impl Sender {
    pub fn new(routes: GuardedClients, links: Links) -> Self {
        Self { routes, links }
    }

    pub async fn send(&self, batch: &Batch, message: Message) -> Delivery {
        let (id, at, started) = (message.id, OffsetDateTime::now_utc(), Instant::now());
        let outcome = match self.post(batch, message, at.unix_timestamp()).await {
            Ok(response) => Outcome::Responded {
                status: response.status().as_u16(),
                retry_after: retry_after::of(response.headers()).map(|it| it.as_secs()),
                response: beginning_of(response).await,
            },
            Err(error) => Outcome::Failed {
                error: storable(&http_client::root_cause(&*error)),
            },
        };
        let duration_ms = started.elapsed().as_millis() as u64;
        Delivery {
            id,
            at,
            duration_ms,
            outcome,
        }
    }

    async fn post(&self, batch: &Batch, message: Message, timestamp: i64) -> Result<Response> {
        let url = Url::parse(&batch.url)?;
        let started = Instant::now();
        let client = tokio::time::timeout(TIMEOUT, self.routes.client_for(&url)).await;
        let client = client.map_err(|_| anyhow!("No response from DNS within {TIMEOUT:?}"))??;
        let id = message.id;
        let body = message.body(&batch.format, &batch.project, &self.links);
        let request = client
            .post(url)
            .timeout(TIMEOUT.saturating_sub(started.elapsed()))
            .header(CONTENT_TYPE, "application/json")
            .header("webhook-id", id.to_string())
            .header("webhook-timestamp", timestamp)
            .header(
                "webhook-signature",
                signature(&batch.secrets, id, timestamp, &body),
            );
        match request.body(body).send().await {
            Ok(response) => Ok(response),
            Err(error) if error.is_timeout() => Err(anyhow!("No response within {TIMEOUT:?}")),
            Err(error) => Err(error.without_url().into()),
        }
    }
}

/// Reads the start of the body. The status alone decides the outcome, so an interrupted body is not
/// an error.
async fn beginning_of(mut response: Response) -> String {
    let mut body = Vec::new();
    while body.len() < RESPONSE_BYTES
        && let Ok(Some(chunk)) = response.chunk().await
    {
        body.extend_from_slice(&chunk);
    }
    body.truncate(RESPONSE_BYTES);
    storable(&String::from_utf8_lossy(&body))
}

/// Replaces NUL, which Postgres cannot store in text.
fn storable(text: &str) -> String {
    text.replace('\0', "\u{fffd}")
}
