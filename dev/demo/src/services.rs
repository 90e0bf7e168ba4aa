//! The services whose budgets the demo spends: a further run has the same ones, on a new day.

use anyhow::{Context, Result};
use devart_operator::api::{Api, text};
use serde_json::{Value, json};
use sqlx::PgConnection;

use super::steps::Steps;

/// A service of the demo.
pub struct Service {
    /// Its id.
    pub id: String,
    /// Its name.
    pub name: String,
}

/// A service that has spent nothing of its budget for the day.
pub async fn fresh(
    admin: &Api,
    database: &mut PgConnection,
    name: &str,
    budget_usd: f64,
    substitute: Option<&Service>,
    steps: &Steps,
) -> Result<Service> {
    let body = json!({
        "name": name, "description": "Made by the demo", "budget_usd": budget_usd, "period": "day",
        "substitute_service_id": substitute.map(|it| &it.id),
    });
    let known = admin.find("/api/services", |it| it["name"] == name).await?;
    let service = match known {
        Some(service) => {
            end_day(database, &service).await?;
            let path = format!("/api/services/{}", text(&service, "id")?);
            admin.put(&path, &body).await
        }
        None => admin.post("/api/services", &body).await,
    };
    let service = service.with_context(|| format!("creating the service {name}"))?;
    let substitute = substitute.map_or(String::new(), |it| format!(", fallback {}", it.name));
    steps.say(&format!(
        "service {name} may spend {budget_usd:.2} USD a day{substitute}"
    ));
    Ok(Service {
        id: text(&service, "id")?,
        name: name.to_owned(),
    })
}

/// As if the clock had been set.
async fn end_day(database: &mut PgConnection, service: &Value) -> Result<()> {
    sqlx::query(
        "update devart.service_registry s set window_end = clock_timestamp() - interval '1 us'
         where s.id = $1::text::uuid",
    )
    .bind(text(service, "id")?)
    .execute(database)
    .await
    .context("ending the service's day")?;
    Ok(())
}
