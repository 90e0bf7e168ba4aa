//! Whoever may have missed something is told so, and nothing stays behind in the database.

use anyhow::Result;
use devart_stack::cluster::ClusterOptions;
use serde_json::json;

use super::World;
use crate::support::cluster::{self, DATABASE};
use crate::support::queue::create;
use crate::support::realtime::Realtime;
use crate::support::wait::eventually;

const SLOTS: &str = "select count(*) from pg_replication_slots where database = current_database()";

async fn slots(world: &World) -> Option<i64> {
    sqlx::query_scalar(SLOTS)
        .fetch_one(&world.db.owner)
        .await
        .ok()
}

#[tokio::test]
async fn no_slot_outlives_its_service() -> Result<()> {
    let world = World::start().await?;
    let second = Realtime::start(&world.db.realtime_url()).await?;
    assert_eq!(slots(&world).await, Some(2));
    // Killed.
    drop(second);
    eventually("its slot is gone", async || {
        (slots(&world).await? == 1).then_some(())
    })
    .await;
    let mut page = world.follows(world.db.person("viewer").await?, &[]).await?;
    let World { realtime, db } = world;
    assert!(realtime.stop().await.success());
    assert!(
        page.hear().await.is_err(),
        "it was told to come again later"
    );
    let left: i64 = sqlx::query_scalar(SLOTS).fetch_one(&db.owner).await?;
    assert_eq!(left, 0);
    Ok(())
}

#[tokio::test]
async fn lost_database_connection_makes_clients_refetch() -> Result<()> {
    let world = World::start().await?;
    let viewer = world.db.person("viewer").await?;
    let mut page = world.follows(viewer, &["tasks"]).await?;
    world
        .sql(
            "select pg_terminate_backend(active_pid) from pg_replication_slots
             where database = current_database()",
        )
        .await?;
    create(&world.db.owner, json!({"title": "missed"})).await?;
    let heard = page.hear().await?;
    assert_eq!(heard.event, "phx_error", "{heard:?}");
    page.follow("board", &super::token(viewer), &super::all_of(&["tasks"]))
        .await?;
    create(&world.db.owner, json!({"title": "told"})).await?;
    assert_eq!(page.change().await?["record"]["title"], "told");
    Ok(())
}

#[tokio::test]
async fn truncated_table_makes_clients_refetch() -> Result<()> {
    let world = World::start().await?;
    let mut page = world.follows(world.db.person("viewer").await?, &[]).await?;
    world.sql("truncate public.marks").await?;
    assert_eq!(page.hear().await?.event, "phx_error");
    Ok(())
}

#[tokio::test]
async fn insufficient_wal_level_is_reported() -> Result<()> {
    let cluster = cluster::own(ClusterOptions {
        preload: false,
        settings: vec![("wal_level".to_owned(), "replica".to_owned())],
        ..ClusterOptions::for_tests()
    })?;
    let port = devart_stack::ports::any_free()?;
    let realtime = Realtime::launch(&cluster.realtime_url(DATABASE), port, &[])?;
    eventually("it says what is missing", async || {
        let said = realtime.readiness().await?;
        said.contains("wal_level").then_some(())
    })
    .await;
    Ok(())
}
