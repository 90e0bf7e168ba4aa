//! What the tests of knowledge share.

use std::time::Duration;

use anyhow::Result;
use serde_json::json;
use uuid::Uuid;

use crate::support::Database;
use crate::support::wait::{eventually, within};

/// A database that asks for vectors.
pub async fn database() -> Result<Database> {
    let db = Database::create().await?;
    db.set("outbox_topics", json!(["openai.embedding"])).await?;
    Ok(db)
}

/// A database that embeds with a model that costs money.
pub async fn with_paid_model() -> Result<Database> {
    let db = database().await?;
    sqlx::raw_sql("select devart_private.use_embedder('m', null, '{}', 'embeddings', 0.0000001)")
        .execute(&db.owner)
        .await?;
    Ok(db)
}

/// Adds a document without a source; gives its id.
pub async fn add(db: &Database, title: &str, content: &str) -> sqlx::Result<Uuid> {
    sqlx::query_scalar("select id from devart.add_knowledge($1, $2)")
        .bind(title)
        .bind(content)
        .fetch_one(&db.owner)
        .await
}

/// Waits until no document waits for its vectors. What time causes, happens meanwhile.
pub async fn until_embedded(db: &Database) {
    until_embedded_within(Duration::from_secs(120), db).await;
}

/// The same by the small model, which needs the processors of this machine for each text.
pub async fn until_embedded_within(timeout: Duration, db: &Database) {
    within(timeout, "all is embedded", async || {
        db.maintain().await.ok()?;
        let waiting: i64 = sqlx::query_scalar(
            "select count(*) from devart.knowledge_base where status = 'PENDING'",
        )
        .fetch_one(&db.owner)
        .await
        .ok()?;
        (waiting == 0).then_some(())
    })
    .await;
}

/// Waits until what is searched for has a vector.
pub async fn until_prepared(db: &Database, query: &str) {
    eventually("the query is embedded", async || {
        let prepared = sqlx::query_scalar("select devart.prepare_search($1)");
        let prepared: bool = prepared.bind(query).fetch_one(&db.owner).await.ok()?;
        prepared.then_some(())
    })
    .await;
}

/// The titles of what is found, the best first.
pub async fn titles(db: &Database, query: &str) -> sqlx::Result<Vec<String>> {
    sqlx::query_scalar("select title from devart.search_knowledge($1)")
        .bind(query)
        .fetch_all(&db.owner)
        .await
}
