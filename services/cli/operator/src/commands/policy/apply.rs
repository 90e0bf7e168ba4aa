//! `devart policy apply` and `remove`, for a project's admins. `devart config apply` needs an admin
//! of the installation.

use std::path::Path;

use anyhow::{Context, Result, anyhow};

use super::print_warnings;
use crate::api;
use crate::commands::config::file::File;
use crate::remote::Remote;

/// Sets each policy of the file, and stops at the first that is refused.
pub(super) async fn apply(path: &Path) -> Result<()> {
    let file = File::read_with_policies(path)?;
    let remote = Remote::to_change().await?;
    let project = api::text(&remote.get("/api/me").await?, "project")?;
    let (prefix, policies) = file.policies(&project)?;
    let policies = policies.as_object();
    for (name, definition) in policies.context("`policies` must map names to policies")? {
        let path = format!("{prefix}policies.{name}");
        super::name(name).map_err(|problem| anyhow!("{}: {problem}", file.place(&path)))?;
        let set = remote
            .put(&format!("/api/policies/{name}"), definition)
            .await;
        set.map_err(|error| file.locate_below(&path, error))?;
        say!("Set the policy {name} in the project {project}.");
    }
    print_warnings(&remote).await
}

pub(super) async fn remove(name: &str) -> Result<()> {
    let remote = Remote::to_change().await?;
    remote.delete(&format!("/api/policies/{name}")).await?;
    say!("Removed the policy {name}. Its counts are kept.");
    warn!("warning: the calls that {name} asked about or denied can now run");
    Ok(())
}
