//! The marketplace: what people publish, who installs it, and what is observed of it.

mod approval;
mod commands;
mod figures;
mod http;
mod installing;
mod publishing;
mod searching;

use anyhow::Result;
use serde_json::{Value, json};
use sqlx::PgExecutor;

use crate::support::{Database, run_sql};

/// A container image, as far as anybody here looks.
const IMAGE: &str = "registry.example/agent@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

/// A workflow with one task of this title.
fn workflow(title: &str) -> Value {
    json!({
        "name": "anything", "description": "What it is for",
        "templates": [{"key": "a", "title_template": title}],
    })
}

/// An agent with further members of its manifest.
fn agent(more: Value) -> Value {
    let mut manifest = json!({"capabilities": ["review"], "image": IMAGE});
    let members = manifest.as_object_mut().expect("an object");
    members.extend(more.as_object().expect("an object").clone());
    manifest
}

/// Publishes a version; gives its status.
async fn publish(
    executor: impl PgExecutor<'_>,
    (name, version, kind): (&str, &str, &str),
    manifest: Value,
) -> sqlx::Result<String> {
    sqlx::query_scalar(
        "select status::text from devart.publish_item($1, $2, $3::text::devart.item_type, $4)",
    )
    .bind(name)
    .bind(version)
    .bind(kind)
    .bind(manifest)
    .fetch_one(executor)
    .await
}

/// Installs a version, or the one that is for who names none.
async fn install(
    executor: impl PgExecutor<'_>,
    name: &str,
    version: Option<&str>,
) -> sqlx::Result<Value> {
    sqlx::query_scalar("select devart.install_item($1, $2)")
        .bind(name)
        .bind(version)
        .fetch_one(executor)
        .await
}

async fn set_status(db: &Database, version: &str, status: &str) -> Result<()> {
    let sql = format!("select devart.set_item_status('acme/flow', '{version}', '{status}', 'why')");
    Ok(run_sql(&mut db.session().await?, sql).await?)
}
