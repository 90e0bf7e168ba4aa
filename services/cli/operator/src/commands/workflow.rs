//! `devart workflow`: workflows as files, and their runs.

pub mod follow;

use std::cmp::Reverse;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use anyhow::{Context, Error, Result, anyhow, ensure};
use clap::{Args, Subcommand};
use devart_common::{output, text_file};
use devart_core::marketplace::AGENT_SCHEMA;
use devart_core::workflow::JSON_SCHEMA;
use rust_decimal::Decimal;
use serde_json::{Map, Value, json};

use crate::ids::GivenId;
use crate::remote::{Refusal, Remote, without_nulls};
use crate::table::{self, Column, Format, plain};
use crate::yaml::{self, Document};
use crate::{api, variables};

const COLUMNS: &[Column] = &[
    ("NAME", "name"),
    ("VERSION", "version"),
    ("ACTIVE", "is_active"),
    ("DESCRIPTION", "description"),
];

/// The subcommands of `devart workflow`.
#[derive(Debug, Subcommand)]
pub enum Workflow {
    /// Create a workflow from a file, or a new version of it
    Apply(File),
    /// Show what `apply` would change
    Diff(File),
    /// Show the newest version of each workflow
    List(Format),
    /// Show a stored workflow, or validate a file
    Show(Shown),
    /// Start a run
    Run(Run),
    /// Show a run's progress and cost, and a campaign's repositories
    Status(OfRun),
    /// Cancel a run and its unfinished tasks
    Cancel(OfRun),
    /// Retry a failed run or an open campaign's failures, keeping the tasks that succeeded
    Retry(OfRun),
    /// Start a new run from a task template, reusing earlier results
    Fork(Fork),
    /// Print the JSON Schema of workflow files, for editors
    Schema,
}

/// A workflow in YAML or JSON.
#[derive(Debug, Args)]
pub struct File {
    file: PathBuf,
}

/// A workflow by its name.
#[derive(Debug, Args)]
pub struct Named {
    name: String,
    /// Workflow version; default: the newest
    #[arg(long)]
    version: Option<i32>,
}

/// A workflow by its name, or in a file.
#[derive(Debug, Args)]
pub struct Shown {
    /// A workflow name, or a file ending in .yaml, .yml or .json
    #[arg(value_name = "NAME|FILE")]
    workflow: String,
    /// Version of a stored workflow; default: the newest
    #[arg(long)]
    version: Option<i32>,
}

/// A new run.
#[derive(Debug, Args)]
pub struct Run {
    #[command(flatten)]
    workflow: Named,
    /// A variable as NAME=VALUE; JSON, unless variables_schema wants a string. May be repeated
    #[arg(long = "var", value_name = "NAME=VALUE")]
    variables: Vec<String>,
    /// The most that the run may spend [default: the workflow's budget_usd]
    #[arg(long, value_name = "USD", allow_negative_numbers = true)]
    budget: Option<Decimal>,
    /// Show progress until the run ends, or a campaign waits only for users
    #[arg(long)]
    follow: bool,
}

/// A run by its id.
#[derive(Debug, Args)]
pub struct OfRun {
    id: GivenId,
    /// Show progress until the run ends, or a campaign waits only for users
    #[arg(long)]
    follow: bool,
}

/// A new run with the results of an earlier one.
#[derive(Debug, Args)]
pub struct Fork {
    id: GivenId,
    /// Key of the task template to start from
    #[arg(long, value_name = "KEY")]
    from: String,
    /// Override a variable, as NAME=VALUE
    #[arg(long = "var", value_name = "NAME=VALUE")]
    variables: Vec<String>,
    /// Remove a variable from the new run
    #[arg(long, value_name = "NAME")]
    without: Vec<String>,
    /// Show progress until the run ends, or a campaign waits only for users
    #[arg(long)]
    follow: bool,
}

/// Runs the command.
pub async fn run(command: Workflow) -> Result<()> {
    if let Workflow::Schema = command {
        output::print(JSON_SCHEMA);
        return Ok(());
    }
    let is_read_only = matches!(
        command,
        Workflow::Diff(_) | Workflow::List(_) | Workflow::Show(_) | Workflow::Status(_)
    );
    let remote = &Remote::to_operate(is_read_only).await?;
    match command {
        Workflow::Apply(it) => apply(remote, &it.file).await?,
        Workflow::Diff(it) => {
            let document = open(&it.file)?;
            match check(remote, &it.file, &document).await {
                Err(error) if Refusal::status_of(&error) == Some(403) => {
                    warn!("note: the file was not validated, because you may not apply it");
                }
                checked => checked?,
            }
            let before = newest(remote, &document.value).await?;
            print_changes(before, &document.value);
        }
        Workflow::List(format) => list(remote, format).await?,
        Workflow::Show(it) if it.is_file() => {
            let file = Path::new(&it.workflow);
            let document = open(file)?;
            check(remote, file, &document).await?;
            table::print_json(&document.value);
        }
        Workflow::Show(it) => {
            table::print_json(&find(remote, &it.workflow, it.version).await?["definition"]);
        }
        Workflow::Run(it) => {
            let workflow = find(remote, &it.workflow.name, it.workflow.version).await?;
            let schema = &workflow["definition"]["variables_schema"];
            let body = without_nulls(json!({
                "variables": variables::parse(&it.variables, schema)?,
                "budget_usd": it.budget.map(table::number),
            }));
            let path = format!("/api/workflows/{}/trigger", api::text(&workflow, "id")?);
            started(remote, &remote.post(&path, &body).await?, it.follow).await?;
        }
        Workflow::Status(it) => {
            let id = remote.resolve(&it.id, &["run"]).await?;
            follow::show(remote, id, it.follow).await?;
        }
        Workflow::Cancel(it) => change(remote, "cancel", &it).await?,
        Workflow::Retry(it) => change(remote, "retry", &it).await?,
        Workflow::Fork(it) => fork(remote, &it).await?,
        Workflow::Schema => {}
    }
    Ok(())
}

async fn apply(remote: &Remote, file: &Path) -> Result<()> {
    let document = open(file)?;
    let before = newest(remote, &document.value).await?;
    let applied = remote.post("/api/workflows", &document.value).await;
    let workflow = applied.map_err(|error| locate(error, file, &document))?;
    let (name, version) = (plain(&workflow["name"]), &workflow["version"]);
    match before {
        _ if workflow["is_active"] == false => {
            say!("{name}, version {version}, is unchanged and not active");
        }
        Some((before, _)) if *version == before => say!("{name}, version {version}, is unchanged"),
        _ => say!("{name}, version {version}, can be started: devart workflow run {name}"),
    }
    Ok(())
}

async fn list(remote: &Remote, format: Format) -> Result<()> {
    let mut workflows = remote.all("/api/workflows").await?;
    workflows.sort_by_key(|it| (plain(&it["name"]), Reverse(it["version"].as_i64())));
    workflows.dedup_by_key(|it| plain(&it["name"]));
    let advice = "No workflows. Add one: devart workflow apply FILE";
    format.list(workflows, COLUMNS, advice);
    Ok(())
}

/// The newest version of the workflow that a definition names, and its definition.
pub(super) async fn newest(remote: &Remote, definition: &Value) -> Result<Option<(i32, Value)>> {
    let Some(name) = definition["name"].as_str() else {
        return Ok(None);
    };
    let versions = remote
        .list("/api/workflows", &json!({"name": name}))
        .await?;
    let versions = versions.into_iter().filter_map(|mut it| {
        let version = i32::try_from(it["version"].as_i64()?).ok()?;
        Some((version, it["definition"].take()))
    });
    Ok(versions.max_by_key(|(version, _)| *version))
}

/// The given version, or else the newest active one.
pub(super) async fn find(remote: &Remote, name: &str, version: Option<i32>) -> Result<Value> {
    let versions = remote
        .list("/api/workflows", &json!({"name": name}))
        .await?;
    versions
        .into_iter()
        .filter(|it| version.is_none_or(|version| it["version"] == version))
        .max_by_key(|it| (it["is_active"].as_bool(), it["version"].as_i64()))
        .with_context(|| format!("there is no such workflow: {name}"))
}

async fn started(remote: &Remote, run: &Value, follow: bool) -> Result<()> {
    let id = api::text(run, "id")?;
    say!("run {id}");
    if follow {
        follow::show(remote, id.parse()?, true).await?;
    }
    Ok(())
}

async fn change(remote: &Remote, action: &str, it: &OfRun) -> Result<()> {
    let id = remote.resolve(&it.id, &["run"]).await?;
    let path = format!("/api/workflow-runs/{id}/{action}");
    let run = remote.post(&path, &json!({})).await?;
    say!("run {id} is {}", api::text(&run, "status")?);
    if it.follow {
        follow::show(remote, id, true).await?;
    }
    Ok(())
}

async fn fork(remote: &Remote, it: &Fork) -> Result<()> {
    let id = remote.resolve(&it.id, &["run"]).await?;
    let path = format!("/api/workflow-runs/{id}");
    let workflow_id = api::text(&remote.get(&path).await?, "workflow_id")?;
    let workflow = remote.get(&format!("/api/workflows/{workflow_id}")).await?;
    let schema = &workflow["definition"]["variables_schema"];
    let body = json!({
        "from_key": it.from,
        "variables": variables::parse(&it.variables, schema)?,
        "without": it.without,
    });
    let run = remote.post(&format!("{path}/fork"), &body).await?;
    started(remote, &run, it.follow).await
}

/// Reads a file in YAML or JSON.
pub(super) fn open(file: &Path) -> Result<Document> {
    let name = file.display();
    let document = yaml::read(&text_file::read(file)?);
    let mut document = document.map_err(|error| anyhow!("{name}, {error}"))?;
    ensure!(!document.value.is_null(), "{name} is empty");
    let schemas = [
        serde_json::from_str::<Value>(JSON_SCHEMA)?,
        serde_json::from_str(AGENT_SCHEMA)?,
    ];
    document
        .drop_anchor_holders(|key| schemas.iter().any(|it| it["properties"].get(key).is_some()));
    keep_order_of_checks(&mut document);
    Ok(document)
}

/// Turns each `verify` mapping into a list, because JSON would lose the order of its commands.
fn keep_order_of_checks(document: &mut Document) {
    for index in 0..document.value["templates"].as_array().map_or(0, Vec::len) {
        let pointer = format!("/templates/{index}/assign/environment/verify");
        let Some(Value::Object(checks)) = document.value.pointer(&pointer) else {
            continue;
        };
        let path = pointer[1..].replace('/', ".");
        let mut checks = Vec::from_iter(checks);
        checks.sort_by_key(|(name, _)| document.line_of_key(&format!("{path}.{name}")));
        let check = |(name, command)| json!({"name": name, "command": command});
        let list = checks.into_iter().map(check).collect();
        if let Some(verify) = document.value.pointer_mut(&pointer) {
            *verify = list;
        }
    }
}

/// Adds the file to an error about its content, and the line of the field that the API names.
pub(super) fn locate(error: Error, file: &Path, document: &Document) -> Error {
    let refusal = error.downcast_ref::<Refusal>();
    let field = refusal.and_then(|it| it.problem["field"].as_str());
    match field.and_then(|it| document.line_of(it)) {
        Some(line) => anyhow!("{}, line {line}: {error}", file.display()),
        None => error.context(file.display().to_string()),
    }
}

/// Fails if `apply` would refuse the file.
async fn check(remote: &Remote, file: &Path, document: &Document) -> Result<()> {
    let checked = remote.post("/api/workflows?dry_run=true", &document.value);
    checked
        .await
        .map(drop)
        .map_err(|error| locate(error, file, document))
}

fn print_changes(before: Option<(i32, Value)>, after: &Value) {
    let Some((version, before)) = before else {
        return say!("there is no such workflow yet");
    };
    let changes = changes(&before, after);
    match changes.is_empty() {
        true => say!("nothing differs from version {version}"),
        false => changes.iter().for_each(|change| say!("{change}")),
    }
}

/// Lists each difference by its path, with one line for the old value and one for the new.
fn changes(before: &Value, after: &Value) -> Vec<String> {
    let mut lines = Vec::new();
    compare("", before, after, &mut lines);
    lines
}

fn compare(path: &str, before: &Value, after: &Value, lines: &mut Vec<String>) {
    let (before_members, after_members) = (members(before), members(after));
    let (Some(before_members), Some(after_members)) = (before_members, after_members) else {
        if before != after {
            lines.extend((!before.is_null()).then(|| format!("- {path}: {before}")));
            lines.extend((!after.is_null()).then(|| format!("+ {path}: {after}")));
        }
        return;
    };
    let mut names: Vec<&String> = before_members.keys().chain(after_members.keys()).collect();
    names.sort_unstable();
    names.dedup();
    for name in names {
        let path = if path.is_empty() {
            name.clone()
        } else {
            format!("{path}.{name}")
        };
        let part = |members: &Map<String, Value>| members.get(name).cloned().unwrap_or_default();
        compare(&path, &part(&before_members), &part(&after_members), lines);
    }
}

/// The members of an object, or the items of a list of task templates by their `key`.
fn members(value: &Value) -> Option<Map<String, Value>> {
    match value {
        Value::Object(members) => Some(members.clone()),
        Value::Array(items) if !items.is_empty() => items
            .iter()
            .map(|item| Some((item.get("key")?.as_str()?.to_owned(), item.clone())))
            .collect(),
        _ => None,
    }
}

impl Shown {
    fn is_file(&self) -> bool {
        let ending = Path::new(&self.workflow)
            .extension()
            .and_then(OsStr::to_str);
        let ending = ending.map(str::to_ascii_lowercase);
        self.version.is_none() && matches!(ending.as_deref(), Some("yaml" | "yml" | "json"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn difference_is_reported_with_its_path() {
        let before = json!({"name": "w", "templates": [{"key": "a", "x": 1}, {"key": "b"}]});
        let after = json!({"name": "w", "templates": [{"key": "b"}, {"key": "a", "x": 2}]});
        assert_eq!(
            changes(&before, &after),
            ["- templates.a.x: 1", "+ templates.a.x: 2"]
        );
        assert!(changes(&before, &before).is_empty());
    }
}
