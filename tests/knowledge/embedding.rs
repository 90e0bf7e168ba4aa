//! Passages get their vectors, whatever happens to the bridge or the provider.

use std::time::Duration;

use anyhow::Result;
use devart_mocks::openai::{FATAL, REFUSED, StandIn, Trouble};

use super::{add, database, titles, until_embedded, until_prepared};
use crate::support::Database;
use crate::support::openai::Embedder;
use crate::support::wait::eventually;

async fn models(db: &Database) -> sqlx::Result<Vec<String>> {
    sqlx::query_scalar(
        "select distinct embedding_model from devart.knowledge_base
         where embedding is not null order by 1",
    )
    .fetch_all(&db.owner)
    .await
}

#[tokio::test]
async fn bridge_embeds_locally_without_a_key() -> Result<()> {
    let db = database().await?;
    add(&db, "leases", "a worker that dies loses its lease").await?;
    add(&db, "prices", "what a token of a service costs").await?;
    // What was added before anybody embedded is embedded, too.
    let _bridge = Embedder::start(&db).await?;
    until_embedded(&db).await;
    let query = "workers dying";
    until_prepared(&db, query).await;
    assert_eq!(titles(&db, query).await?[0], "leases");
    assert_eq!(models(&db).await?, ["feature-hashing"]);
    Ok(())
}

#[tokio::test]
async fn bad_document_does_not_block_others() -> Result<()> {
    let (db, openai) = (database().await?, StandIn::start().await?);
    for number in 0..20 {
        add(&db, &format!("{number}"), "a good one").await?;
    }
    add(&db, "bad", REFUSED).await?;
    let _bridge = Embedder::outside(&db, &openai.url()).await?;
    until_embedded(&db).await;
    let failed: Vec<(String, String)> =
        sqlx::query_as("select title, error from devart.knowledge_base where status = 'FAILED'")
            .fetch_all(&db.owner)
            .await?;
    assert_eq!(failed.len(), 1);
    assert_eq!(failed[0].0, "bad");
    assert!(failed[0].1.contains("400"), "{failed:?}");
    assert_eq!(titles(&db, "bad").await?, ["bad"]);
    Ok(())
}

#[tokio::test]
async fn text_that_crashes_the_provider_does_not_block_others() -> Result<()> {
    let (db, openai) = (database().await?, StandIn::start().await?);
    for number in 0..20 {
        add(&db, &format!("{number}"), "a good one").await?;
    }
    add(&db, "bad", FATAL).await?;
    let _bridge = Embedder::outside(&db, &openai.url()).await?;
    eventually("the others are embedded", async || {
        // The pauses after each failure end.
        let due = "update devart_private.embeddings set due_at = now() where embedding is null;
            update devart_private.embedder set paused_until = now() where is_only_row";
        sqlx::raw_sql(due).execute(&db.owner).await.ok()?;
        db.maintain().await.ok()?;
        let waiting: Vec<String> =
            sqlx::query_scalar("select title from devart.knowledge_base where status <> 'READY'")
                .fetch_all(&db.owner)
                .await
                .ok()?;
        (waiting == ["bad"]).then_some(())
    })
    .await;
    Ok(())
}

#[tokio::test]
async fn document_refused_by_a_new_model_fails_and_loses_its_old_embedding() -> Result<()> {
    let (db, openai) = (database().await?, StandIn::start().await?);
    add(&db, "good", "a good one").await?;
    add(&db, "bad", REFUSED).await?;
    let local = Embedder::start(&db).await?;
    until_embedded(&db).await;
    drop(local);
    let _outside = Embedder::outside(&db, &openai.url()).await?;
    eventually("the new model takes over", async || {
        db.maintain().await.ok()?;
        (models(&db).await.ok()? == ["text-embedding-ada-002"]).then_some(())
    })
    .await;
    db.maintain().await?;
    let left: Vec<(String, bool)> = sqlx::query_as(
        "select k.title, e.due_at = 'infinity' from devart.knowledge_base k
         join devart_private.embeddings e using (input_sha256)
         where k.status = 'FAILED' and e.embedding is null",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(left, [("bad".to_owned(), true)]);
    Ok(())
}

#[tokio::test]
async fn refused_document_is_retried_when_the_bridge_starts() -> Result<()> {
    let (db, openai) = (database().await?, StandIn::start().await?);
    openai.plan([Trouble::Answer { status: 400 }]);
    add(&db, "t", "c").await?;
    let bridge = Embedder::outside(&db, &openai.url()).await?;
    eventually("it is refused", async || {
        db.maintain().await.ok()?;
        let failed = "select count(*) from devart.knowledge_base where status = 'FAILED'";
        let failed: i64 = sqlx::query_scalar(failed).fetch_one(&db.owner).await.ok()?;
        (failed == 1).then_some(())
    })
    .await;
    drop(bridge);
    let _bridge = Embedder::outside(&db, &openai.url()).await?;
    eventually("it is embedded", async || {
        db.maintain().await.ok()?;
        (models(&db).await.ok()? == ["text-embedding-ada-002"]).then_some(())
    })
    .await;
    Ok(())
}

#[tokio::test]
async fn busy_provider_is_deferred_and_retried() -> Result<()> {
    let (db, openai) = (database().await?, StandIn::start().await?);
    openai.plan([Trouble::Limited { retry_after: 3600 }]);
    add(&db, "t", "c").await?;
    let bridge = Embedder::outside(&db, &openai.url()).await?;
    eventually("the service is put off", async || {
        db.maintain().await.ok()?;
        let deferred: Option<bool> = sqlx::query_scalar(
            "select deferred_until > now() + interval '50 minutes' from devart.service_registry",
        )
        .fetch_one(&db.owner)
        .await
        .ok()?;
        deferred.filter(|it| *it)
    })
    .await;
    assert!(bridge.readiness().await?.contains("429"));
    assert!(openai.served().texts.is_empty());
    sqlx::raw_sql(
        "select devart.defer_service(id, now()) from devart.service_registry;
         update devart_private.embedder set paused_until = now() where is_only_row;
         update devart_private.embeddings set due_at = now() where embedding is null",
    )
    .execute(&db.owner)
    .await?;
    until_embedded(&db).await;
    assert_eq!(openai.served().texts, ["t\nc"]);
    Ok(())
}

#[tokio::test]
async fn vectors_with_wrong_dimensions_are_reported_and_not_stored() -> Result<()> {
    let (db, openai) = (database().await?, StandIn::start().await?);
    openai.plan([Trouble::Dimensions(3072)]);
    add(&db, "t", "c").await?;
    let bridge = Embedder::outside(&db, &openai.url()).await?;
    eventually("the bridge says so", async || {
        db.maintain().await.ok()?;
        let said = bridge.readiness().await.ok()?;
        said.contains("vectors of 3072 numbers").then_some(())
    })
    .await;
    assert!(models(&db).await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn a_new_model_takes_over_when_it_has_embedded_everything() -> Result<()> {
    let (db, openai) = (database().await?, StandIn::start().await?);
    for number in 0..5 {
        add(&db, &format!("{number}"), "about leases").await?;
    }
    let local = Embedder::start(&db).await?;
    until_embedded(&db).await;
    drop(local);
    openai.plan([Trouble::Slow(Duration::from_secs(2))]);
    let _outside = Embedder::outside(&db, &openai.url()).await?;
    eventually("everything was asked for", async || {
        db.maintain().await.ok()?;
        let asked: i64 = sqlx::query_scalar(
            "select count(*) from devart_private.embeddings where model like 'text-%'",
        )
        .fetch_one(&db.owner)
        .await
        .ok()?;
        (asked == 5).then_some(())
    })
    .await;
    // Until then searches have the old vectors, also for what nobody has searched for before.
    until_prepared(&db, "a new question").await;
    let by_meaning: i64 = sqlx::query_scalar(
        "select count(vector_rank) from devart.search_knowledge('a new question')",
    )
    .fetch_one(&db.owner)
    .await?;
    assert_eq!(by_meaning, 5);
    eventually("the new model takes over", async || {
        db.maintain().await.ok()?;
        let models = models(&db).await.ok()?;
        (models == ["text-embedding-ada-002"]).then_some(())
    })
    .await;
    Ok(())
}
