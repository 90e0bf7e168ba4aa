//! `devart costs --by`: cost reports, as a table, JSON or CSV.

use anyhow::Result;
use clap::Args;
use serde_json::json;
use time::{Duration, OffsetDateTime};

use crate::coverage;
use crate::remote::Remote;
use crate::table::{Column, Format};

/// The options that ask for a report in place of the overview.
#[derive(Debug, Args)]
pub struct Report {
    /// Group by project, user, key, customer, model, month, day or tag:NAME; separate several with commas
    #[arg(long, value_name = "GROUPS", conflicts_with = "task")]
    by: Option<String>,
    /// Report on this month, in UTC, such as 2027-01
    #[arg(long, value_name = "YYYY-MM", conflicts_with_all = ["task", "days"])]
    month: Option<String>,
    /// Report on all projects; for billing users and admins of the installation
    #[arg(long, conflicts_with = "task")]
    all_projects: bool,
    /// Print the report as CSV
    #[arg(long, conflicts_with_all = ["task", "json"])]
    csv: bool,
}

impl Report {
    pub(super) fn is_wanted(&self) -> bool {
        self.by.is_some() || self.month.is_some() || self.all_projects || self.csv
    }

    pub(super) async fn run(&self, days: i32, format: Format) -> Result<()> {
        let remote = Remote::to_read().await?;
        let by = self.by.as_deref().unwrap_or("project");
        let mut since = OffsetDateTime::now_utc().date() - Duration::days(i64::from(days) - 1);
        if by.split(',').any(|group| group.trim() == "month") {
            // Start on the first of the month, so that the earliest row covers a whole month.
            since = since.replace_day(1)?;
        }
        let filter = json!({
            "by": by,
            "whole": true,
            "month": self.month,
            "since": self.month.is_none().then(|| since.to_string()),
            "all_projects": (self.all_projects || crate::project::selected().is_some())
                .then_some(self.all_projects),
        });
        match (&self.month, self.csv || format.json) {
            (Some(_), _) => {}
            (None, true) => warn!("note: since {since}. For another period, use --month or --days"),
            (None, false) => say!("Since {since}"),
        }
        let is_of_one_project = if self.csv {
            remote
                .print_csv("/api/analytics/report/csv", &filter)
                .await?
        } else {
            let mut report = remote
                .get_filtered("/api/analytics/report", &filter)
                .await?;
            let rows = serde_json::from_value(report["items"].take())?;
            format.list(rows, &columns(by), "Nothing was spent in this period.");
            report["only_project"].is_string()
        };
        if is_of_one_project {
            coverage::note_project(&remote).await?;
        }
        Ok(())
    }
}

fn columns(by: &str) -> Vec<Column> {
    let groups = by.split(',').flat_map(|group| match group.trim() {
        "project" => vec![("PROJECT", "project")],
        "user" => vec![("USER ID", "user_id"), ("USER", "email")],
        "key" => vec![("KEY ID", "key_id"), ("KEY", "key")],
        "customer" => vec![("CUSTOMER", "customer")],
        "model" => vec![("MODEL", "model")],
        "month" => vec![("MONTH", "month")],
        "day" => vec![("DAY", "day")],
        _ => vec![("TAG", "tag")],
    });
    groups
        .chain([("CALLS", "calls"), ("SPENT", "spent_usd")])
        .collect()
}
