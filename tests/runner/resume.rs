//! `--resume` keeps a task's directories and continues a preset's session.

use std::path::Path;

use anyhow::{Context, Result};
use serde_json::json;

use super::{World, terminate};
use crate::support::wait::eventually;

const PRESET: &str = r#"
command = ["sh", "-c", '''
    if [ "$1" = continued ]; then cat draft -; exit; fi
    echo half > draft; touch ${DEVART_STATE_DIR}/session; kill -KILL $$''', "sh"]
resume = {arguments = ["continued"], session = "session"}
"#;

#[tokio::test]
async fn the_next_attempt_continues_the_session_and_removes_its_files() -> Result<()> {
    let world = World::start().await?;
    world.folder.write("own.toml", PRESET)?;
    let _runner = world
        .command(&["--resume", "--preset", "own.toml"])?
        .spawn()?;
    let id = world.create(json!({"title": "Write"})).await?;
    let result = world.reaches(id, "DONE").await.result.context("a result")?;
    let text = result.as_str().context("a string")?;
    assert!(
        text.starts_with("half\nYou were interrupted.") && text.contains("\nWrite\n"),
        "{text}"
    );
    assert!(
        world
            .log(id)
            .await?
            .concat()
            .contains("continuing the session")
    );
    world.prints("completed").await;
    assert!(!std::fs::exists(
        world.folder.path(&format!("devart-task-{id}"))
    )?);
    Ok(())
}

#[tokio::test]
async fn files_outlast_the_runner_until_the_task_ends_and_another_machine_starts_afresh()
-> Result<()> {
    let world = World::start().await?;
    let script = "[ -e draft ] && exit; touch draft; echo working; sleep 300";
    let mut runner = world.run(&["--resume", "--concurrency", "3"], script)?;
    let kept = world.create(json!({"title": "kept"})).await?;
    let cancelled = world.create(json!({"title": "cancelled"})).await?;
    let moved = world.create(json!({"title": "moved"})).await?;
    for id in [kept, cancelled, moved] {
        world.logs(id, "working").await;
    }
    terminate(&runner)?;
    world.prints("Finishing the running tasks").await;
    terminate(&runner)?;
    runner.wait().await?;

    let [of_cancelled, of_moved] =
        [cancelled, moved].map(|id| world.folder.path(&format!("devart-task-{id}")));
    assert!(Path::new(&of_cancelled).exists());
    std::fs::remove_dir_all(&of_moved)?;
    let cancel = "select devart.cancel_task($1)";
    sqlx::query(cancel)
        .bind(cancelled)
        .execute(&world.db.owner)
        .await?;
    let _runner = world.run(&["--resume", "--concurrency", "3"], script)?;
    world.reaches(kept, "DONE").await;
    world.logs(moved, "starting afresh").await;
    sqlx::query(cancel)
        .bind(moved)
        .execute(&world.db.owner)
        .await?;
    eventually("the files of cancelled tasks are removed", async || {
        (!Path::new(&of_cancelled).exists() && !Path::new(&of_moved).exists()).then_some(())
    })
    .await;
    Ok(())
}
