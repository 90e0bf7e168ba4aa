//! What the supervisor knows of the agent that the demo leaves running.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result};
use devart_common::env_file;
use devart_common::layout::Layout;

/// Its name, among the parts and the logs, too.
pub const PART: &str = "demo-agent";

/// What its process is given.
pub const API_URL: &str = "DEVART_API_URL";
pub const API_KEY: &str = "DEVART_API_KEY";
pub const BROKER_PORT: &str = "DEVART_BROKER_PORT";

/// How often the supervisor looks whether it was asked for.
const LOOK: Duration = Duration::from_secs(2);

/// Returns when this installation has one.
pub async fn is_there(layout: &Layout) {
    while !file(layout).exists() {
        tokio::time::sleep(LOOK).await;
    }
}

/// Its key, if it has one.
pub fn key(layout: &Layout) -> Result<Option<String>> {
    let mut recorded = env_file::read(&file(layout)).context("reading the key of the demo")?;
    Ok(recorded.remove(API_KEY))
}

/// Where the demo leaves its key.
pub fn file(layout: &Layout) -> PathBuf {
    layout.run_dir().join(PART)
}
