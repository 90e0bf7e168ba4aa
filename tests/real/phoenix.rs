//! Arize Phoenix shows the trace of a crashed and approved task.

use std::time::Duration;

use anyhow::{Result, ensure};
use devart_common::layout::cache_dir;
use devart_stack::ports;
use tokio::process::Command;

use crate::support::cli::Folder;
use crate::support::http::Http;
use crate::support::python::python;
use crate::support::wait::within;
use crate::tools::World;
use crate::traces::{all_exported, crashed_and_approved_task, exporter};

const HERE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/real");

#[tokio::test]
async fn phoenix_shows_a_crashed_and_approved_task_with_the_ledgers_tokens() -> Result<()> {
    let (folder, port) = (Folder::new()?, ports::any_free()?);
    let mut phoenix = Command::new(format!("{HERE}/run_phoenix"))
        .arg(cache_dir()?)
        .env("PHOENIX_WORKING_DIR", folder.path(""))
        .env("PHOENIX_PORT", port.to_string())
        .env("PHOENIX_GRPC_PORT", ports::any_free()?.to_string())
        .kill_on_drop(true)
        .spawn()?;
    let http = Http::new(format!("http://127.0.0.1:{port}"));
    within(Duration::from_secs(1200), "Phoenix starts", async || {
        assert!(matches!(phoenix.try_wait(), Ok(None)), "Phoenix ended");
        http.get("/healthz").await.ok()
    })
    .await;

    let world = World::start().await?;
    let _exporter = exporter(&world.db, &http.base, "true").await?;
    let ledger = crashed_and_approved_task(&world).await?;
    all_exported(&world.db).await;
    let output = python("sdk")?
        .arg(format!("{HERE}/phoenix_trace.py"))
        .arg(&http.base)
        .arg(ledger.to_string())
        .output()
        .await?;
    ensure!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(())
}
