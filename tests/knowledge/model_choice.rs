//! Which embedding model is used, and that it changes only on request.

use std::process::Stdio;

use anyhow::Result;
use devart_mocks::openai::{StandIn, Trouble};
use tokio::process::Command;

use super::{add, database, until_embedded};
use crate::support::openai::Embedder;
use crate::support::wait::eventually;
use crate::support::{Database, program};

const MINI_LM: &str = "all-MiniLM-L6-v2";

/// A database with one document that has a vector of this model.
async fn embedded_with(model: &str) -> Result<Database> {
    let db = database().await?;
    add(&db, "leases", "a worker that dies loses its lease").await?;
    sqlx::query("select devart_private.use_embedder($1, null, array[$1], 'embeddings', null)")
        .bind(model)
        .execute(&db.owner)
        .await?;
    sqlx::query(
        "update devart.knowledge_base
         set embedding = array_fill(0.1::real, array[1536]), embedding_model = $1, status = 'READY'",
    )
    .bind(model)
    .execute(&db.owner)
    .await?;
    Ok(db)
}

async fn until_vectors_are_of(db: &Database, model: &str) {
    eventually("all vectors are of the model", async || {
        db.maintain().await.ok()?;
        let query = "select distinct embedding_model from devart.knowledge_base
                     where embedding is not null";
        let models: Vec<String> = sqlx::query_scalar(query).fetch_all(&db.owner).await.ok()?;
        (models == [model]).then_some(())
    })
    .await;
}

/// The error of a bridge that refuses to run with these settings.
async fn refusal(db: &Database, settings: &[(&str, &str)]) -> Result<String> {
    let mut child = Command::new(program::path("devart-openai")?)
        .env_clear()
        .env("BRIDGE_DATABASE_URL", db.bridge_url("openai"))
        .env("BRIDGE_BIND", "127.0.0.1:0")
        .envs(settings.iter().copied())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()?;
    let status = eventually("the bridge exits", async || child.try_wait().ok()?).await;
    assert!(!status.success());
    Ok(String::from_utf8(child.wait_with_output().await?.stderr)?)
}

#[tokio::test]
async fn a_missing_setting_does_not_replace_stored_vectors() -> Result<()> {
    let small = "text-embedding-3-small";
    for (stored, settings, fallback) in [
        (MINI_LM, vec![], "feature-hashing"),
        (
            small,
            vec![("OPENAI_EMBEDDING_MODEL", small)],
            "feature-hashing",
        ),
    ] {
        let db = embedded_with(stored).await?;
        let error = refusal(&db, &settings).await?;
        assert!(
            error.contains(&format!("embedded with {stored}")),
            "{error}"
        );
        assert!(
            error.contains(&format!("OPENAI_EMBEDDING_MODEL={fallback}")),
            "{error}"
        );
        let current: String = sqlx::query_scalar("select model from devart_private.embedder")
            .fetch_one(&db.owner)
            .await?;
        assert_eq!(current, stored);
    }
    Ok(())
}

#[tokio::test]
async fn a_named_model_replaces_stored_vectors_if_it_is_available() -> Result<()> {
    let db = embedded_with("text-embedding-3-small").await?;
    let error = refusal(&db, &[("OPENAI_EMBEDDING_MODEL", MINI_LM)]).await?;
    assert!(error.contains("OPENAI_MODEL_DIR"), "{error}");
    let settings = [("OPENAI_EMBEDDING_MODEL", "feature-hashing")];
    let _bridge = Embedder::start_with(&db, &settings).await?;
    until_vectors_are_of(&db, "feature-hashing").await;
    Ok(())
}

#[tokio::test]
async fn a_key_alone_sends_no_document_and_keeps_the_model_of_stored_vectors() -> Result<()> {
    let small = "text-embedding-3-small";
    for (stored, texts) in [("feature-hashing", vec![]), (small, vec!["new\ntext"])] {
        let (db, openai) = (database().await?, StandIn::start().await?);
        let url = openai.url();
        let provider = [("OPENAI_API_KEY", "key"), ("OPENAI_BASE_URL", url.as_str())];
        add(&db, "old", "text").await?;
        let named = [&provider[..], &[("OPENAI_EMBEDDING_MODEL", stored)]].concat();
        let bridge = Embedder::start_with(&db, &named).await?;
        until_embedded(&db).await;
        drop(bridge);

        let before = openai.served().texts.len();
        let bridge = Embedder::start_with(&db, &provider).await?;
        add(&db, "new", "text").await?;
        until_embedded(&db).await;
        until_vectors_are_of(&db, stored).await;
        assert_eq!(openai.served().texts[before..], texts);
        bridge.ask_to_stop();
    }
    Ok(())
}

#[tokio::test]
async fn a_providers_model_that_is_named_replaces_the_local_model() -> Result<()> {
    let (db, openai) = (embedded_with(MINI_LM).await?, StandIn::start().await?);
    let _bridge = Embedder::outside(&db, &openai.url()).await?;
    until_vectors_are_of(&db, "text-embedding-ada-002").await;
    Ok(())
}

#[tokio::test]
async fn the_large_model_is_asked_for_vectors_that_fit() -> Result<()> {
    let (db, openai) = (database().await?, StandIn::start().await?);
    let (url, large) = (openai.url(), "text-embedding-3-large");
    add(&db, "t", "c").await?;
    let settings = [
        ("OPENAI_API_KEY", "key"),
        ("OPENAI_BASE_URL", url.as_str()),
        ("OPENAI_EMBEDDING_MODEL", large),
    ];
    let _bridge = Embedder::start_with(&db, &settings).await?;
    until_embedded(&db).await;
    until_vectors_are_of(&db, large).await;
    assert_eq!(openai.served().texts, ["t\nc"]);
    Ok(())
}

#[tokio::test]
async fn vectors_that_are_too_long_are_paid_for_once() -> Result<()> {
    let (db, openai) = (database().await?, StandIn::start().await?);
    openai.plan(vec![Trouble::Dimensions(3072); 10]);
    add(&db, "t", "c").await?;
    let bridge = Embedder::outside(&db, &openai.url()).await?;
    for attempt in 1..=3 {
        eventually("the text is deferred", async || {
            db.maintain().await.ok()?;
            let query = "select max(failures) from devart_private.embeddings";
            let failures: Option<i32> =
                sqlx::query_scalar(query).fetch_one(&db.owner).await.ok()?;
            (failures? >= attempt).then_some(())
        })
        .await;
        sqlx::raw_sql(
            "update devart_private.embeddings set due_at = now() where embedding is null;
             update devart_private.embedder set paused_until = now() where is_only_row",
        )
        .execute(&db.owner)
        .await?;
    }
    assert_eq!(openai.served().texts, ["t\nc"]);
    assert!(
        bridge
            .readiness()
            .await?
            .contains("OPENAI_EMBEDDING_DIMENSIONS")
    );
    Ok(())
}
