//! A sandbox that costs something: it is paid by the second, and stands still when the money is
//! spent.

use anyhow::{Context, Result, ensure};
use devart_operator::api::{Api, text};
use serde_json::{Value, json};
use sqlx::{Connection, PgConnection};

use super::registered::Registered;
use super::sandbox::until;
use super::services::{self, Service};
use super::steps::Steps;

/// Enough for a minute, and not for ten.
const BUDGET_USD: f64 = 0.10;
const USD_PER_SECOND: f64 = 0.001;

/// Runs it once and prints each step.
pub async fn run(
    admin: &Api,
    supervisor: &Api,
    agent: &Registered,
    database: &mut PgConnection,
) -> Result<()> {
    let steps = Steps::begin("Sandbox costs: a sandbox is billed by the second.");
    let name = "demo-sandboxes";
    let service = services::fresh(admin, database, name, BUDGET_USD, None, &steps).await?;
    for (unit, price) in [("cpu_second", USD_PER_SECOND), ("gib_second", 0.0)] {
        let path = format!("/api/services/{}/prices", service.id);
        let price = json!({"unit": unit, "usd_per_unit": price});
        admin.post(&path, &price).await?;
    }
    let id = request(database, agent, &service).await?;
    let api = admin.with_key(&agent.api_key);
    until(&api, &id, "RUNNING").await?;
    steps.say(&format!(
        "a sandbox is RUNNING for a minute; {name} pays {USD_PER_SECOND} USD for each second"
    ));
    sh(&api, &id, "echo 'half of it' > /work/report").await?;

    let ten_minutes = json!({"seconds": 600});
    let path = format!("/api/sandboxes/{id}/extend");
    api.post(&path, &ten_minutes).await?;
    let sandbox = until(&api, &id, "SUSPENDED").await?;
    steps.say(&format!(
        "the agent requests ten more minutes. {} USD are spent so far, and the rest is over \
         budget: the sandbox is SUSPENDED ({})",
        sandbox["cost_usd"],
        text(&sandbox, "reason")?
    ));

    let path = format!("/api/services/{}/increase-budget", service.id);
    supervisor.post(&path, &json!({"amount_usd": 1})).await?;
    steps.say(&format!("a supervisor raises the budget of {name}"));
    if let Err(error) = until(&api, &id, "RUNNING").await {
        let sandbox = api.get(&format!("/api/sandboxes/{id}")).await?;
        if sandbox["status"] != "FAILED" {
            return Err(error);
        }
        // A cluster without volumes keeps no files.
        let why = text(&sandbox, "phase_reason")?;
        steps.say(&format!("the sandbox has FAILED: {why}"));
        return Ok(());
    }
    let report = sh(&api, &id, "cat /work/report").await?;
    steps.say(&format!(
        "the sandbox is RUNNING again, with its files: {}",
        report.trim_end()
    ));
    api.delete(&format!("/api/sandboxes/{id}")).await
}

/// Asks for a sandbox in the agent's name while the setting `sandbox_service` names this service,
/// which nobody else is shown.
async fn request(
    database: &mut PgConnection,
    agent: &Registered,
    service: &Service,
) -> Result<String> {
    let mut asking = database.begin().await?;
    // People may have deleted its row, which means the default.
    sqlx::query("select devart_private.restore_settings('sandbox_service')")
        .execute(&mut *asking)
        .await?;
    let before: Value = sqlx::query_scalar(
        "update devart.system_settings s set value = to_jsonb($1::text)
         from devart.system_settings b where s.key = 'sandbox_service' and b.key = s.key
         returning b.value",
    )
    .bind(&service.name)
    .fetch_one(&mut *asking)
    .await
    .context("naming the service that pays for sandboxes")?;
    let id = sqlx::query_scalar(
        "select (devart.request_sandbox($1::text::uuid, null, ttl_seconds => 60)).id::text",
    )
    .bind(&agent.id)
    .fetch_one(&mut *asking)
    .await
    .context("requesting a sandbox")?;
    sqlx::query("update devart.system_settings set value = $1 where key = 'sandbox_service'")
        .bind(before)
        .execute(&mut *asking)
        .await
        .context("restoring the setting")?;
    asking.commit().await?;
    Ok(id)
}

/// Runs a script of the shell that must end well, and gives what it wrote.
async fn sh(agent: &Api, id: &str, script: &str) -> Result<String> {
    let path = format!("/api/sandboxes/{id}/exec");
    let command = json!({"command": ["sh", "-c", script]});
    let outcome = agent.post(&path, &command).await?;
    ensure!(outcome["exit_code"] == 0, "{script} failed: {outcome}");
    text(&outcome, "stdout")
}
