//! The blocks of code in docs/guides/sandboxes.md run, on this machine's own sandboxes, and print
//! what they say.

use std::env;

use anyhow::{Context, Result, ensure};
use tokio::process::Command;

use crate::support::api::Api;
use crate::support::documents::blocks;
use crate::support::local_runner::LocalRunner;
use crate::support::python::python;
use crate::support::{Database, program};

const DOCUMENT: &str = include_str!("../../docs/guides/sandboxes.md");

/// What the blocks of Python stand on.
const BEFORE: &str = "
from devart import AgentSDK, CommandResult
from devart.testing import Rehearsal
sdk = AgentSDK.from_env()
";

async fn printed(command: &mut Command) -> Result<String> {
    let output = command.output().await?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{errors}");
    Ok(String::from_utf8(output.stdout)?)
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn python_examples_print_their_documented_output() -> Result<()> {
    let db = Database::create().await?;
    let runner = LocalRunner::start(&db).await?;
    let api = Api::start_with(&db.authenticator_url(), &runner.settings()).await?;
    let agent = db.agent(&[]).await?;
    let blocks = blocks(DOCUMENT, "python");
    assert_eq!(blocks.len(), 2);
    for block in blocks {
        let script = format!("{BEFORE}{block}\nsdk.close()\n");
        let mut program = python("sdk")?;
        let program = program
            .args(["-c", &script])
            .env_remove("RABBITMQ_URL")
            .env("DEVART_API_URL", &api.url)
            .env("DEVART_API_KEY", &agent.key);
        let printed = printed(program).await?;
        let promised = block.lines().filter_map(|line| line.split_once("  # "));
        let promised: Vec<&str> = promised.map(|(_, answer)| answer).collect();
        assert_eq!(printed.lines().collect::<Vec<_>>(), promised);
    }
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn documented_commands_work() -> Result<()> {
    let db = Database::create().await?;
    let runner = LocalRunner::start(&db).await?;
    let api = Api::start_with(&db.authenticator_url(), &runner.settings()).await?;
    sqlx::query("select devart.register_agent('tester')")
        .execute(&db.owner)
        .await?;
    let supervisor = db.person("supervisor").await?.token().context("a token")?;
    let devart = program::path("devart")?;
    let folder = devart.parent().context("a folder")?.display().to_string();
    let path = format!("{folder}:{}", env::var("PATH")?);
    let [block] = blocks(DOCUMENT, "sh")[..] else {
        panic!("one block is tried");
    };
    let mut shell = Command::new("sh");
    let shell = shell
        .args(["-euc", block])
        .env("PATH", path)
        // No installation.
        .env("DEVART_ROOT", "/tmp")
        .env("DATABASE_URL", db.url())
        .env("DEVART_API_URL", &api.url)
        .env("DEVART_TOKEN", supervisor);
    let printed = printed(shell).await?;
    let expected = ["it works\n/work\n", "It lasts until ", "It is TERMINATING."];
    for part in expected {
        assert!(printed.contains(part), "{part}: {printed}");
    }
    Ok(())
}
