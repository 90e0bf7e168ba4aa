//! Agents with tools, in unmodified frameworks. The Python tests start their own gateway, with a
//! provider that counts its calls.

use std::path::Path;
use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use devart_common::layout::cache_dir;
use devart_stack::ports;
use serde_json::json;
use tokio::process::Command;

use crate::support::api::Api;
use crate::support::gateway::{MockProvider, add_model};
use crate::support::{Database, program};

/// Runs the tests of one framework, or those of the README.
pub async fn passes(framework: &str) -> Result<()> {
    let db = Database::create().await?;
    db.set("max_held_percent", json!(100)).await?;
    add_model(&db.owner, "mock", json!({})).await?;
    let provider = MockProvider::start(ports::any_free()?).await?;
    let gateway_url = format!("http://127.0.0.1:{}", ports::any_free()?);
    let variables = [("GATEWAY_URL", gateway_url.as_str())];
    let api = Api::start_with(&db.authenticator_url(), &variables).await?;
    let admin = db.person("admin").await?;
    let supervisor = db.person("supervisor").await?;
    let output = Command::new(Path::new(env!("CARGO_MANIFEST_DIR")).join("sdk/frameworks/run"))
        .arg(cache_dir()?.join("frameworks"))
        .arg(framework)
        .env("DEVART_API_URL", &api.url)
        .env("DEVART_TEST_ADMIN", admin.token().context("a token")?)
        .env(
            "DEVART_TEST_APPROVER",
            supervisor.token().context("a token")?,
        )
        .env("DEVART_TEST_CLI", program::path("devart")?)
        .env("DEVART_TEST_GATEWAY_URL", &gateway_url)
        .env("DEVART_TEST_GATEWAY_DATABASE_URL", db.gateway_url())
        .env("DEVART_TEST_MOCK_PROVIDER_URL", &provider.url)
        .stdin(Stdio::null())
        .kill_on_drop(true)
        .output()
        .await?;
    let [stdout, stderr] = [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
    ensure!(output.status.success(), "{stderr}\n{stdout}");
    Ok(())
}

#[tokio::test]
async fn the_examples_of_the_readme_work() -> Result<()> {
    passes("readme").await
}

#[tokio::test]
async fn langchain_and_langgraph_record_their_tools_and_act_once() -> Result<()> {
    passes("langgraph_small").await
}

#[tokio::test]
async fn the_openai_agents_sdk_pays_once_and_acts_once() -> Result<()> {
    passes("openai_agents").await
}
