//! `devart task fork` and `devart task export`.

use std::path::PathBuf;

use anyhow::{Context, Result};
use clap::Args;
use devart_common::output;
use serde_json::json;

use crate::ids::GivenId;
use crate::remote::Remote;
use crate::table::{self, Format};
use crate::{api, names};

/// The arguments of `devart task fork`.
#[derive(Debug, Args)]
pub struct Fork {
    /// Task ID or its last 8 characters
    id: GivenId,
    /// The first model call to make again, as `devart call list --task ID` numbers it
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    from_call: i32,
    /// A required capability instead of the original's; may be repeated
    #[arg(long = "capability", value_name = "NAME", value_parser = names::name)]
    capabilities: Option<Vec<String>>,
    #[command(flatten)]
    format: Format,
}

/// The arguments of `devart task export`.
#[derive(Debug, Args)]
pub struct Export {
    /// Task ID or its last 8 characters
    id: GivenId,
    /// Write to this file instead of standard output
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
}

pub async fn fork(it: &Fork) -> Result<()> {
    let remote = Remote::to_change().await?;
    let id = remote.resolve(&it.id, &["task"]).await?;
    let body = json!({"from_call": it.from_call, "capabilities": it.capabilities});
    let task = remote.post(&format!("/api/tasks/{id}/fork"), &body).await?;
    match it.format.json {
        true => table::print_json(&task),
        false => say!("{}", api::text(&task, "id")?),
    }
    Ok(())
}

pub async fn export(it: &Export) -> Result<()> {
    let remote = Remote::to_read().await?;
    let id = remote.resolve(&it.id, &["task"]).await?;
    let path = format!("/api/tasks/{id}/record");
    let record = output::json_text(&remote.download(&path, &json!({})).await?) + "\n";
    match &it.output {
        Some(file) => std::fs::write(file, record)
            .with_context(|| format!("cannot write {}", file.display()))?,
        None => output::print(&record),
    }
    Ok(())
}
