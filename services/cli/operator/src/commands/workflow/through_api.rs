//! `devart workflow` for a user who is logged in.

use std::cmp::Reverse;
use std::path::Path;

use anyhow::{Context, Result, anyhow};
use serde_json::{Value, json};

use super::{Fork, OfRun, Workflow, follow, open, print_changes, warn_of_schedules};
use crate::remote::{Refusal, Remote, without_nulls};
use crate::table::{self, Column, Format, plain};
use crate::{api, variables};

const COLUMNS: &[Column] = &[
    ("NAME", "name"),
    ("VERSION", "version"),
    ("ACTIVE", "is_active"),
    ("DESCRIPTION", "description"),
];

pub(super) async fn run(remote: &Remote, command: Workflow) -> Result<()> {
    match command {
        Workflow::Apply(it) => apply(remote, &it.file).await?,
        Workflow::Diff(it) => {
            let document = open(&it.file)?;
            let before = newest(remote, &document.value).await?;
            print_changes(before, &document.value);
        }
        Workflow::List(format) => list(remote, format).await?,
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
            follow::show_through_api(remote, id, it.follow).await?;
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
    let workflow = applied.map_err(|error| {
        let refusal = error.downcast_ref::<Refusal>();
        let field = refusal.and_then(|it| it.problem["field"].as_str());
        match field.and_then(|it| document.line_of(it)) {
            Some(line) => anyhow!("{}, line {line}: {error}", file.display()),
            None => error.context(file.display().to_string()),
        }
    })?;
    let (name, version) = (plain(&workflow["name"]), &workflow["version"]);
    match before {
        _ if workflow["is_active"] == false => {
            say!("{name}, version {version}, is unchanged and not active");
        }
        Some((before, _)) if *version == before => say!("{name}, version {version}, is unchanged"),
        _ => say!("{name}, version {version}, can be started: devart workflow run {name}"),
    }
    let starts_it = |schedule: &Value| schedule["workflow"] == workflow["name"];
    let schedules = remote.all("/api/schedules").await;
    warn_of_schedules(schedules.map(|all| all.into_iter().filter(starts_it).collect()));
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
pub async fn newest(remote: &Remote, definition: &Value) -> Result<Option<(i32, Value)>> {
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
pub async fn find(remote: &Remote, name: &str, version: Option<i32>) -> Result<Value> {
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
        follow::show_through_api(remote, id.parse()?, true).await?;
    }
    Ok(())
}

async fn change(remote: &Remote, action: &str, it: &OfRun) -> Result<()> {
    let id = remote.resolve(&it.id, &["run"]).await?;
    let path = format!("/api/workflow-runs/{id}/{action}");
    let run = remote.post(&path, &json!({})).await?;
    say!("run {id} is {}", api::text(&run, "status")?);
    if it.follow {
        follow::show_through_api(remote, id, true).await?;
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
