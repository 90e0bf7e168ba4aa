//! `devart marketplace`: publish and install workflows and agents within an installation.

use std::path::PathBuf;
use std::str::FromStr;

use anyhow::{Context, Error, Result, anyhow, ensure};
use clap::{Args, Subcommand};
use devart_common::{database, output};
use devart_core::marketplace::AGENT_SCHEMA;
use devart_core::status::ItemStatus;
use rust_decimal::Decimal;
use serde::Deserialize;
use serde_json::Value;
use sqlx::types::Json;
use sqlx::{Connection, PgConnection};

use super::workflow::{explain, open};
use crate::lists;
use crate::table::Format;
use crate::variables;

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
        serde_json::json!({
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

/// Runs the command on the database of `DATABASE_URL`, or else on this clone's.
pub async fn run(command: Marketplace) -> Result<()> {
    if let Marketplace::Search(it) = &command
        && lists::MARKETPLACE.print(it.format, &it.filter()).await?
    {
        return Ok(());
    }
    if let Marketplace::Schema = command {
        output::print(AGENT_SCHEMA);
        return Ok(());
    }
    let is_read_only = matches!(
        command,
        Marketplace::Search(_) | Marketplace::Show(_) | Marketplace::Card(_)
    );
    let mut connection = super::connect_for(is_read_only).await?;
    let db = &mut connection;
    match command {
        Marketplace::Publish(it) => publish(db, &it).await?,
        Marketplace::Search(it) => search(db, &it).await?,
        Marketplace::Show(it) => show(db, &it.item).await?,
        Marketplace::Install(it) => install(db, &it).await?,
        Marketplace::Yank(it) => judge(db, &it, ItemStatus::Yanked).await?,
        Marketplace::Deprecate(it) => judge(db, &it, ItemStatus::Deprecated).await?,
        Marketplace::Restore(it) => judge(db, &it, ItemStatus::Active).await?,
        Marketplace::Card(it) => card(db, &it).await?,
        Marketplace::Schema => {}
    }
    connection.close().await.context("closing the connection")
}

/// Shows the messages of devart's own errors unchanged.
fn refusal(error: sqlx::Error) -> Error {
    match error.as_database_error() {
        Some(it) if matches!(it.code().as_deref(), Some("22023" | "55000")) => {
            anyhow!("{}", it.message())
        }
        _ => database::explain(error),
    }
}

fn version_of(item: &Item) -> Result<&str> {
    let version = item.version.as_deref();
    version.with_context(|| format!("a version is required, as in {}@1.0.0", item.name))
}

async fn publish(db: &mut PgConnection, it: &Publish) -> Result<()> {
    let version = version_of(&it.item)?;
    let document = open(&it.file)?;
    let is_workflow = document.value.get("templates").is_some();
    let status: String = sqlx::query_scalar(
        "select status::text from devart.publish_item(
            $1, $2, $3::text::devart.item_type, $4, $5, $6, $7)",
    )
    .bind(&it.item.name)
    .bind(version)
    .bind(if is_workflow { "WORKFLOW" } else { "AGENT" })
    .bind(Json(&document.value))
    .bind(&it.description)
    .bind(&it.tags)
    .bind(&it.repository_url)
    .fetch_one(db)
    .await
    .map_err(|error| match error.as_database_error() {
        Some(told) if told.code().as_deref() == Some("22023") => {
            explain(error, &it.file, &document)
        }
        _ => refusal(error),
    })?;
    let name = &it.item.name;
    match status.parse()? {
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

#[derive(sqlx::FromRow)]
struct Line {
    name: String,
    version: String,
    kind: String,
    status: String,
    status_reason: Option<String>,
    description: Option<String>,
    figures: Json<Figures>,
}

impl Line {
    fn say(&self) {
        let status = match (&self.status, &self.status_reason) {
            (status, _) if status == ItemStatus::Active.as_str() => String::new(),
            (status, None) => format!(", {status}"),
            (status, Some(reason)) => format!(", {status}: {reason}"),
        };
        let line = format!("{} {}  {}{status}", self.name, self.version, self.kind);
        say!("{}", output::one_line(&line));
        if let Some(line) = self.description.as_deref().and_then(|it| it.lines().next()) {
            say!("    {line}");
        }
        say!("    {}", self.figures.told());
    }
}

async fn search(db: &mut PgConnection, it: &Search) -> Result<()> {
    let lines: Vec<Line> = sqlx::query_as(
        "select m.name, m.version, lower(m.type::text) as kind, m.status::text as status,
                m.status_reason, m.description, devart.item_figures(m.name) as figures
         from devart.search_marketplace($1, $2, upper($3)::devart.item_type, $4) s
         join devart.marketplace_items m on m.id = s.item_id
         order by s.place",
    )
    .bind(it.words.join(" "))
    .bind(&it.tag)
    .bind(&it.kind)
    .bind(it.by_use)
    .fetch_all(db)
    .await?;
    match lines.is_empty() {
        true => say!("No matching items in the marketplace."),
        false => lines.iter().for_each(Line::say),
    }
    Ok(())
}

async fn show(db: &mut PgConnection, item: &Item) -> Result<()> {
    let version = existing_version(db, item).await?;
    let line: Line = sqlx::query_as(
        "select name, version, lower(type::text) as kind, status::text as status, status_reason,
                description, devart.item_figures(name, version) as figures
         from devart.marketplace_items where name = $1 and version = $2",
    )
    .bind(&item.name)
    .bind(&version)
    .fetch_one(&mut *db)
    .await?;
    line.say();
    let manifest: Value = sqlx::query_scalar(
        "select manifest from devart.marketplace_items where name = $1 and version = $2",
    )
    .bind(&item.name)
    .bind(&version)
    .fetch_one(db)
    .await?;
    output::print(&(output::json(&manifest) + "\n"));
    Ok(())
}

/// The requested version, or the one that would be installed.
async fn existing_version(db: &mut PgConnection, item: &Item) -> Result<String> {
    let version = sqlx::query_scalar(
        "select i.version from devart.marketplace_items i
         where i.name = $1 and i.version = coalesce(
             $2, (select m.version from devart.marketplace m where m.name = $1))",
    )
    .bind(&item.name)
    .bind(&item.version)
    .fetch_optional(db)
    .await?;
    version.with_context(|| format!("not found in the marketplace: {}", item.name))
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

async fn install(db: &mut PgConnection, it: &Install) -> Result<()> {
    let manifest: Option<Value> = sqlx::query_scalar(
        "select i.manifest from devart.marketplace_items i
         where i.name = $1 and i.version = coalesce(
             $2, (select m.version from devart.marketplace m where m.name = $1))",
    )
    .bind(&it.item.name)
    .bind(&it.item.version)
    .fetch_optional(&mut *db)
    .await?;
    let schema = &manifest.unwrap_or_default()["configuration_schema"];
    let Json(installed): Json<Installed> =
        sqlx::query_scalar("select devart.install_item($1, $2, $3, $4)")
            .bind(&it.item.name)
            .bind(&it.item.version)
            .bind(&it.agent_name)
            .bind(Json(variables::parse(&it.configuration, schema)?))
            .fetch_one(db)
            .await
            .map_err(refusal)?;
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

async fn judge(db: &mut PgConnection, it: &Judge, status: ItemStatus) -> Result<()> {
    let version = version_of(&it.item)?;
    sqlx::query("select devart.set_item_status($1, $2, $3::text::devart.item_status, $4)")
        .bind(&it.item.name)
        .bind(version)
        .bind(status.as_str())
        .bind(&it.reason)
        .execute(db)
        .await
        .map_err(refusal)?;
    say!("{} {version} is {status}", it.item.name);
    Ok(())
}

async fn card(db: &mut PgConnection, it: &Card) -> Result<()> {
    ensure!(it.url.contains("://"), "not a valid URL: {}", it.url);
    let version = existing_version(db, &it.item).await?;
    let card: Option<Value> = sqlx::query_scalar("select devart.agent_card($1, $2, $3)")
        .bind(&it.item.name)
        .bind(version)
        .bind(&it.url)
        .fetch_one(db)
        .await?;
    let card = card.with_context(|| format!("{} is not an agent", it.item.name))?;
    output::print(&(output::json(&card) + "\n"));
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
