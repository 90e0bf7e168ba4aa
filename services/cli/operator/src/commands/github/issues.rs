//! `devart github issues`: the issues and assignments that agents have worked on, and their totals.

use anyhow::Result;
use clap::Args;
use serde_json::json;

use crate::names;
use crate::remote::Remote;
use crate::table::{self, Column, Format, plain};

const COLUMNS: &[Column] = &[
    ("REPOSITORY", "repository"),
    ("ISSUE", "number"),
    ("STATE", "state"),
    ("PULL REQUEST", "pull_number"),
    ("TURNS", "turns"),
    ("COST", "cost_usd"),
    ("TASK", "task_id"),
    ("TITLE", "title"),
];

const TOTALS: &[Column] = &[
    ("REPOSITORY", "repository"),
    ("ISSUES", "issues"),
    ("PULL REQUESTS", "pull_requests"),
    ("MERGED", "merged"),
    ("COST", "cost_usd"),
    ("COST PER MERGE", "cost_per_merge_usd"),
];

/// The arguments of `devart github issues`.
#[derive(Debug, Args)]
pub struct Issues {
    /// Only this repository
    #[arg(long, value_name = "OWNER/NAME", value_parser = names::name)]
    repository: Option<String>,
    /// Maximum number of issues; the totals count all of them
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..))]
    limit: u32,
    /// Include assignments in the JSON; the table always has them
    #[arg(long)]
    assignments: bool,
    #[command(flatten)]
    format: Format,
}

pub(super) async fn list(it: &Issues) -> Result<()> {
    let remote = Remote::to_read().await?;
    // A program that reads the JSON expects each row to have a number.
    let with_assignments = (it.assignments || !it.format.json).then_some(true);
    let filter = json!({"repository": it.repository, "limit": it.limit, "with_assignments": with_assignments});
    let mut issues = remote.list("/api/issues", &filter).await?;
    let filter = json!({"with_assignments": with_assignments});
    let response = remote.get_filtered("/api/issues/totals", &filter).await?;
    let mut totals = response["items"].as_array().cloned().unwrap_or_default();
    if let Some(name) = &it.repository {
        totals.retain(|row| plain(&row["repository"]).eq_ignore_ascii_case(name));
    }
    if it.format.json {
        table::print_json(&json!({"issues": issues, "totals": totals}));
        return Ok(());
    }
    for row in issues.iter_mut().filter(|it| it["number"].is_null()) {
        row["number"] = "assignment".into();
        if row["assignment_id"].is_string() {
            row["task_id"] = row["assignment_id"].take();
        }
    }
    let if_empty = "There are no issues. Work on one needs a rule with `--event work`.";
    it.format.list(issues, COLUMNS, if_empty);
    for row in &mut totals {
        let percent = (100.0 * row["merged_share"].as_f64().unwrap_or_default()).round();
        row["merged"] = format!("{} ({percent}%)", row["merged"]).into();
    }
    if !totals.is_empty() {
        say!("");
        it.format.list(totals, TOTALS, "");
    }
    Ok(())
}
