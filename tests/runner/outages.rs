//! A command runs while the database is away.

use std::time::Duration;

use anyhow::Result;
use serde_json::json;

use super::{PRELUDE, World};
use crate::support::gateway::add_model;
use crate::support::wait::eventually;

/// Lets the test and the command tell each other how far they are.
const SIGNALS: &str = "
import pathlib, sys, time
def tell(name): pathlib.Path(sys.argv[1], name).touch()
def wait(name):
    while not pathlib.Path(sys.argv[1], name).exists(): time.sleep(0.05)
";

fn start(world: &World, script: &str) -> Result<tokio::process::Child> {
    let (script, folder) = (format!("{PRELUDE}{SIGNALS}{script}"), world.folder.path(""));
    Ok(world
        .command(&["--", "python3", "-c", &script, &folder])?
        .stderr(std::fs::File::create(world.folder.path("errors.log"))?)
        .spawn()?)
}

async fn told(world: &World, name: &str) {
    eventually(name, async || {
        std::fs::metadata(world.folder.path(name)).ok()
    })
    .await;
}

fn set_open(world: &World, is_open: bool) -> Result<()> {
    let (cluster, name) = (world.db.cluster(), world.db.name());
    let allow = format!("alter database {name} allow_connections {is_open}");
    cluster.psql("postgres", &allow)?;
    let disconnect = format!(
        "select pg_terminate_backend(pid, 5000) from pg_stat_activity
         where datname = '{name}' and application_name like 'devart-%' and not {is_open}"
    );
    cluster.psql("postgres", &disconnect)?;
    Ok(())
}

#[tokio::test]
async fn a_command_that_fails_in_an_outage_uses_no_retry_and_pays_once() -> Result<()> {
    let world = World::start().await?;
    add_model(&world.db.owner, "smart", json!({})).await?;
    let script = "
chat('smart')
tell('paid')
wait('closed')
try: chat('smart')
finally: tell('tried')
sys.exit(task['title'] == 'fails')";
    let _runner = start(&world, script)?;
    let id = world
        .create(json!({"title": "t", "max_retries": 0}))
        .await?;
    told(&world, "paid").await;
    set_open(&world, false)?;
    eventually("a heartbeat has failed", async || {
        let errors = std::fs::read_to_string(world.folder.path("errors.log")).ok()?;
        errors.contains("heartbeat failed").then_some(())
    })
    .await;
    world.folder.write("closed", "")?;
    told(&world, "tried").await;
    set_open(&world, true)?;
    let task = world.reaches(id, "DONE").await;
    assert_eq!((task.attempt, task.retry_count), (2, 0));
    assert_eq!(world.provider.served().calls, 2);

    let later = world
        .create(json!({"title": "fails", "max_retries": 0}))
        .await?;
    assert_eq!(world.reaches(later, "FAILED").await.attempt, 1);
    Ok(())
}

/// Longer than any request or settlement is repeated for another reason.
#[tokio::test]
async fn a_response_and_a_result_outlast_an_outage_of_over_five_minutes() -> Result<()> {
    let world = World::start().await?;
    let slow = json!({"upstream": "mock:delay=2000"});
    add_model(&world.db.owner, "smart", slow).await?;
    let _runner = start(&world, "chat('smart')\ntell('answered')")?;
    let id = world
        .create(json!({"title": "t", "max_retries": 0}))
        .await?;
    eventually("the call is sent", async || world.provider.latest()).await;
    set_open(&world, false)?;
    tokio::time::sleep(Duration::from_secs(350)).await;
    told(&world, "answered").await;
    set_open(&world, true)?;
    assert_eq!(world.reaches(id, "DONE").await.attempt, 1);
    eventually("the call is recorded", async || {
        let calls = world.admin.get("/api/model-calls").await.ok()?.expect(200);
        (calls["items"][0]["outcome"] == "succeeded").then_some(())
    })
    .await;
    assert_eq!(world.provider.served().calls, 1);
    Ok(())
}
