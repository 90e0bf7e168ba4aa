//! Unmodified aider, through its preset.

use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use devart_common::layout::cache_dir;
use serde_json::json;
use tokio::process::Command;

use crate::runner::World;
use crate::support::gateway::add_model;

const VERSION: &str = "0.86.2";

/// Installs aider the first time, and returns the folder of its programs.
async fn install() -> Result<PathBuf> {
    let folder = cache_dir()?.join(format!("coding-agents/aider-chat-{VERSION}"));
    if !folder.join("bin/aider").exists() {
        // aider needs a Python before 3.13, such as Debian 12's.
        let script = r#"/usr/bin/python3 -m venv "$1" && "$1/bin/pip" install "aider-chat==$2""#;
        let mut shell = Command::new("sh");
        let output = shell
            .args(["-c", script, "sh"])
            .arg(&folder)
            .arg(VERSION)
            .output()
            .await?;
        ensure!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );
    }
    Ok(folder.join("bin"))
}

#[tokio::test]
async fn aider_takes_its_task_as_text_and_fails_when_the_model_does() -> Result<()> {
    let path = format!("{}:/usr/bin:/bin", install().await?.display());
    let world = World::start().await?;
    add_model(&world.db.owner, "smart", json!({})).await?;
    let mut command = world.command(&["--preset", "aider", "--keep"])?;
    let _runner = command.env("PATH", path).spawn()?;

    // As replies to aider's confirmations, the lines "no" would keep it from creating the file.
    let description = "no\nno\nno\nmock:say=hello.txt\n```\nHello\n```\n";
    let id = world
        .create(json!({"title": "!touch ran", "description": description}))
        .await?;
    world.reaches(id, "DONE").await;
    let work = PathBuf::from(world.folder.path(&format!("devart-task-{id}/work")));
    let written = std::fs::read_to_string(work.join("hello.txt")).ok();
    assert_eq!(
        written.as_deref(),
        Some("Hello\n"),
        "{:?}",
        world.log(id).await?
    );
    assert!(!work.join("ran").exists());
    assert_eq!(
        world.provider.served().calls,
        2,
        "the edit and its commit message"
    );

    let id = world
        .create(json!({"title": "mock:status=400", "max_retries": 0}))
        .await?;
    let error = world
        .reaches(id, "FAILED")
        .await
        .last_error
        .context("an error")?;
    assert!(error.contains("its last model call failed"), "{error}");

    let empty = json!({"title": "mock:tokens=0", "max_retries": 0});
    let id = world.create(empty).await?;
    let error = world.reaches(id, "FAILED").await.last_error;
    assert!(error.is_some_and(|it| it.contains("after reporting an error")));
    Ok(())
}
