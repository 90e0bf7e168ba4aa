//! `devart settings`: the settings that operators can change at runtime.

mod through_api;

use anyhow::{Context, Error, Result, anyhow};
use clap::{Args, Subcommand};
use devart_common::database;
use serde_json::Value;
use sqlx::types::Json;
use sqlx::{Connection, PgConnection};

use crate::lists;
use crate::remote::Remote;
use crate::table::Format;

/// The subcommands of `devart settings`.
#[derive(Debug, Subcommand)]
pub enum Settings {
    /// Show a setting with its default and allowed values
    Get(Named),
    /// Change a setting; takes effect immediately
    Set(Set),
    /// Reset a setting to its default
    Reset(Named),
}

/// A setting by its key.
#[derive(Debug, Args)]
pub struct Named {
    key: String,
}

/// A new value.
#[derive(Debug, Args)]
pub struct Set {
    key: String,
    /// The value as JSON; anything else is read as a string
    #[arg(allow_hyphen_values = true)]
    value: String,
}

#[derive(serde::Deserialize, sqlx::FromRow)]
struct Setting {
    key: String,
    value: Json<Value>,
    default_value: Option<Json<Value>>,
    unit: Option<String>,
    description: String,
    schema: Json<Value>,
}

/// Runs the command on the database, or through the API. Without a
/// command: shows all.
pub async fn run(command: Option<Settings>, format: Format) -> Result<()> {
    if command.is_none()
        && lists::SETTINGS
            .print(format, &serde_json::json!({}))
            .await?
    {
        return Ok(());
    }
    let is_read_only = matches!(command, None | Some(Settings::Get(_)));
    if let Some(remote) = Remote::instead_of_database(is_read_only)? {
        return through_api::run(&remote, command).await;
    }
    let mut connection = super::connect_for(is_read_only).await?;
    let db = &mut connection;
    match command {
        None => list(db).await?,
        Some(Settings::Get(it)) => find(db, &it.key).await?.show(),
        Some(Settings::Set(it)) => set(db, &it).await?,
        Some(Settings::Reset(it)) => reset(db, &it.key).await?,
    }
    connection.close().await.context("closing the connection")
}

async fn list(db: &mut PgConnection) -> Result<()> {
    let settings: Vec<Setting> = sqlx::query_as("select * from devart.settings() order by key")
        .fetch_all(db)
        .await?;
    for it in settings {
        say!("{}", it.line());
        say!("    {}", it.description);
    }
    Ok(())
}

async fn find(db: &mut PgConnection, key: &str) -> Result<Setting> {
    let found = sqlx::query_as("select * from devart.settings() where key = $1")
        .bind(key)
        .fetch_optional(db)
        .await?;
    found.with_context(|| format!("there is no such setting: {key}"))
}

async fn set(db: &mut PgConnection, it: &Set) -> Result<()> {
    sqlx::query("select devart.set_setting($1, $2)")
        .bind(&it.key)
        .bind(Json(it.json()))
        .execute(&mut *db)
        .await
        .map_err(refusal)?;
    say!("{}", find(db, &it.key).await?.line());
    Ok(())
}

async fn reset(db: &mut PgConnection, key: &str) -> Result<()> {
    sqlx::query("select devart.reset_setting($1)")
        .bind(key)
        .execute(&mut *db)
        .await
        .map_err(refusal)?;
    say!("{}", find(db, key).await?.line());
    Ok(())
}

fn refusal(error: sqlx::Error) -> Error {
    match error.as_database_error() {
        Some(it) if it.code().as_deref() == Some("22023") => anyhow!("{}", it.message()),
        _ => database::explain(error),
    }
}

impl Set {
    fn json(&self) -> Value {
        serde_json::from_str(&self.value).unwrap_or_else(|_| Value::from(self.value.as_str()))
    }
}

impl Setting {
    /// Formats the setting, as in `lease_seconds = 120 seconds, default 60`.
    fn line(&self) -> String {
        let unit = self.unit.as_ref().map(|unit| format!(" {unit}"));
        let default = self.default_value.as_ref().filter(|it| **it != self.value);
        let default = default.map(|it| format!(", default {}", it.0));
        let (unit, default) = (unit.unwrap_or_default(), default.unwrap_or_default());
        format!("{} = {}{unit}{default}", self.key, self.value.0)
    }

    fn show(&self) {
        say!("{}", self.line());
        say!("{}", self.description);
        say!("It must match the JSON Schema {}", self.schema.0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn changed_setting_shows_its_default() {
        let setting = |value: i32| Setting {
            key: "lease_seconds".to_owned(),
            value: Json(json!(value)),
            default_value: Some(Json(json!(60))),
            unit: Some("seconds".to_owned()),
            description: String::new(),
            schema: Json(json!({})),
        };
        assert_eq!(setting(60).line(), "lease_seconds = 60 seconds");
        assert_eq!(setting(5).line(), "lease_seconds = 5 seconds, default 60");
    }
}
