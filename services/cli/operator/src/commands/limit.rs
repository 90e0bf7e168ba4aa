//! `devart limit`: rate limits of keys, agents, projects, deployments and tool servers.

use anyhow::{Result, ensure};
use clap::{Args, Subcommand};
use serde_json::{Value, json};
use uuid::Uuid;

use super::budget;
use crate::ids::GivenId;
use crate::remote::Remote;
use crate::table::{Column, Format, plain};

const PATH: &str = "/api/rate-limits";

/// Each limit, and the member that has its usage.
const MEASURES: [(&str, &str); 3] = [
    ("requests_per_minute", "requests_used"),
    ("tokens_per_minute", "tokens_used"),
    ("calls_in_flight", "calls_running"),
];

const COLUMNS: &[Column] = &[
    ("SCOPE", "scope"),
    ("ID", "scope_id"),
    ("NAME", "name"),
    ("REQUESTS/MIN", "requests_per_minute"),
    ("TOKENS/MIN", "tokens_per_minute"),
    ("IN FLIGHT", "calls_in_flight"),
];

/// The subcommands of `devart limit`.
#[derive(Debug, Subcommand)]
pub enum Limit {
    /// List rate limits and their usage
    List(Format),
    /// Set rate limits; those that you omit stay as they are
    Set {
        #[command(flatten)]
        subject: Subject,
        #[command(flatten)]
        rates: Rates,
    },
    /// Remove all rate limits of a key, agent, project, deployment or tool server
    Remove(Subject),
}

/// The key, agent, project, deployment or tool server whose calls are limited.
#[derive(Debug, Args)]
pub struct Subject {
    /// What the limit applies to
    #[arg(value_parser = ["key", "agent", "project", "deployment", "tool-server"])]
    scope: String,
    /// A name or an id; a deployment is MODEL@PROVIDER, or MODEL if it has only one
    #[arg(value_parser = GivenId::or_name)]
    name: GivenId,
}

/// The limits to change.
#[derive(Debug, Args)]
#[group(required = true, multiple = true)]
pub struct Rates {
    /// Requests per minute
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    rpm: Option<i64>,
    /// Input and output tokens per minute
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    tpm: Option<i64>,
    /// Calls that may run at once
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    max_in_flight: Option<i64>,
}

/// Runs the command through the API.
pub async fn run(command: Limit) -> Result<()> {
    match command {
        Limit::List(format) => print(format, all(&Remote::to_read().await?).await?),
        Limit::Set { subject, rates } => {
            let remote = Remote::to_change().await?;
            let id = subject.id(&remote).await?;
            let before = one(&remote, id).await?;
            let mut body = json!({"scope": subject.scope(), "scope_id": id});
            let given = [rates.rpm, rates.tpm, rates.max_in_flight];
            for ((name, _), value) in MEASURES.into_iter().zip(given) {
                body[name] = json!(value.or(before[name].as_i64()));
            }
            remote.put(PATH, &body).await?;
            print(Format::default(), vec![one(&remote, id).await?]);
        }
        Limit::Remove(subject) => {
            let remote = Remote::to_change().await?;
            let id = subject.id(&remote).await?;
            ensure!(
                is_limited(&one(&remote, id).await?),
                "{} has no rate limit; see `devart limit list`",
                subject.name
            );
            let body = json!({"scope": subject.scope(), "scope_id": id});
            remote.put(PATH, &body).await?;
            say!("Removed the rate limits.");
        }
    }
    Ok(())
}

async fn all(remote: &Remote) -> Result<Vec<Value>> {
    let list = remote.get(PATH).await?;
    Ok(list["items"].as_array().cloned().unwrap_or_default())
}

/// The rate limits of one subject, or null if it is not listed.
async fn one(remote: &Remote, id: Uuid) -> Result<Value> {
    let (mut items, id) = (all(remote).await?.into_iter(), json!(id));
    Ok(items.find(|it| it["scope_id"] == id).unwrap_or_default())
}

fn is_limited(item: &Value) -> bool {
    MEASURES.iter().any(|(name, _)| !item[*name].is_null())
}

fn print(format: Format, mut items: Vec<Value>) {
    items.retain(is_limited);
    for item in items.iter_mut().filter(|_| !format.json) {
        for (name, usage) in MEASURES {
            if let (Some(limit), Some(used)) = (item[name].as_i64(), item[usage].as_i64()) {
                item[name] = json!(format!("{used} of {limit}"));
            }
        }
    }
    let advice = "No rate limits. Set one: devart limit set agent NAME --rpm 60";
    format.list(items, COLUMNS, advice);
}

impl Subject {
    fn scope(&self) -> String {
        self.scope.replace('-', "_")
    }

    async fn id(&self, remote: &Remote) -> Result<Uuid> {
        if let Some(id) = self.name.full() {
            return Ok(id);
        }
        match self.scope.as_str() {
            "agent" => remote.resolve(&self.name, &["agent"]).await,
            "key" | "project" => budget::find(remote, &self.scope, &self.name).await,
            _ => self.find_in(&all(remote).await?),
        }
    }

    fn find_in(&self, items: &[Value]) -> Result<Uuid> {
        let (scope, given) = (self.scope(), self.name.to_string());
        let mut ids: Vec<Uuid> = Vec::new();
        for item in items.iter().filter(|it| it["scope"] == scope) {
            let (id, name) = (plain(&item["scope_id"]), plain(&item["name"]));
            let is_model = name.rsplit_once('@').is_some_and(|it| it.0 == given);
            if name == given || is_model || (self.name.is_short() && id.ends_with(&given)) {
                ids.push(id.parse()?);
            }
        }
        self.name.only(&ids, &self.scope.replace('-', " "))
    }
}
