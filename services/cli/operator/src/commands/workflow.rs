//! `devart workflow`: workflows as files, and their runs.

mod campaign;
pub mod follow;
pub(super) mod through_api;

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use anyhow::{Context, Error, Result, anyhow, bail, ensure};
use clap::{Args, Subcommand};
use devart_common::{database, output, text_file};
use devart_core::marketplace::AGENT_SCHEMA;
use devart_core::workflow::JSON_SCHEMA;
use rust_decimal::Decimal;
use serde_json::{Map, Value};
use sqlx::types::Json;
use sqlx::{Connection, PgConnection, QueryBuilder};
use uuid::Uuid;

use crate::ids::GivenId;
use crate::lists;
use crate::remote::Remote;
use crate::table::Format;
use crate::variables;
use crate::yaml::{self, Document};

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

/// Runs the command on the database or through the API.
pub async fn run(command: Workflow) -> Result<()> {
    if let Workflow::Schema = command {
        output::print(JSON_SCHEMA);
        return Ok(());
    }
    let is_read_only = matches!(
        command,
        Workflow::Diff(_) | Workflow::List(_) | Workflow::Show(_) | Workflow::Status(_)
    );
    // The API cannot validate a file without storing it.
    let needs_database = matches!(&command, Workflow::Show(it) if it.is_file());
    if !needs_database && let Some(remote) = Remote::instead_of_database(is_read_only)? {
        return through_api::run(&remote, command).await;
    }
    if let Workflow::List(format) = command
        && lists::WORKFLOWS
            .print(format, &serde_json::json!({}))
            .await?
    {
        return Ok(());
    }
    let mut connection = super::connect_for(is_read_only).await?;
    let db = &mut connection;
    match command {
        Workflow::Apply(it) => apply(db, &it.file).await?,
        Workflow::Diff(it) => diff(db, &it.file).await?,
        Workflow::List(_) => list(db).await?,
        Workflow::Show(it) => show(db, &it).await?,
        Workflow::Run(it) => start(db, &it).await?,
        Workflow::Status(it) => {
            let run_id = it.id.resolve(db, &["run"]).await?;
            follow::show(db, run_id, it.follow).await?;
        }
        Workflow::Cancel(it) => change(db, "cancel_run", &it).await?,
        Workflow::Retry(it) => change(db, "retry_run", &it).await?,
        Workflow::Fork(it) => fork(db, &it).await?,
        Workflow::Schema => {}
    }
    connection.close().await.context("closing the connection")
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
    Ok(document)
}

/// Adds the file and line to a validation error from the database.
pub(super) fn explain(error: sqlx::Error, file: &Path, document: &Document) -> Error {
    let refusal = error.as_database_error();
    let Some(refusal) =
        refusal.filter(|it| matches!(it.code().as_deref(), Some("22023" | "55000")))
    else {
        return database::explain(error);
    };
    let text = refusal.message().to_owned();
    let field = text.split(' ').next().unwrap_or_default();
    match document.line_of(field) {
        Some(line) => anyhow!("{}, line {line}: {text}", file.display()),
        None => anyhow!("{}: {text}", file.display()),
    }
}

async fn apply(db: &mut PgConnection, file: &Path) -> Result<()> {
    let document = open(file)?;
    let before = newest(db, &document.value).await?;
    let (name, version, is_active): (String, i32, bool) =
        sqlx::query_as("select name, version, is_active from devart.create_workflow($1)")
            .bind(Json(&document.value))
            .fetch_one(&mut *db)
            .await
            .map_err(|error| explain(error, file, &document))?;
    match before {
        _ if !is_active => say!(
            "{name}, version {version}, is unchanged and not active: activate it with \
             devart.set_workflow_activation"
        ),
        Some((before, _)) if before == version => say!("{name}, version {version}, is unchanged"),
        _ => say!("{name}, version {version}, can be started: devart workflow run {name}"),
    }
    let schedules = sqlx::query_scalar(
        "select jsonb_build_object('name', name, 'problem', devart.schedule_problem(id))
         from devart.schedules
         where workflow = $1 and project_id = (select devart.current_project()) order by id desc",
    );
    let schedules = schedules.bind(&name).fetch_all(&mut *db).await;
    warn_of_schedules(schedules.map_err(Error::from));
    Ok(())
}

/// Warns of the schedules that cannot start an applied workflow. It is stored by now, so a failure
/// to list them is a warning too.
fn warn_of_schedules(schedules: Result<Vec<Value>>) {
    let schedules = schedules.unwrap_or_else(|error| {
        warn!("warning: the workflow's schedules were not checked: {error:#}");
        Vec::new()
    });
    for schedule in schedules {
        if let Some((name, problem)) = schedule["name"].as_str().zip(schedule["problem"].as_str()) {
            let (name, problem) = (output::one_line(name), output::one_line(problem));
            warn!(
                "warning: the schedule {name} cannot start until it or the workflow is changed: {problem}"
            );
        }
    }
}

/// The newest version of the workflow that a definition names, and its stored definition.
async fn newest(db: &mut PgConnection, definition: &Value) -> Result<Option<(i32, Value)>> {
    let found = sqlx::query_as(
        "select version, definition from devart.workflows where name = $1
           and project_id = (select devart.current_project())
         order by version desc limit 1",
    )
    .bind(definition["name"].as_str())
    .fetch_optional(db)
    .await?;
    Ok(found)
}

/// Reads a file and validates its workflow in the database.
async fn open_checked(db: &mut PgConnection, file: &Path) -> Result<Document> {
    let document = open(file)?;
    sqlx::query("select devart_private.check_workflow($1)")
        .bind(Json(&document.value))
        .execute(db)
        .await
        .map_err(|error| explain(error, file, &document))?;
    Ok(document)
}

async fn diff(db: &mut PgConnection, file: &Path) -> Result<()> {
    let document = open_checked(db, file).await?;
    print_changes(newest(db, &document.value).await?, &document.value);
    Ok(())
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

async fn list(db: &mut PgConnection) -> Result<()> {
    let workflows: Vec<(String, i32, bool, i64, Option<String>)> = sqlx::query_as(
        "select distinct on (w.name) w.name, w.version, w.is_active,
            (select count(*) from devart.task_templates t where t.workflow_id = w.id),
            w.description
         from devart.workflows w where w.project_id = (select devart.current_project())
         order by w.name, w.version desc",
    )
    .fetch_all(db)
    .await?;
    for (name, version, is_active, templates, description) in workflows {
        let state = if is_active { "" } else { ", not active" };
        let description = description.unwrap_or_default();
        let description = description.lines().next().unwrap_or_default();
        let name = output::one_line(&name);
        say!("{name}  version {version}{state}, {templates} templates  {description}");
    }
    Ok(())
}

async fn find(db: &mut PgConnection, it: &Named) -> Result<(Uuid, Value)> {
    let found = sqlx::query_as(
        "select id, definition from devart.workflows
         where name = $1 and ($2 is null or version = $2)
           and project_id = (select devart.current_project())
         order by is_active desc, version desc limit 1",
    )
    .bind(&it.name)
    .bind(it.version)
    .fetch_optional(db)
    .await?;
    found.with_context(|| format!("there is no such workflow: {}", it.name))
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

async fn show(db: &mut PgConnection, it: &Shown) -> Result<()> {
    let definition = match it.is_file() {
        true => open_checked(db, Path::new(&it.workflow)).await?.value,
        false => {
            let (name, version) = (it.workflow.clone(), it.version);
            find(db, &Named { name, version }).await?.1
        }
    };
    output::print(&(output::json(&definition) + "\n"));
    Ok(())
}

async fn start(db: &mut PgConnection, it: &Run) -> Result<()> {
    let (workflow_id, definition) = find(db, &it.workflow).await?;
    let variables = variables::parse(&it.variables, &definition["variables_schema"])?;
    let mut call = QueryBuilder::new("select devart.trigger_workflow(");
    call.push_bind(workflow_id)
        .push(", ")
        .push_bind(Json(variables));
    if let Some(budget) = it.budget {
        call.push(", budget_usd => ").push_bind(budget);
    }
    let started = call.push(")").build_query_scalar().fetch_one(&mut *db);
    let run_id: Uuid = started.await.map_err(refusal)?;
    told(db, run_id, it.follow).await
}

async fn told(db: &mut PgConnection, run_id: Uuid, follow: bool) -> Result<()> {
    say!("run {run_id}");
    if follow {
        follow::show(db, run_id, true).await?;
    }
    Ok(())
}

/// Shows the messages of devart's own errors unchanged.
pub(super) fn refusal(error: sqlx::Error) -> Error {
    match error.as_database_error() {
        Some(it) if matches!(it.code().as_deref(), Some("22023" | "55000")) => {
            anyhow!("{}", it.message())
        }
        _ => database::explain(error),
    }
}

async fn change(db: &mut PgConnection, function: &str, it: &OfRun) -> Result<()> {
    let sql = match function {
        "cancel_run" => "select status::text from devart.cancel_run($1)",
        "retry_run" => "select status::text from devart.retry_run($1)",
        other => bail!("no such function: {other}"),
    };
    let run_id = it.id.resolve(db, &["run"]).await?;
    let status: String = sqlx::query_scalar(sql)
        .bind(run_id)
        .fetch_one(&mut *db)
        .await
        .map_err(refusal)?;
    say!("run {run_id} is {status}");
    if it.follow {
        follow::show(db, run_id, true).await?;
    }
    Ok(())
}

async fn fork(db: &mut PgConnection, it: &Fork) -> Result<()> {
    let original = it.id.resolve(db, &["run"]).await?;
    let definition: Option<Value> = sqlx::query_scalar(
        "select w.definition from devart.workflow_runs r
         join devart.workflows w on w.id = r.workflow_id where r.id = $1",
    )
    .bind(original)
    .fetch_optional(&mut *db)
    .await?;
    let definition = definition.unwrap_or_default();
    let run_id: Uuid = sqlx::query_scalar("select devart.fork_run($1, $2, $3, without => $4)")
        .bind(original)
        .bind(&it.from)
        .bind(Json(variables::parse(
            &it.variables,
            &definition["variables_schema"],
        )?))
        .bind(&it.without)
        .fetch_one(&mut *db)
        .await
        .map_err(refusal)?;
    told(db, run_id, it.follow).await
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
