//! Exports finished tasks and calls as OpenTelemetry traces. The database builds the spans
//! (sql/idempotent/traces), and this module encodes and sends them.

mod backend;
mod binary;
mod content;
mod otlp;
mod settings;
mod span;

use std::collections::BTreeMap;

use devart_kit::db::{OneTrip, Pool};
use devart_kit::outbox::{Delivery, HandlerError, OutboxHandler};
use devart_kit::sidecar::Sidecar;
use serde::Deserialize;
use tokio::sync::Semaphore;
use uuid::Uuid;

use crate::config::Config;
use crate::topics;
use backend::Backend;
pub use settings::TraceArgs;
use span::StoredSpan;

/// How many connections traces may use. The rest of the pool stays free for webhooks and Slack.
const CONNECTIONS: usize = 2;

/// Exports traces until the process is asked to stop, if a backend is configured.
///
/// # Errors
/// When a setting is invalid.
pub async fn run(config: &Config, sidecar: &Sidecar) -> anyhow::Result<()> {
    let settings = &config.traces;
    let Some(url) = settings.url()? else {
        topics::unregister(sidecar, Exporter::TOPIC).await;
        return Ok(());
    };
    let exporter = Exporter {
        backend: Backend::start(url, settings.headers()?, sidecar.shutdown.clone())?,
        pool: sidecar.database.pool.clone(),
        connections: Semaphore::new(CONNECTIONS),
        resource: settings.resource(),
        captures_content: settings.captures_content()?,
    };
    sidecar.deliver(exporter).await
}

struct Exporter {
    backend: Backend,
    pool: Pool,
    connections: Semaphore,
    resource: BTreeMap<String, String>,
    captures_content: bool,
}

/// A task, model call or tool call that has ended.
#[derive(Deserialize)]
struct Record {
    kind: String,
    id: Uuid,
    event: Option<i64>,
}

impl OutboxHandler for Exporter {
    const TOPIC: &'static str = "notify.trace";
    type Message = Record;

    async fn handle(&self, delivery: Delivery<Record>) -> Result<(), HandlerError> {
        let spans = self
            .spans(delivery.message)
            .await
            .map_err(HandlerError::retry)?;
        if spans.is_empty() {
            return Ok(());
        }
        self.backend
            .export(otlp::encode(&self.resource, spans))
            .await
    }
}

impl Exporter {
    async fn spans(&self, record: Record) -> anyhow::Result<Vec<otlp::Span>> {
        let _permit = self.connections.acquire().await?;
        let stored: Vec<StoredSpan> =
            sqlx::query_as("select * from devart_private.trace_spans($1, $2, $3, $4)")
                .bind(&record.kind)
                .bind(record.id)
                .bind(record.event)
                .bind(self.captures_content)
                .fetch_all(OneTrip::Alone(&self.pool))
                .await?;
        let kind = if record.kind == "model_call" {
            otlp::KIND_CLIENT
        } else {
            otlp::KIND_INTERNAL
        };
        Ok(stored.into_iter().map(|it| it.into_otlp(kind)).collect())
    }
}
