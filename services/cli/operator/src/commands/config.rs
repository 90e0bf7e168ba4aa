//! `devart config`: the installation's configuration as a file. The database checks and applies it.

pub(super) mod file;

use std::path::PathBuf;

use anyhow::{Result, ensure};
use clap::{Args, Subcommand};
use devart_common::output;
use serde_json::{Value, json};

use self::file::File;
use crate::remote::Remote;
use crate::table::{Format, plain, print_json};
use crate::yaml::write::{block, inline};

const PATH: &str = "/api/config";

/// The subcommands of `devart config`.
#[derive(Debug, Subcommand)]
pub enum Config {
    /// Print the configuration as YAML, without secrets
    Export,
    /// Check a file, and show what applying it would change
    Diff {
        #[command(flatten)]
        source: Source,
        /// Exit with status 1 if there are changes
        #[arg(long)]
        exit_code: bool,
    },
    /// Apply a file: all of its changes, or none
    Apply(Source),
    /// Print the file's JSON Schema, for editors
    Schema,
}

/// A file, and how to apply it.
#[derive(Debug, Args)]
pub struct Source {
    /// The configuration, in YAML or JSON
    file: PathBuf,
    /// Also remove or reset everything that the file omits
    #[arg(long)]
    prune: bool,
    #[command(flatten)]
    format: Format,
}

/// Runs the command through the API.
pub async fn run(command: Config) -> Result<()> {
    // Reading the configuration needs an admin too.
    let remote = Remote::to_change().await?;
    match command {
        Config::Export => output::print(&block(&remote.get(PATH).await?, 0)),
        Config::Schema => print_json(&remote.get("/api/config/schema").await?),
        Config::Apply(source) => {
            apply(&remote, &source, false).await?;
        }
        Config::Diff { source, exit_code } => {
            let changes = apply(&remote, &source, true).await?;
            ensure!(
                !exit_code || changes == 0,
                "the installation differs from the file"
            );
        }
    }
    Ok(())
}

/// Returns the number of changes.
async fn apply(remote: &Remote, source: &Source, dry_run: bool) -> Result<usize> {
    let file = File::read(&source.file)?;
    let body = json!({"config": file.with_secrets()?, "prune": source.prune, "dry_run": dry_run});
    let result = remote
        .put(PATH, &body)
        .await
        .map_err(|error| file.locate(error))?;
    for warning in result["warnings"].as_array().into_iter().flatten() {
        let place = file.place(&plain(&warning["path"]));
        warn!("warning: {place}: {}", plain(&warning["message"]));
    }
    let changes = result["changes"].as_array().cloned().unwrap_or_default();
    match source.format.json {
        true => print_json(&result),
        false => print_changes(&changes, dry_run),
    }
    Ok(changes.len())
}

fn print_changes(changes: &[Value], dry_run: bool) {
    for change in changes {
        let path = output::one_line(&plain(&change["path"]));
        match (&change["before"], &change["after"]) {
            (Value::Null, after) => say!("+ {path}: {}", inline(after)),
            (before, Value::Null) => say!("- {path}: {}", inline(before)),
            (before, after) => say!("~ {path}: {} -> {}", inline(before), inline(after)),
        }
    }
    let state = if dry_run { "to apply" } else { "applied" };
    match changes.len() {
        0 => say!("No changes."),
        1 => say!("1 change {state}."),
        count => say!("{count} changes {state}."),
    }
}
