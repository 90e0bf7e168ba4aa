//! The installation's configuration as one document.

use serde_json::Value;
use sqlx::PgConnection;
use sqlx::types::Json;

use super::model::{AppliedConfig, NewConfig};

pub async fn export(db: &mut PgConnection) -> sqlx::Result<Value> {
    sqlx::query_scalar("select devart.export_config()")
        .fetch_one(db)
        .await
}

pub async fn schema(db: &mut PgConnection) -> sqlx::Result<Value> {
    sqlx::query_scalar("select devart.config_schema()")
        .fetch_one(db)
        .await
}

pub async fn apply(db: &mut PgConnection, new: &NewConfig) -> sqlx::Result<AppliedConfig> {
    let Json(applied) = sqlx::query_scalar("select devart.apply_config($1, $2, $3)")
        .bind(new.config.argument())
        .bind(new.prune)
        .bind(new.dry_run)
        .fetch_one(db)
        .await?;
    Ok(applied)
}
