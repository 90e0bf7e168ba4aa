//! Traces, through the real `devart-notify`, decoded with OpenTelemetry's own definitions.

mod backlog;
mod collector;
mod spans;

use anyhow::Result;
use serde_json::{Value, json};

use crate::support::gateway::add_model;
use crate::support::notify::{self, Bridge};
use crate::support::statements::{sql, until};
use crate::support::{Database, queue};
use crate::tools::{World, call};
use collector::Collector;

const TRACE: &str = "0af7651916cd43dd8448eb211c80319c";
const PARENT: &str = "b7ad6b7169203331";
const PROMPT: &str = "a confidential prompt";

pub async fn exporter(db: &Database, url: &str, captures_content: &str) -> Result<Bridge> {
    let variables = [
        ("OTEL_EXPORTER_OTLP_ENDPOINT", url),
        (
            "OTEL_EXPORTER_OTLP_HEADERS",
            "x-team=a, Authorization=Basic%20dGVzdA==",
        ),
        (
            "OTEL_INSTRUMENTATION_GENAI_CAPTURE_MESSAGE_CONTENT",
            captures_content,
        ),
        ("RUST_LOG", "info"),
    ];
    let bridge = notify::start(&db.bridge_url("notify"), &variables).await?;
    until(
        db,
        "select devart_private.setting('outbox_topics') ? 'notify.trace'",
    )
    .await;
    Ok(bridge)
}

pub async fn all_exported(db: &Database) {
    until(db, "select count(*) = 0 from devart_private.outbox").await;
}

/// The first attempt calls a model and crashes. The second replays that call and asks to send an
/// email, which the third sends. Returns the ledger's `[input tokens, output tokens, cost]`.
pub async fn crashed_and_approved_task(world: &World) -> Result<Value> {
    add_model(&world.db.owner, "smart", json!({})).await?;
    let create =
        format!("select devart.create_task('refund', traceparent => '00-{TRACE}-{PARENT}-01')");
    sql(&world.db, &create).await?;
    let chat = json!({"model": "smart", "messages": [{"role": "user", "content": PROMPT}]});
    let (claim, client) = world.claim().await?;
    client
        .post("/v1/chat/completions", chat.clone())
        .await?
        .expect(200);
    until(
        &world.db,
        "select outcome = 'succeeded' from devart.model_calls",
    )
    .await;
    let (_, client) = world.after_crash(&claim).await?;
    client.post("/v1/chat/completions", chat).await?.expect(200);
    call(&client, "mail/send_email", json!({"text": PROMPT})).await?;
    let (claim, client) = world.after("approve").await?;
    call(&client, "mail/send_email", json!({"text": PROMPT})).await?;
    queue::complete(&world.db.owner, &claim).await?;
    let ledger = sqlx::query_scalar(
        "select jsonb_build_array(usage -> 'input_token', usage -> 'output_token', amount_usd)
         from devart.charges where kind = 'settle' and usage ? 'input_token'",
    );
    Ok(ledger.fetch_one(&world.db.owner).await?)
}

fn named<'a>(spans: &'a [Value], prefix: &str) -> Vec<&'a Value> {
    spans
        .iter()
        .filter(|it| {
            it["name"]
                .as_str()
                .is_some_and(|name| name.starts_with(prefix))
        })
        .collect()
}
