//! The gateway in front of llama.cpp, whose formats and token counts are not ours.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result};
use devart_operator::yaml;
use rust_decimal::Decimal;
use serde_json::{Value, json};
use uuid::Uuid;

use super::llama::Llama;
use crate::support::Database;
use crate::support::api::Api;
use crate::support::gateway::{Gateway, add_model};
use crate::support::python::python;
use crate::support::wait::within;

/// A gateway with the model `smol`: $1 per million input tokens, $4 for output, cached input free.
async fn gateway(db: &Database, llama: &Llama) -> Result<Gateway> {
    let prices = json!({"provider": "llama", "cached_input_price": 0, "budget_usd": 5});
    add_model(&db.owner, "smol", prices).await?;
    let variables = [("GATEWAY_PROVIDER_LLAMA_URL", llama.url.as_str())];
    Gateway::start_with(db, &llama.url, &variables).await
}

async fn assert_ledger_equals_the_servers_count(db: &Database, llama: &Llama) -> Result<()> {
    let [input, output] = llama.counted().await?;
    let ledger: (i64, i64, Decimal) = sqlx::query_as(
        "select sum((usage ->> 'input_token')::int), sum((usage ->> 'output_token')::int),
                sum(amount_usd)
         from devart.charges where kind in ('settle', 'overage')",
    )
    .fetch_one(&db.owner)
    .await?;
    assert_eq!(ledger, (input, output, Decimal::new(input + 4 * output, 6)));
    Ok(())
}

#[tokio::test]
async fn on_every_route_the_ledger_equals_the_usage_that_the_server_counts() -> Result<()> {
    let (db, llama) = (Database::create().await?, Llama::start().await?);
    let gateway = gateway(&db, &llama).await?;
    let client = gateway.http.with_token(&db.agent(&[]).await?.key);
    for (route, list, cap) in [
        ("/v1/chat/completions", "messages", "max_completion_tokens"),
        ("/v1/responses", "input", "max_output_tokens"),
        ("/v1/messages", "messages", "max_tokens"),
    ] {
        for stream in [false, true] {
            let question = [json!({"role": "user", "content": "What is the capital of France?"})];
            let body = json!({"model": "smol", list: question, cap: 16, "stream": stream, "temperature": 0});
            let answer = client.post(route, body).await?;
            assert!(answer.text.contains("Paris"), "{route}: {}", answer.said());
            assert_ledger_equals_the_servers_count(&db, &llama).await?;
        }
    }
    let recorded: i64 = sqlx::query_scalar(
        "select count(*) from devart.model_calls c, devart.model_call_bodies(c.id) b
         where c.outcome = 'succeeded' and not c.estimated and b.response::text like '%Paris%'",
    )
    .fetch_one(&db.owner)
    .await?;
    assert_eq!(recorded, 6);
    Ok(())
}

#[tokio::test]
async fn the_code_review_workflow_runs_from_end_to_end() -> Result<()> {
    let (db, llama) = (Database::create().await?, Llama::start().await?);
    let gateway = gateway(&db, &llama).await?;
    let variables = [("GATEWAY_URL", gateway.url.as_str())];
    let api = Api::start_with(&db.authenticator_url(), &variables).await?;
    let example = Path::new(env!("CARGO_MANIFEST_DIR")).join("../agents/examples/code_review");
    let task: Value = std::fs::read_to_string(example.join("task.json"))?.parse()?;
    let run: Uuid = sqlx::query_scalar(
        "select devart.trigger_workflow(w.id, $2) from devart.create_workflow($1) w",
    )
    .bind(yaml::read(&std::fs::read_to_string(example.join("workflow.yaml"))?)?.value)
    .bind(json!({"pull_request": task["payload"]}))
    .fetch_one(&db.owner)
    .await?;
    let _agent = python("examples/code_review")?
        .arg("agent.py")
        .env_clear()
        .env("DEVART_API_URL", &api.url)
        .env("DEVART_API_KEY", db.agent(&["code-review"]).await?.key)
        .env("DEVART_MODEL", "smol")
        .stderr(Stdio::null())
        .spawn()?;
    let status: String = within(Duration::from_secs(900), "the run ends", async || {
        let ended = "select status::text from devart.workflow_runs
                     where id = $1 and finished_at is not null";
        sqlx::query_scalar(ended)
            .bind(run)
            .fetch_optional(&db.owner)
            .await
            .ok()?
    })
    .await;
    assert_eq!(status, "COMPLETED");
    let titles = "select t.title from devart.model_calls c join devart.tasks t on t.id = c.task_id
                  where c.outcome = 'succeeded'";
    let title: Option<String> = sqlx::query_scalar(titles).fetch_optional(&db.owner).await?;
    assert!(
        title
            .context("no task has called the model")?
            .starts_with("Code Review")
    );
    let capped = "select count(output_cap) from devart.model_calls";
    let capped: i64 = sqlx::query_scalar(capped).fetch_one(&db.owner).await?;
    assert_eq!(capped, 0, "neither the client nor the gateway sets a cap");
    assert_ledger_equals_the_servers_count(&db, &llama).await
}
