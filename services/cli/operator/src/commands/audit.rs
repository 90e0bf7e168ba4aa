//! `devart audit`: the audit log as a table, JSON or CSV.

use anyhow::Result;
use clap::Args;
use serde_json::json;

use crate::coverage;
use crate::remote::Remote;
use crate::table::{Column, Format};

const COLUMNS: &[Column] = &[
    ("TIME", "at"),
    ("PROJECT", "project"),
    ("ACTOR", "actor_name"),
    ("ACTION", "summary"),
    ("CHANGES", "changes"),
];

/// The arguments of `devart audit`.
#[derive(Debug, Args)]
pub struct Audit {
    /// The first day, in UTC
    #[arg(long, value_name = "YYYY-MM-DD")]
    since: Option<String>,
    /// The last day, in UTC
    #[arg(long, value_name = "YYYY-MM-DD")]
    until: Option<String>,
    /// An email address, or the name of an agent, a service account or another actor
    #[arg(long)]
    actor: Option<String>,
    /// List all projects; for admins of the installation
    #[arg(long)]
    all_projects: bool,
    /// Maximum number of entries
    #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..))]
    limit: u32,
    /// Print all matching entries as CSV
    #[arg(long, conflicts_with_all = ["json", "limit"])]
    csv: bool,
    #[command(flatten)]
    format: Format,
}

/// Prints the matching entries, newest first.
pub async fn run(it: &Audit) -> Result<()> {
    let remote = Remote::to_read().await?;
    let filter = json!({
        "since": it.since,
        "until": it.until,
        "actor": it.actor,
        "all_projects": it.all_projects,
        "limit": it.limit,
    });
    if it.csv {
        remote.print_csv("/api/audit/csv", &filter).await?;
    } else {
        let entries = remote.list("/api/audit", &filter).await?;
        it.format.list(entries, COLUMNS, "No entries match.");
    }
    if !it.all_projects {
        coverage::note_project(&remote).await?;
    }
    Ok(())
}
