//! `devart agent register`: a new agent and its key.

use anyhow::{Context, Result, anyhow};
use devart_common::database;
use serde_json::Value;
use sqlx::Connection;

/// Registers an agent; gives its key, which is nowhere else to be had.
pub async fn register(name: &str, capabilities: &[String]) -> Result<String> {
    let mut connection = super::connect_to_change().await?;
    let row: Value = sqlx::query_scalar("select devart.register_agent($1, $2)")
        .bind(name)
        .bind(capabilities)
        .fetch_one(&mut connection)
        .await
        .map_err(refusal)
        .with_context(|| format!("registering the agent {name}"))?;
    connection.close().await?;
    let key = row
        .get("api_key")
        .and_then(Value::as_str)
        .context("the database gave no key")?;
    Ok(key.to_owned())
}

fn refusal(error: sqlx::Error) -> anyhow::Error {
    let is_taken = error
        .as_database_error()
        .is_some_and(|it| it.code().as_deref() == Some("23505"));
    if is_taken {
        return anyhow!(
            "it already exists. Choose another name, or create a new key for it in the console \
             (Agents, Create key) or with POST /api/agents/ID/keys"
        );
    }
    database::explain(error)
}
