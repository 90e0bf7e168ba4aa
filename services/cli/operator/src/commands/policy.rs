//! `devart policy`: conditions on tool calls, and the counts of their totals.

mod apply;
mod test;

use std::path::PathBuf;

use anyhow::Result;
use clap::{ArgGroup, Args, Subcommand};
use devart_common::output::one_line;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::ids::GivenId;
use crate::remote::Remote;
use crate::table::{Column, Format, plain};

const POLICIES: &[Column] = &[
    ("NAME", "name"),
    ("TOOLS", "tools"),
    ("REQUIRE", "require"),
    ("TOTAL", "total"),
    ("ELSE", "else"),
];
const COUNTS: &[Column] = &[
    ("ID", "id"),
    ("POLICY", "policy"),
    ("VALUE", "value"),
    ("USED", "used"),
    ("MAX", "max"),
    ("RESETS", "resets_at"),
];
/// The most counts of one policy that the API lists.
const MOST_COUNTS: u32 = 1000;

/// The subcommands of `devart policy`.
#[derive(Debug, Subcommand)]
pub enum Policy {
    /// List the policies, with warnings about them
    List(Format),
    /// Show what a file's policies would have done with recorded calls; changes nothing
    Test(test::Test),
    /// Add or replace a file's policies in the current project; other policies stay
    Apply {
        /// A configuration file, or a file with only a top-level `policies:`
        file: PathBuf,
    },
    /// Remove a policy
    Remove {
        /// The policy
        #[arg(value_parser = name)]
        name: String,
    },
    /// List the counts of totals, highest first
    Totals(Totals),
    /// Reset one count of a policy's total, or all of them
    #[command(override_usage = "devart policy reset [OPTIONS] <NAME> <VALUE|--id <ID>|--all>")]
    Reset(Reset),
}

/// The arguments of `devart policy totals`.
#[derive(Debug, Args)]
pub struct Totals {
    /// Only the counts of this policy
    #[arg(value_parser = name)]
    name: Option<String>,
    /// Only the counts for this value of `per`, such as a customer
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true)]
    per: Option<String>,
    /// Maximum number of counts for each policy
    #[arg(long, default_value_t = 50)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=i64::from(MOST_COUNTS)))]
    limit: u32,
    #[command(flatten)]
    format: Format,
}

/// The arguments of `devart policy reset`.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("counts").required(true).args(["value", "id", "all"]))]
pub struct Reset {
    /// The policy
    #[arg(value_parser = name)]
    name: String,
    /// The count's value of `per`, such as a customer
    #[arg(allow_negative_numbers = true)]
    value: Option<String>,
    /// The count's ID or its last 8 characters, from `devart policy totals`
    #[arg(long)]
    id: Option<GivenId>,
    /// All counts of the policy
    #[arg(long)]
    all: bool,
}

/// Runs the command through the API.
pub async fn run(command: Policy) -> Result<()> {
    match command {
        Policy::List(format) => list(format).await,
        Policy::Test(it) => test::run(&it).await,
        Policy::Apply { file } => apply::apply(&file).await,
        Policy::Remove { name } => apply::remove(&name).await,
        Policy::Totals(it) => totals(&it).await,
        Policy::Reset(it) => reset(&it).await,
    }
}

async fn list(format: Format) -> Result<()> {
    let remote = Remote::to_read().await?;
    let mut policies = items(remote.get("/api/policies").await?);
    if !format.json {
        policies = policies.iter().map(policy_row).collect();
    }
    let advice = "No policies. Write them in a file, and run `devart policy apply FILE`.";
    format.list(policies, POLICIES, advice);
    print_warnings(&remote).await
}

async fn print_warnings(remote: &Remote) -> Result<()> {
    for warning in items(remote.get("/api/policy-warnings").await?) {
        let message = one_line(&plain(&warning["message"]));
        warn!("warning: {}: {message}", plain(&warning["policy"]));
    }
    Ok(())
}

fn policy_row(policy: &Value) -> Value {
    let mut row = policy["definition"].clone();
    row["name"] = policy["name"].clone();
    if row["total"].is_object() {
        row["total"] = total_in_words(&row["total"]).into();
    }
    if !row["quorum"].is_null() {
        row["else"] = format!("ask, quorum {}", row["quorum"]).into();
    }
    row
}

/// Such as "args.dollars <= 200 per customer a month".
fn total_in_words(total: &Value) -> String {
    let sum = total.get("sum").map_or_else(|| "calls".to_owned(), plain);
    let mut words = vec![sum, "<=".to_owned(), plain(&total["max"])];
    words.extend(total.get("per").map(|it| format!("per {}", plain(it))));
    let period = total["period"].as_str().filter(|it| *it != "none");
    words.extend(period.map(|it| format!("a {it}")));
    words.join(" ")
}

async fn totals(it: &Totals) -> Result<()> {
    let remote = Remote::to_read().await?;
    let filter = json!({"policy": it.name, "per": it.per, "limit": it.limit});
    let mut counts = items(remote.get_filtered("/api/policy-totals", &filter).await?);
    let mut cut: Vec<(String, u64)> = counts
        .iter()
        .filter_map(|count| Some((plain(&count["policy"]), count["counts"].as_u64()?)))
        .filter(|(_, all)| *all > u64::from(it.limit))
        .collect();
    cut.dedup();
    if !it.format.json {
        counts.iter_mut().for_each(name_missing_members);
    }
    let advice = "No counts in the current period.";
    it.format.list(counts, COUNTS, advice);
    for (policy, all) in cut {
        warn!(
            "note: only the {} highest of the {all} counts of {policy} are listed",
            it.limit
        );
    }
    Ok(())
}

fn name_missing_members(count: &mut Value) {
    let value = match count["has_value"] == true {
        true => "(not shown)",
        false => "(project)",
    };
    for (member, words) in [("value", value), ("resets_at", "never")] {
        if count[member].is_null() {
            count[member] = words.into();
        }
    }
}

async fn reset(it: &Reset) -> Result<()> {
    let remote = Remote::to_change().await?;
    let body = match (&it.value, &it.id) {
        (Some(value), _) => json!({"per": value}),
        (_, Some(id)) => json!({"count_id": count_id(&remote, &it.name, id).await?}),
        _ => json!({"all": it.all}),
    };
    let path = format!("/api/policies/{}/reset", it.name);
    let reset = remote.post(&path, &body).await?["reset"].as_i64();
    let reset = counted(reset.unwrap_or_default(), "count");
    say!("Reset {reset} of {}.", it.name);
    Ok(())
}

async fn count_id(remote: &Remote, policy: &str, given: &GivenId) -> Result<Uuid> {
    if let Some(id) = given.full() {
        return Ok(id);
    }
    let filter = json!({"policy": policy, "limit": MOST_COUNTS});
    let counts = items(remote.get_filtered("/api/policy-totals", &filter).await?);
    let end = given.to_string().to_lowercase();
    let ids = counts.iter().filter_map(|count| count["id"].as_str());
    let ids = ids.filter(|id| id.ends_with(&end)).map(str::parse);
    let ids = ids.collect::<Result<Vec<Uuid>, _>>()?;
    given.only(&ids, &format!("listed count of {policy}"))
}

/// A policy's name for clap. It needs no escaping in a path.
fn name(text: &str) -> Result<String, &'static str> {
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || matches!(it, '-' | '_');
    match !text.is_empty() && text.chars().all(is_allowed) {
        true => Ok(text.to_owned()),
        false => Err("it must consist of letters, digits, - and _"),
    }
}

/// Such as "1 call" or "2 calls".
fn counted(number: i64, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

fn items(mut list: Value) -> Vec<Value> {
    match list["items"].take() {
        Value::Array(items) => items,
        _ => Vec::new(),
    }
}
