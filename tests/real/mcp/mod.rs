//! `/mcp` with the official Python and npm clients, and the conformance suite.

mod tool_servers;

use std::path::Path;

use anyhow::{Context, Result, ensure};
use devart_common::layout::cache_dir;
use serde_json::json;
use tokio::process::Command;

use crate::support::Database;
use crate::support::api::Api;
use crate::support::mcp::task_token;
use crate::support::queue::{claim, create};

async fn run(check: &str) -> Result<()> {
    let db = Database::create().await?;
    // The first run installs the clients, which can take longer than a lease.
    script("install")?.output().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    create(&db.owner, json!({"title": "t"})).await?;
    let held = claim(&db.owner, agent.id).await?.context("a task")?;
    let output = script(check)?
        .env("DEVART_MCP_URL", format!("{}/mcp", api.anonymous.base))
        .env("DEVART_TASK_TOKEN", task_token(&api, &agent, &held).await?)
        .env("DEVART_AGENT_KEY", &agent.key)
        .output()
        .await?;
    let [stdout, stderr] = [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
    ensure!(output.status.success(), "{stdout}\n{stderr}");
    Ok(())
}

fn script(check: &str) -> Result<Command> {
    let mut command = Command::new(Path::new(env!("CARGO_MANIFEST_DIR")).join("real/mcp/run"));
    command.arg(cache_dir()?.join("mcp")).arg(check);
    command.kill_on_drop(true);
    Ok(command)
}

#[tokio::test]
async fn the_python_client_lists_and_calls_tools() -> Result<()> {
    run("python").await
}

#[tokio::test]
async fn the_npm_client_lists_and_calls_tools() -> Result<()> {
    run("npm").await
}

#[tokio::test]
async fn the_conformance_suite_fails_only_where_expected() -> Result<()> {
    run("conformance").await
}
