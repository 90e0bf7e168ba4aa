//! The bridge against RabbitMQ 4 from conda-forge, where lanes are quorum queues. The other tests
//! use Debian's package.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use devart_stack::setup::open_cache;
use devart_tests::broker::connect;
use lapin::options::BasicConsumeOptions;
use lapin::types::FieldTable;
use serde_json::json;
use tokio::sync::OnceCell;

use crate::support::Database;
use crate::support::bridge::Bridge;
use crate::support::broker::{Broker, Queues};
use crate::support::queue::{create, create_many};
use crate::support::wait::eventually;

const VERSION: &str = "4.2.5";

/// Installs the server into the cache unless it is there. Returns the conda environment.
fn install() -> Result<PathBuf> {
    let root = open_cache::directory()?.join(format!("rabbitmq-{VERSION}"));
    let (environment, marker) = (root.join("environment"), root.join("installed"));
    if !marker.exists() {
        let output = Command::new("micromamba")
            .args(["create", "-y", "-q", "--root-prefix"])
            .arg(&root)
            .arg("--prefix")
            .arg(&environment)
            .args(["-c", "conda-forge"])
            .arg(format!("rabbitmq-server={VERSION}"))
            .output()
            .context("this test needs micromamba")?;
        let errors = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "installing RabbitMQ: {errors}");
        std::fs::write(marker, "")?;
    }
    Ok(environment)
}

async fn environment() -> Result<&'static Path> {
    static INSTALLED: OnceCell<PathBuf> = OnceCell::const_new();
    let installed = INSTALLED.get_or_try_init(|| async { install() }).await?;
    Ok(installed.as_path())
}

struct World {
    bridge: Bridge,
    queues: Queues,
    broker: Broker,
    db: Database,
}

impl World {
    async fn start() -> Result<Self> {
        let broker = Broker::start_from(environment().await?).await?;
        let db = Database::create().await?;
        let bridge = Bridge::start(&db, &broker.url()).await?;
        let queues = Queues::open(&broker.url()).await?;
        Ok(Self {
            bridge,
            queues,
            broker,
            db,
        })
    }

    /// Creates a task in a lane of its own and waits for its message.
    async fn open_lane(&self, lane: &str) -> Result<()> {
        let task = json!({"title": "t", "required_capabilities": [lane]});
        create(&self.db.owner, task).await?;
        self.queues.wait_for_some(&queue_of(lane)).await;
        Ok(())
    }

    /// Acknowledges all messages of a lane.
    async fn drain(&self, lane: &str) -> Result<()> {
        while let Some(message) = self.queues.get(&queue_of(lane)).await? {
            message.acknowledge().await?;
        }
        Ok(())
    }

    /// Waits until exactly these lanes are retired and still have a queue.
    async fn until_retired_lanes_are(&self, expected: &[&str]) {
        eventually("the other retired lanes are removed", async || {
            let query = "select routing_key from devart_private.retired_lanes order by 1";
            let lanes: Vec<String> = sqlx::query_scalar(query)
                .fetch_all(&self.db.owner)
                .await
                .ok()?;
            (lanes == expected).then_some(())
        })
        .await;
    }
}

fn queue_of(lane: &str) -> String {
    format!("tasks.todo.{lane}")
}

#[tokio::test]
async fn urgent_delayed_and_dead_messages_arrive() -> Result<()> {
    let world = World::start().await?;
    let (db, queues) = (&world.db, &world.queues);
    create_many(&db.owner, 5).await?;
    queues.wait_for_count("tasks.todo", 5).await;
    let urgent = create(&db.owner, json!({"title": "t", "priority": "CRITICAL"})).await?;
    queues.wait_for_count("tasks.todo", 6).await;
    assert_eq!(queues.next("tasks.todo").await.task_id(), urgent);

    for (kind, queue) in [("delay", "tasks.todo.later"), ("dead", "tasks.dead")] {
        sqlx::query(
            "select devart_private.enqueue('rabbitmq.task', null, jsonb_build_object(
                 'kind', $1, 'task_id', $2, 'attempt', 1, 'title', 't', 'priority', 'LOW',
                 'routing_key', 'todo.later', 'run_at', now() + interval '2 seconds',
                 'reason', null, 'traceparent', null))",
        )
        .bind(kind)
        .bind(urgent)
        .execute(&db.owner)
        .await?;
        assert_eq!(queues.next(queue).await.task_id(), urgent, "{kind}");
    }
    assert!(world.bridge.is_ready().await);
    assert_eq!(world.bridge.connections().await, Some(1), "no reconnect");
    Ok(())
}

#[tokio::test]
async fn a_retired_lane_keeps_its_queue_until_that_is_empty_and_unused() -> Result<()> {
    let world = World::start().await?;
    for lane in ["empty", "full", "consumed"] {
        world.open_lane(lane).await?;
    }
    world.drain("empty").await?;
    world.drain("consumed").await?;
    let connection = connect(&world.broker.url()).await?;
    let channel = connection.create_channel().await?;
    let (queue, options) = (queue_of("consumed"), BasicConsumeOptions::default());
    let _consumer = channel
        .basic_consume(queue.into(), "agent".into(), options, FieldTable::default())
        .await?;
    sqlx::raw_sql(
        "delete from devart.tasks;
         delete from devart_private.lanes where required_capabilities <> '{}'",
    )
    .execute(&world.db.owner)
    .await?;

    world
        .until_retired_lanes_are(&["todo.consumed", "todo.full"])
        .await;
    assert_eq!(world.queues.count(&queue_of("empty")).await, None);
    world.drain("full").await?;
    world.until_retired_lanes_are(&["todo.consumed"]).await;
    assert_eq!(world.queues.count(&queue_of("full")).await, None);
    connection.close(200, "done".into()).await?;
    world.until_retired_lanes_are(&[]).await;
    assert_eq!(world.queues.count(&queue_of("consumed")).await, None);

    world.open_lane("empty").await?;
    assert_eq!(world.bridge.connections().await, Some(1), "no reconnect");
    Ok(())
}
