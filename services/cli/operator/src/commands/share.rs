//! `devart model share` and `devart tool share`: which projects can use a model or a tool server.

use anyhow::{Context, Result};
use clap::Args;
use serde_json::json;

use crate::remote::Remote;

/// A model or tool server, and its projects.
#[derive(Debug, Args)]
pub struct Share {
    /// The name of the model or tool server
    name: String,
    /// Only these projects, separated by commas
    #[arg(
        long,
        value_name = "PROJECT",
        value_delimiter = ',',
        required_unless_present = "all"
    )]
    with: Option<Vec<String>>,
    /// Every project, including future ones
    #[arg(long, conflicts_with = "with")]
    all: bool,
}

impl Share {
    /// Shares the model or tool server. The name of its service is `prefix` followed by its own
    /// name.
    pub(super) async fn run(&self, remote: &Remote, prefix: &str) -> Result<()> {
        let name = &self.name;
        let path = remote
            .path_of("/api/services", &format!("{prefix}{name}"))
            .await?;
        let path =
            path.with_context(|| format!("this project has no model or tool server named {name}"))?;
        let body = json!({"shared": true, "projects": self.with});
        remote.put(&format!("{path}/sharing"), &body).await?;
        match self.all {
            true => say!("Every project can use {name}."),
            false => say!("Only these projects can use {name}."),
        }
        Ok(())
    }
}
