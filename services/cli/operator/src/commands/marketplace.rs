//! `devart marketplace`: publish and install workflows and agents within an installation.

use std::path::PathBuf;
use std::str::FromStr;

use anyhow::{Context, Result, bail, ensure};
use clap::{Args, Subcommand};
use devart_common::output;
use devart_core::marketplace::AGENT_SCHEMA;
use devart_core::status::ItemStatus;
use rust_decimal::Decimal;
use serde::Deserialize;
use serde_json::{Value, json};

use super::workflow::{locate, open};
use crate::remote::{Refusal, Remote, without_nulls};
use crate::table::{Format, plain, print_json};
use crate::variables;

const MARKETPLACE: &str = "/api/marketplace";

/// The subcommands of `devart marketplace`.
#[derive(Debug, Subcommand)]
pub enum Marketplace {
    /// Publish a workflow or an agent from a file
    Publish(Publish),
    /// Search published items and show their usage statistics
    Search(Search),
    /// Show a version and its manifest
    Show(Named),
    /// Install a workflow, or register an agent
    Install(Install),
    /// Prevent new installs of a version; existing installs keep working
    Yank(Judge),
    /// Mark a version as deprecated
    Deprecate(Judge),
    /// Undo a yank or a deprecation
    Restore(Judge),
    /// Print an agent's A2A agent card
    Card(Card),
    /// Print the JSON Schema of an agent's file, for editors
    Schema,
}

/// An item and an optional version. Without one, the version that would be installed is used.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Item {
    name: String,
    version: Option<String>,
}

impl FromStr for Item {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (name, version) = match text.split_once('@') {
            Some((name, version)) => (name, Some(version.to_owned())),
            None => (text, None),
        };
        match name.split('/').count() {
            2 => Ok(Self {
                name: name.to_owned(),
                version,
            }),
            _ => Err("expected OWNER/NAME or OWNER/NAME@VERSION".to_owned()),
        }
    }
}

/// A new version.
#[derive(Debug, Args)]
pub struct Publish {
    /// A workflow as `devart workflow` takes it, or an agent; in YAML or JSON
    file: PathBuf,
    #[arg(value_name = "OWNER/NAME@VERSION")]
    item: Item,
    /// Description; default: the workflow's own
    #[arg(long)]
    description: Option<String>,
    /// Search tag; may be repeated
    #[arg(long = "tag")]
    tags: Vec<String>,
    /// URL of the documentation
    #[arg(long)]
    repository_url: Option<String>,
}

/// The arguments of `devart marketplace search`.
#[derive(Debug, Args)]
pub struct Search {
    /// Words that must all occur in the name, description or tags
    words: Vec<String>,
    #[arg(long)]
    tag: Option<String>,
    /// Show only items of this kind
    #[arg(long = "type", value_parser = ["agent", "workflow"])]
    kind: Option<String>,
    /// Sort by usage, most used first
    #[arg(long)]
    by_use: bool,
    #[command(flatten)]
    format: Format,
}

impl Search {
    /// The filter as the API's query parameters.
    fn filter(&self) -> Value {
        json!({
            "q": self.words.join(" "),
            "tag": self.tag,
            "type": self.kind.as_deref().map(str::to_uppercase),
            "sort": self.by_use.then_some("use"),
        })
    }
}

/// An item by its name.
#[derive(Debug, Args)]
pub struct Named {
    #[arg(value_name = "OWNER/NAME[@VERSION]")]
    item: Item,
}

/// The arguments of `devart marketplace install`.
#[derive(Debug, Args)]
pub struct Install {
    #[arg(value_name = "OWNER/NAME[@VERSION]")]
    item: Item,
    /// Name under which to register the agent
    #[arg(long = "as", value_name = "NAME")]
    agent_name: Option<String>,
    /// Agent configuration as NAME=VALUE; may be repeated
    #[arg(long = "set", value_name = "NAME=VALUE")]
    configuration: Vec<String>,
}

/// A version, and the reason for changing its status.
#[derive(Debug, Args)]
pub struct Judge {
    #[arg(value_name = "OWNER/NAME@VERSION")]
    item: Item,
    #[arg(long)]
    reason: Option<String>,
}

/// An agent and its A2A endpoint.
#[derive(Debug, Args)]
pub struct Card {
    #[arg(value_name = "OWNER/NAME[@VERSION]")]
    item: Item,
    /// URL of the agent's A2A endpoint
    #[arg(long)]
    url: String,
}

/// Runs the command.
pub async fn run(command: Marketplace) -> Result<()> {
    if let Marketplace::Schema = command {
        output::print(AGENT_SCHEMA);
        return Ok(());
    }
    let is_read_only = matches!(
        command,
        Marketplace::Search(_) | Marketplace::Show(_) | Marketplace::Card(_)
    );
    let remote = &Remote::to_operate(is_read_only).await?;
    match command {
        Marketplace::Publish(it) => publish(remote, &it).await?,
        Marketplace::Search(it) => search(remote, &it).await?,
        Marketplace::Show(it) => show(remote, &it.item).await?,
        Marketplace::Install(it) => install(remote, &it).await?,
        Marketplace::Yank(it) => judge(remote, &it, ItemStatus::Yanked).await?,
        Marketplace::Deprecate(it) => judge(remote, &it, ItemStatus::Deprecated).await?,
        Marketplace::Restore(it) => judge(remote, &it, ItemStatus::Active).await?,
        Marketplace::Card(it) => card(remote, &it).await?,
        Marketplace::Schema => {}
    }
    Ok(())
}

fn version_of(item: &Item) -> Result<&str> {
    let version = item.version.as_deref();
    version.with_context(|| format!("a version is required, as in {}@1.0.0", item.name))
}

async fn publish(remote: &Remote, it: &Publish) -> Result<()> {
    let version = version_of(&it.item)?;
    let document = open(&it.file)?;
    let is_workflow = document.value.get("templates").is_some();
    let body = without_nulls(json!({
        "name": it.item.name,
        "version": version,
        "type": if is_workflow { "WORKFLOW" } else { "AGENT" },
        "manifest": document.value,
        "description": it.description,
        "tags": it.tags,
        "repository_url": it.repository_url,
    }));
    let published = match remote.post(MARKETPLACE, &body).await {
        Err(error) if Refusal::status_of(&error) == Some(422) => {
            return Err(locate(error, &it.file, &document));
        }
        published => published?,
    };
    let name = &it.item.name;
    match plain(&published["status"]).parse()? {
        ItemStatus::Proposed => say!("{name} {version} waits for an approval: devart inbox"),
        _ => say!("{name} {version} can be installed: devart marketplace install {name}"),
    }
    Ok(())
}

/// Usage statistics of this installation for the last 30 days.
#[derive(Debug, Deserialize)]
struct Figures {
    uses: u64,
    failure_rate: Option<f64>,
    p50_cost_usd: Option<Decimal>,
    p95_cost_usd: Option<Decimal>,
}

impl Figures {
    fn told(&self) -> String {
        let (Some(rate), Some(half), Some(most)) =
            (self.failure_rate, self.p50_cost_usd, self.p95_cost_usd)
        else {
            return "not used in the last 30 days".to_owned();
        };
        format!(
            "{} uses in 30 days, {:.0} % failed, median cost {} USD, p95 {} USD",
            self.uses,
            rate * 100.0,
            half.normalize(),
            most.normalize()
        )
    }
}

#[derive(Deserialize)]
struct Line {
    name: String,
    version: String,
    r#type: String,
    status: String,
    status_reason: Option<String>,
    description: Option<String>,
    observed: Figures,
}

impl Line {
    fn say(&self) {
        let status = match (&self.status, &self.status_reason) {
            (status, _) if status == ItemStatus::Active.as_str() => String::new(),
            (status, None) => format!(", {status}"),
            (status, Some(reason)) => format!(", {status}: {reason}"),
        };
        let kind = self.r#type.to_lowercase();
        let line = format!("{} {}  {kind}{status}", self.name, self.version);
        say!("{}", output::one_line(&line));
        if let Some(line) = self.description.as_deref().and_then(|it| it.lines().next()) {
            say!("    {line}");
        }
        say!("    {}", self.observed.told());
    }
}

async fn search(remote: &Remote, it: &Search) -> Result<()> {
    let items = Value::from(remote.list(MARKETPLACE, &it.filter()).await?);
    if it.format.json {
        print_json(&items);
        return Ok(());
    }
    let lines = Vec::<Line>::deserialize(items)?;
    match lines.is_empty() {
        true => say!("No matching items in the marketplace."),
        false => lines.iter().for_each(Line::say),
    }
    Ok(())
}

async fn show(remote: &Remote, item: &Item) -> Result<()> {
    let found = remote.get(&path_of(remote, item).await?).await?;
    Line::deserialize(&found)?.say();
    print_json(&found["manifest"]);
    Ok(())
}

/// The API path of the requested version, or of the one that would be installed.
async fn path_of(remote: &Remote, item: &Item) -> Result<String> {
    let missing = || format!("not found in the marketplace: {}", item.name);
    let version = match &item.version {
        Some(version) => version.clone(),
        None => {
            let items = remote.all(MARKETPLACE).await?;
            let found = items.iter().find(|it| it["name"] == item.name);
            plain(&found.with_context(missing)?["version"])
        }
    };
    // Arbitrary text must not end up in a URL.
    let is_plain = |part: &str| {
        let is_allowed = |it: char| it.is_ascii_alphanumeric() || "-+.".contains(it);
        part.starts_with(char::is_alphanumeric) && part.chars().all(is_allowed)
    };
    ensure!(
        item.name.split('/').all(is_plain) && is_plain(&version),
        missing()
    );
    Ok(format!("{MARKETPLACE}/{}/{version}", item.name))
}

/// The members of the result of `devart.install_item` that this command prints.
#[derive(Debug, Deserialize)]
struct Installed {
    name: String,
    version: String,
    status: String,
    status_reason: Option<String>,
    agent_name: Option<String>,
    api_key: Option<String>,
    configuration: Option<Value>,
}

async fn install(remote: &Remote, it: &Install) -> Result<()> {
    let path = path_of(remote, &it.item).await?;
    let schema = &remote.get(&path).await?["manifest"]["configuration_schema"];
    let body = without_nulls(json!({
        "agent_name": it.agent_name,
        "configuration": variables::parse(&it.configuration, schema)?,
    }));
    let installed = match remote.post(&format!("{path}/install"), &body).await {
        Err(error) if Refusal::has_code(&error, "duplicate") => {
            bail!("it already exists. Choose another name for an agent with --as")
        }
        installed => Installed::deserialize(installed?)?,
    };
    let (name, version) = (&installed.name, &installed.version);
    if installed.status == ItemStatus::Deprecated.as_str() {
        let reason = installed.status_reason.as_deref();
        let reason = output::one_line(reason.unwrap_or("use something else"));
        say!("{name} {version} is deprecated: {reason}");
    }
    let Some(key) = &installed.api_key else {
        say!("{name} {version} can be started: devart workflow run {name}");
        return Ok(());
    };
    let agent_name = installed.agent_name.as_deref().unwrap_or(name);
    say!("{name} {version} is the agent {agent_name} here. Start its program with");
    say!("DEVART_API_KEY={key}");
    if let Some(configuration) = installed
        .configuration
        .filter(|it| *it != Value::Object(Default::default()))
    {
        say!("and configure it with");
        output::print(&(output::json(&configuration) + "\n"));
    }
    Ok(())
}

async fn judge(remote: &Remote, it: &Judge, status: ItemStatus) -> Result<()> {
    let version = version_of(&it.item)?;
    let path = path_of(remote, &it.item).await? + "/status";
    let body = json!({"status": status.as_str(), "reason": it.reason});
    remote.put(&path, &body).await?;
    say!("{} {version} is {status}", it.item.name);
    Ok(())
}

async fn card(remote: &Remote, it: &Card) -> Result<()> {
    ensure!(it.url.contains("://"), "not a valid URL: {}", it.url);
    let path = path_of(remote, &it.item).await?;
    let is_agent = remote.get(&path).await?["type"] == "AGENT";
    ensure!(is_agent, "{} is not an agent", it.item.name);
    let filter = json!({"url": it.url});
    print_json(&remote.get_filtered(&(path + "/card"), &filter).await?);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_item_is_written_with_its_owner_and_may_name_a_version() {
        let item: Item = "acme/review@1.0.0".parse().expect("valid");
        assert_eq!(item.version.as_deref(), Some("1.0.0"));
        assert_eq!("acme/review".parse::<Item>().expect("valid").version, None);
        assert!("review".parse::<Item>().is_err());
    }
}
