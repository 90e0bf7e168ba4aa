//! The sandbox of `devart agent run`, and the command's processes with and without it.

mod files;
mod network;
mod processes;
mod refusals;

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use serde_json::json;
use tokio::process::Command;
use uuid::Uuid;

use crate::runner::World;
use crate::support::queue;
use crate::support::wait::eventually;

/// A runner whose command is a shell, which reads each task's text as its script.
fn shell(world: &World, options: &[&str]) -> Result<Command> {
    world.command_with_only(&[options, &["--general-tasks", "--", "sh", "-e"]].concat())
}

/// The same runner, started by another command line.
fn through(start: &[&str], runner: &Command) -> Command {
    let runner = runner.as_std();
    let mut command = Command::new(start[0]);
    command
        .args(&start[1..])
        .args(runner.get_args())
        .current_dir("/")
        .env_clear()
        .envs(runner.get_envs().filter_map(|(name, it)| Some((name, it?))))
        .stdout(Stdio::null())
        .kill_on_drop(true);
    command
}

async fn create(world: &World, script: &str) -> Result<Uuid> {
    let task = json!({"title": "# A script", "description": script, "max_retries": 0});
    world.create(task).await
}

/// Runs a script as a task, and returns its output.
async fn output(world: &World, script: &str) -> Result<String> {
    let id = create(world, script).await?;
    let task = eventually("the task has ended", async || {
        let task = queue::task(&world.db.owner, id).await.ok()?;
        ["DONE", "FAILED"].contains(&&*task.status).then_some(task)
    })
    .await;
    ensure!(task.status == "DONE", "{script}: {:?}", task.last_error);
    Ok(serde_json::from_value(task.result.context("a result")?)?)
}

fn write_program(world: &World, name: &str, script: &str) -> Result<String> {
    let path = world.folder.write(name, format!("#!/bin/sh\n{script}\n"))?;
    fs::set_permissions(&path, Permissions::from_mode(0o755))?;
    Ok(path)
}
