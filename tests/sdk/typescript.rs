//! The TypeScript SDK's tests, against a real API and gateway.

use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use devart_stack::ports;
use devart_tests::in_two_sizes;
use serde_json::json;
use tokio::process::Command;
use tokio::sync::OnceCell;

use super::agents;
use crate::support::api::Api;
use crate::support::budget::audit;
use crate::support::gateway::{Gateway, MockProvider, add_model};
use crate::support::wait::ends_within;
use crate::support::{Database, program};

const TIMEOUT: Duration = Duration::from_secs(300);

fn node() -> Result<Command> {
    let folder = agents().join("sdk-ts");
    ensure!(
        folder.join("node_modules").exists(),
        "agents/sdk-ts/node_modules is missing: devart setup --tests"
    );
    let mut command = program::node()?;
    command
        .current_dir(folder)
        .stdin(Stdio::null())
        .kill_on_drop(true);
    Ok(command)
}

async fn succeeds(what: &str, command: &mut Command) -> Result<()> {
    let output = ends_within(TIMEOUT, what, command.output()).await?;
    let printed = [output.stdout, output.stderr].concat();
    let printed = String::from_utf8_lossy(&printed);
    ensure!(output.status.success(), "{what}: {printed}");
    Ok(())
}

#[tokio::test]
async fn the_typescript_sdk_passes_its_tests() -> Result<()> {
    passes(
        "sdk workflow batches application chat proposals version",
        &[],
    )
    .await
}

#[tokio::test]
async fn the_typescript_sdk_replays_steps_and_tools() -> Result<()> {
    passes("tools replay", &[]).await
}

in_two_sizes!(a_long_conversation_has_a_bounded_history, "60", "200");

async fn a_long_conversation_has_a_bounded_history(turns: &str) -> Result<()> {
    passes("history", &[("DEVART_TEST_TURNS", turns)]).await
}

/// Runs the test files with these names.
async fn passes(names: &str, settings: &[(&str, &str)]) -> Result<()> {
    // Once, so that no test reads a file that is being written. `make check` checks the types.
    static COMPILED: OnceCell<()> = OnceCell::const_new();
    let compile = async || {
        let arguments = ["node_modules/typescript/bin/tsc", "--noCheck"];
        succeeds("the SDK compiles", node()?.args(arguments)).await
    };
    COMPILED.get_or_try_init(compile).await?;

    let db = Database::create().await?;
    db.set("max_held_percent", json!(100)).await?;
    add_model(&db.owner, "mock", json!({})).await?;
    let provider = MockProvider::start(ports::any_free()?).await?;
    let gateway = Gateway::start(&db, &provider.url).await?;
    let variables = [("GATEWAY_URL", gateway.url.as_str())];
    let api = Api::start_with(&db.authenticator_url(), &variables).await?;
    let admin = db.person("admin").await?;
    let admin = admin.token().context("a user has a token")?;
    let supervisor = db.person("supervisor").await?;
    let supervisor = supervisor.token().context("a user has a token")?;

    let python = agents().join("../.devart/venv/bin/python");
    let mut tests = node()?;
    tests
        .arg("--test")
        .args(names.split(' ').map(|it| format!("test/{it}.test.mjs")))
        .envs(settings.iter().copied())
        .env("DEVART_API_URL", &api.url)
        .env("DEVART_ADMIN_TOKEN", admin)
        .env("DEVART_TOKEN", supervisor)
        .env("DEVART_TEST_PYTHON", python)
        .env("DEVART_TEST_CLI", program::path("devart")?)
        .env("NO_PROXY", "127.0.0.1")
        .env_remove("DEVART_GATEWAY_URL");
    succeeds("the SDK's tests pass", &mut tests).await?;
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn a_workspace_of_the_typescript_sdk_keeps_its_files() -> Result<()> {
    passes("workspace-files workspace", &[]).await
}
