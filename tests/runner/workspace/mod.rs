//! `--workspace`, with shell scripts as agents on two runners.

mod approvals;
mod attempts;
mod download;
mod leftovers;
mod secrets;
mod snapshots;

use std::process::Command;

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use tokio::process::Child;
use uuid::Uuid;

use super::{PRELUDE, World, terminate};
use crate::support::wait::eventually;
use crate::support::{cli, queue};

/// The start of every script.
const SHELL: &str = r#"set -e
git() { command git -c user.name=a -c user.email=a@example.org -c init.defaultBranch=main \
    -c maintenance.auto=false "$@"; }
send() { python3 "$HOME/send.py"; }
session=$DEVART_STATE_DIR/session
"#;
const SEND: &str = r#"
call = {"jsonrpc": "2.0", "id": 1, "method": "tools/call",
        "params": {"name": "send", "arguments": {}}}
exit("receipt-" not in post(json.loads(os.environ["DEVART_TOOLS"])["mail"], call))
"#;
const CLONE: [&str; 3] = [
    "--workspace",
    "--setup",
    "git clone -q file://$HOME/origin .",
];

/// Runs a script in a folder, and returns its output.
pub fn shell(folder: &str, script: &str) -> Result<String> {
    let output = Command::new("sh")
        .args(["-c", &format!("{SHELL}{script}")])
        .current_dir(folder)
        .env_clear()
        .env("PATH", "/usr/bin:/bin")
        .output()?;
    ensure!(output.status.success(), "{script}: {output:?}");
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// Creates the repository that `CLONE` clones.
fn create_origin(world: &World) -> Result<()> {
    let script = "git init -q origin; cd origin; echo bug > code; echo old > old
        head -c 500000 /dev/urandom > large; git add .; git commit -qm first";
    shell(&world.folder.path(""), script).map(drop)
}

/// Starts a runner with the temporary folder of this machine.
fn start(world: &World, machine: &str, options: &[&str], script: &str) -> Result<Child> {
    let (temporary, script) = (world.folder.path(machine), format!("{SHELL}{script}"));
    std::fs::create_dir_all(&temporary)?;
    world.folder.write("send.py", format!("{PRELUDE}{SEND}"))?;
    let mut command = world.command(&[options, &["--", "sh", "-c", &script]].concat())?;
    Ok(command.env("TMPDIR", temporary).spawn()?)
}

/// Ends the lease of a killed runner, whose last heartbeat may still be on its way.
pub async fn requeue(world: &World, id: Uuid) {
    eventually("the task is requeued", async || {
        let owner = &world.db.owner;
        if queue::status(owner, id).await.ok()? != "IN_PROGRESS" {
            return queue::make_due(owner, id).await.ok();
        }
        queue::expire_lease(owner, id).await.ok()?;
        None
    })
    .await;
}

/// Waits until the saved state has this file, and returns that state.
pub async fn saves(world: &World, id: Uuid, path: &str) -> Value {
    eventually(&format!("{path} is saved"), async || {
        let listed = world
            .admin
            .get(&format!("/api/tasks/{id}/workspaces"))
            .await
            .ok()?;
        let saved = &listed.body["items"][0];
        let mut files = saved["files"].as_array()?.iter();
        files.any(|it| it["path"] == path).then(|| saved.clone())
    })
    .await
}

/// Runs `devart task download` into the folder `got`.
async fn download(world: &World, id: Uuid, more: &[&str]) -> Result<cli::Ran> {
    let token = world.db.person("admin").await?.token().context("a token")?;
    let mut command = cli::without_database(&world.folder, &["task", "download"])?;
    command
        .args([&id.to_string(), "-o", &world.folder.path("got")])
        .args(more)
        .env("DEVART_API_URL", &world.api.url)
        .env("DEVART_TOKEN", &token);
    cli::run(&mut command)
}

async fn result(world: &World, id: Uuid) -> Result<String> {
    let result = world.reaches(id, "DONE").await.result.context("a result")?;
    Ok(serde_json::from_value(result)?)
}
