//! `devart policy test`: runs a file's policies over recorded calls.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::Result;
use clap::Args;
use devart_common::output::one_line;
use serde::Deserialize;
use serde_json::{Value, json};

use super::counted;
use crate::commands::config::file::File;
use crate::remote::Remote;
use crate::table::{Format, plain, print_json};
use crate::{api, search};

const BETWEEN_PROGRESS_LINES: Duration = Duration::from_secs(3);

/// The arguments of `devart policy test`.
#[derive(Debug, Args)]
pub struct Test {
    /// A configuration file, or a file with only a top-level `policies:`
    file: PathBuf,
    /// Test the calls from this time on: an age (12h, 7d), a date in UTC or an RFC 3339 time
    #[arg(long, value_name = "TIME", default_value = "30d", value_parser = search::moment)]
    since: String,
    #[command(flatten)]
    format: Format,
}

#[derive(Deserialize)]
struct Report {
    skipped: i64,
    allowed: i64,
    asked: i64,
    denied: i64,
    policies: Vec<Tested>,
}

#[derive(Deserialize)]
struct Tested {
    name: String,
    matched: i64,
    asked: i64,
    denied: i64,
    errors: i64,
    approved: i64,
    rejected: i64,
    passed_approved: i64,
    passed_rejected: i64,
    examples: Vec<Example>,
}

#[derive(Deserialize)]
struct Example {
    task_id: Option<String>,
    tool: String,
    arguments: Option<String>,
    at: String,
    reason: String,
}

pub(super) async fn run(it: &Test) -> Result<()> {
    let file = File::read_with_policies(&it.file)?;
    let remote = Remote::to_read().await?;
    let project = api::text(&remote.get("/api/me").await?, "project")?;
    let (prefix, policies) = file.policies(&project)?;
    let body = json!({"policies": policies, "since": it.since});
    let started = remote.post("/api/policy-tests", &body).await;
    let started = started.map_err(|error| file.locate_policy(&prefix, error))?;
    let report = finish(&remote, started).await?;
    match it.format.json {
        true => print_json(&report),
        false => Report::deserialize(&report)?.print(&it.since, policies),
    }
    for warning in report["warnings"].as_array().into_iter().flatten() {
        let place = file.place(&format!("{prefix}policies.{}", plain(&warning["policy"])));
        let message = one_line(&plain(&warning["message"]));
        warn!("warning: {place}: {message}");
    }
    Ok(())
}

/// Continues a test until its report is complete.
async fn finish(remote: &Remote, mut report: Value) -> Result<Value> {
    let mut next_line = Instant::now();
    while report["done"] == false {
        if Instant::now() >= next_line {
            next_line = Instant::now() + BETWEEN_PROGRESS_LINES;
            warn!(
                "Read {} of {} calls ...",
                report["read"], report["recorded"]
            );
        }
        let path = format!("/api/policy-tests/{}/continue", api::text(&report, "id")?);
        report = remote.post_empty(&path).await?;
    }
    Ok(report)
}

impl Report {
    fn print(&self, since: &str, definitions: &Value) {
        say!(
            "The policies match {} since {}: {} allowed, {} asked about, {} denied.",
            counted(self.allowed + self.asked + self.denied, "call"),
            to_the_minute(since),
            self.allowed,
            self.asked,
            self.denied
        );
        if self.skipped > 0 {
            let skipped = counted(self.skipped, "call");
            say!("Skipped {skipped} without stored arguments.");
        }
        self.policies.iter().for_each(Tested::print);
        let has_total = |it: &Tested| definitions[&it.name]["total"].is_object();
        if self.policies.iter().any(has_total) {
            say!(
                "\nThe figures for totals are an estimate. Counts start at zero, and a call that a \
                 policy asks about\nis counted if it ran at the time."
            );
        }
    }
}

impl Tested {
    fn print(&self) {
        say!(
            "\n{}: matches {}, asks about {}, denies {}",
            self.name,
            counted(self.matched, "call"),
            self.asked,
            self.denied
        );
        if self.errors > 0 {
            let calls = counted(self.errors, "call");
            say!("  An expression failed for {calls}. An error takes `else`.");
        }
        for (verb, approved, rejected) in [
            ("asks about or denies", self.approved, self.rejected),
            ("allows", self.passed_approved, self.passed_rejected),
        ] {
            if approved + rejected > 0 {
                say!(
                    "  Of the calls that it {verb}, users approved {approved} and \
                     rejected {rejected}."
                );
            }
        }
        if !self.examples.is_empty() {
            say!("  Examples:");
        }
        self.examples.iter().for_each(Example::print);
    }
}

impl Example {
    fn print(&self) {
        let task = self.task_id.as_ref().and_then(|id| id.get(28..));
        let task = task.map_or_else(String::new, |id| format!(", task {id}"));
        let arguments = self.arguments.as_deref().unwrap_or_default();
        let call = one_line(&format!("{} {arguments}", self.tool));
        say!("    {}{task}: {call}", to_the_minute(&self.at));
        say!("      {}", one_line(&self.reason));
    }
}

/// Shortens an RFC 3339 time in UTC.
fn to_the_minute(at: &str) -> String {
    match at.get(..16).filter(|_| at.ends_with('Z')) {
        Some(minute) => format!("{} UTC", minute.replace('T', " ")),
        None => at.to_owned(),
    }
}
