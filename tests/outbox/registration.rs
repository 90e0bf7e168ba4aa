//! A bridge that is started without `devart up` enables its own topics and gets its work.

use anyhow::Result;
use devart_mocks::{github, telegram};
use serde_json::{Value, json};

use crate::support::bridge::Bridge;
use crate::support::broker::{Broker, Queues};
use crate::support::github_bridge::GithubBridge;
use crate::support::openai::Embedder;
use crate::support::queue::create_many;
use crate::support::wait::eventually;
use crate::support::{self, Database};

async fn enabled_topics(db: &Database) -> sqlx::Result<Value> {
    sqlx::query_scalar("select devart_private.setting('outbox_topics')")
        .fetch_one(&db.owner)
        .await
}

#[tokio::test]
async fn each_bridge_enables_the_topics_that_it_delivers() -> Result<()> {
    let db = Database::create().await?;
    assert_eq!(enabled_topics(&db).await?, json!([]));
    let (github, telegram) = (
        github::StandIn::start().await?,
        telegram::StandIn::start().await?,
    );
    let _github = GithubBridge::start(&db, &github.url()).await?;
    let _telegram =
        support::telegram::Bridge::start(&db.bridge_url("telegram"), &telegram.url()).await?;
    let _openai = Embedder::start(&db).await?;
    let bridges = devart_stack::bridges::BRIDGES.iter();
    let started = bridges.filter(|it| ["github", "telegram", "openai"].contains(&it.name));
    let mut expected: Vec<&str> = started.flat_map(|it| it.topics).copied().collect();
    expected.sort_unstable();
    eventually("their topics are enabled, once each", async || {
        let topics = enabled_topics(&db).await.ok()?;
        let mut topics: Vec<String> = serde_json::from_value(topics).ok()?;
        topics.sort();
        (topics == expected).then_some(())
    })
    .await;
    Ok(())
}

#[tokio::test]
async fn the_rabbitmq_bridge_publishes_tasks_from_before_and_after_its_first_start() -> Result<()> {
    let db = Database::create().await?;
    create_many(&db.owner, 2).await?;
    let broker = Broker::shared().await?;
    let _bridge = Bridge::start(&db, &broker).await?;
    let queues = Queues::open(&broker).await?;
    queues.wait_for_count("tasks.todo", 2).await;
    create_many(&db.owner, 3).await?;
    queues.wait_for_count("tasks.todo", 5).await;
    Ok(())
}
