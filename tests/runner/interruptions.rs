//! The runner ends a command, and all that it started, when the task cannot go on.

use anyhow::Result;
use serde_json::json;
use uuid::Uuid;

use super::{World, terminate};
use crate::support::gateway::add_model;
use crate::support::wait::eventually;

/// Starts a process of its own, logs that process's id, and waits for it.
const LINGERS: &str = "sleep 300 & echo $!; wait";

async fn grandchild(world: &World, id: Uuid) -> String {
    eventually("the command has started", async || {
        world.log(id).await.ok()?.pop()
    })
    .await
}

async fn ends(process_id: &str) {
    eventually("the process has ended", async || {
        let stat = std::fs::read_to_string(format!("/proc/{process_id}/stat"));
        // A zombie has ended; it only waits for its new parent.
        (!stat.is_ok_and(|it| !it.contains(") Z "))).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_cancelled_paused_or_timed_out_task_ends_its_process_group() -> Result<()> {
    let world = World::start().await?;
    let _runner = world.run(&["--concurrency", "3"], LINGERS)?;
    for (interruption, status) in [
        ("select devart.cancel_task($1)", "CANCELLED"),
        ("select devart.pause('task', $1, 'Wrong input')", "TODO"),
    ] {
        let id = world.create(json!({"title": "t"})).await?;
        let process = grandchild(&world, id).await;
        sqlx::query(interruption)
            .bind(id)
            .execute(&world.db.owner)
            .await?;
        ends(&process).await;
        assert_eq!(world.reaches(id, status).await.retry_count, 0);
    }
    let id = world
        .create(json!({"title": "t", "timeout_seconds": 1, "max_retries": 0}))
        .await?;
    world.reaches(id, "FAILED").await;
    world.prints(&format!("task {id}: ended")).await;
    Ok(())
}

#[tokio::test]
async fn the_next_task_of_a_key_starts_once_a_cancelled_command_has_ended() -> Result<()> {
    let world = World::start().await?;
    world.db.set("lease_seconds", json!(3600)).await?;
    let _runner = world.run(&["--concurrency", "2"], LINGERS)?;
    let create = "select id from devart.create_task('t', concurrency_key => 'k')";
    let create = || sqlx::query_scalar::<_, Uuid>(create).fetch_one(&world.db.owner);
    let first = create().await?;
    let process = grandchild(&world, first).await;
    let next = create().await?;
    let cancel = sqlx::query("select devart.cancel_task($1)").bind(first);
    cancel.execute(&world.db.owner).await?;
    world.reaches(next, "IN_PROGRESS").await;
    ends(&process).await;
    Ok(())
}

#[tokio::test]
async fn the_runners_own_timeout_fails_the_attempt() -> Result<()> {
    let world = World::start().await?;
    let _runner = world.run(&["--timeout", "1"], LINGERS)?;
    let id = world
        .create(json!({"title": "t", "max_retries": 0}))
        .await?;
    let error = world.reaches(id, "FAILED").await.last_error;
    assert_eq!(
        error.as_deref(),
        Some("the command did not finish within 1 seconds")
    );
    Ok(())
}

#[tokio::test]
async fn the_second_signal_requeues_without_using_a_retry() -> Result<()> {
    let world = World::start().await?;
    let mut runner = world.run(&[], LINGERS)?;
    let id = world.create(json!({"title": "t"})).await?;
    let process = grandchild(&world, id).await;
    terminate(&runner)?;
    world.prints("Finishing the running tasks").await;
    assert!(runner.try_wait()?.is_none());
    terminate(&runner)?;
    assert!(runner.wait().await?.success());
    ends(&process).await;
    assert_eq!(world.reaches(id, "TODO").await.retry_count, 0);
    Ok(())
}

#[tokio::test]
async fn a_command_that_retries_a_refusal_is_ended_and_pays_once_after_approval() -> Result<()> {
    let world = World::start().await?;
    add_model(&world.db.owner, "smart", json!({"budget_usd": 0.01})).await?;
    let script = r#"
import json, os, time, urllib.request
for tokens in (2000, 3000):
    messages = [{"role": "user", "content": f"In {os.getcwd()} mock:tokens={tokens}"}]
    request = urllib.request.Request(
        os.environ["OPENAI_BASE_URL"] + "/chat/completions",
        json.dumps({"model": "smart", "messages": messages}).encode(),
        {"Authorization": "Bearer " + os.environ["OPENAI_API_KEY"],
         "Content-Type": "application/json"})
    for _ in range(1200):
        try:
            urllib.request.urlopen(request).read()
            break
        except OSError:
            time.sleep(0.25)
print("finished")
"#;
    let _runner = world.command(&["--", "python3", "-c", script])?.spawn()?;
    let id = world.create(json!({"title": "t"})).await?;
    world.reaches(id, "AWAITING_APPROVAL").await;
    world.prints(&format!("task {id}: ended")).await;
    assert_eq!(world.approve().await?, 1);
    let task = world.reaches(id, "DONE").await;
    assert_eq!(
        (task.result, task.retry_count),
        (Some(json!("finished")), 0)
    );
    assert_eq!(world.provider.served().calls, 2);
    Ok(())
}

#[tokio::test]
async fn a_command_that_fails_during_a_pause_uses_no_retry() -> Result<()> {
    let world = World::start().await?;
    let flag = world.folder.path("paused");
    let script = format!("echo $$; until [ -e {flag} ]; do sleep 0.05; done; exit 1");
    let _runner = world.run(&[], &script)?;
    let id = world
        .create(json!({"title": "t", "max_retries": 0}))
        .await?;
    grandchild(&world, id).await;
    let pause = sqlx::query("select devart.pause('task', $1)").bind(id);
    pause.execute(&world.db.owner).await?;
    world.folder.write("paused", "")?;
    assert_eq!(world.reaches(id, "TODO").await.retry_count, 0);
    Ok(())
}
