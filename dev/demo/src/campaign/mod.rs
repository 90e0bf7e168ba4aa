//! A campaign over five repositories, of which three need the change, leaves its diffs in the inbox.

use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use devart_operator::api::{Api, text};
use devart_operator::commands::workflow::follow;
use devart_operator::yaml;
use devart_stack::setup::has_namespaces;
use serde_json::{Value, json};
use sqlx::PgConnection;
use uuid::Uuid;

use super::agent::ExampleAgent;
use super::github::MockGithub;
use super::steps::Steps;

const OWNER: &str = "devart-shop";
const OUTDATED: &str = "datetime.utcnow()";
const CURRENT: &str = "datetime.now(timezone.utc)";
/// The name of each repository, and the expression in its clock.py.
const REPOSITORIES: [(&str, &str); 5] = [
    ("billing", "datetime.utcnow().replace(microsecond=0)"),
    ("cart", OUTDATED),
    ("login", CURRENT),
    ("search", OUTDATED),
    ("stock", CURRENT),
];
/// It does not import `timezone`, so the script breaks its test, and the agent repairs it.
const FRAGILE: &str = "billing";
const TEST: &str = r#"import unittest

from clock import now


class ClockTest(unittest.TestCase):
    def test_it_is_this_century(self) -> None:
        self.assertGreater(now().year, 2000)
"#;
const REPOSITORY_FILE: &str = "verify:\n  tests: python3 -m unittest\n";
const TIMEOUT: Duration = Duration::from_secs(90);

/// Starts the campaign for agents with this capability, unless an earlier one is unfinished.
pub async fn start(
    github: &MockGithub,
    [admin, supervisor]: [&Api; 2],
    database: &mut PgConnection,
    capability: &str,
) -> Result<Uuid> {
    push(github).await?;
    if let Some(id) = unfinished(database).await? {
        return Ok(id);
    }
    let rule = json!({
        "repository": format!("{OWNER}/*"), "event": "work", "budget_usd": 1,
        "required_capabilities": [capability], "assignable": true,
    });
    admin.post("/api/github/rules", &rule).await?;
    await_listing(supervisor).await?;
    let workflow = supervisor.post("/api/workflows", &definition()?).await?;
    let path = format!("/api/workflows/{}/trigger", text(&workflow, "id")?);
    let run = supervisor.post(&path, &json!({})).await?;
    Ok(text(&run, "id")?.parse()?)
}

/// Waits until no assignment has work for the runner.
pub async fn await_diffs(api: &Api, run_id: Uuid, runner: &mut ExampleAgent) -> Result<()> {
    let started = Instant::now();
    loop {
        let campaign = api
            .get(&format!("/api/workflow-runs/{run_id}/campaign"))
            .await?;
        let rows = Vec::from_iter(campaign["assignments"].as_array().into_iter().flatten());
        let is_at_rest = |row: &&Value| {
            matches!(
                row["status"].as_str(),
                Some("DONE" | "SKIPPED" | "CANCELLED")
            ) || matches!(row["state"].as_str(), Some("needs_approval" | "in_review"))
        };
        if !rows.is_empty() && rows.iter().all(is_at_rest) {
            return Ok(());
        }
        let has_failed = rows.iter().any(|it| it["status"] == "FAILED");
        ensure!(
            !has_failed && campaign["status"] == "RUNNING" && started.elapsed() < TIMEOUT,
            "the campaign has not made its diffs; see: devart workflow status {run_id}\n{}",
            runner.said()
        );
        runner.must_live()?;
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

/// Prints the campaign's table.
pub async fn print(admin: &Api, run_id: Uuid) -> Result<()> {
    let steps = Steps::begin("Campaigns: one script replaces utcnow() in many repositories.");
    steps.say(match has_namespaces() {
        true => "a model was paid only in the repository whose test the script broke",
        false => "a goal and a script need a sandbox, so here the agent makes each change",
    });
    say!("");
    follow::show(&admin.into(), run_id, false).await
}

/// The mock forgets its repositories when it restarts, and the waiting diffs need theirs.
pub async fn restore(github: &MockGithub, database: &mut PgConnection) -> Result<()> {
    match unfinished(database).await? {
        Some(_) => push(github).await,
        None => Ok(()),
    }
}

fn definition() -> Result<Value> {
    let mut definition = yaml::read(include_str!("workflow.yaml"))?.value;
    if !has_namespaces() {
        let outdated = REPOSITORIES.iter().filter(|it| it.1 != CURRENT);
        let assign = &mut definition["templates"][0]["assign"];
        assign["repositories"]["match"] = outdated.map(|it| format!("{OWNER}/{}", it.0)).collect();
        assign["goal"].take();
        assign["script"].take();
    }
    Ok(definition)
}

async fn push(github: &MockGithub) -> Result<()> {
    for (name, expression) in REPOSITORIES {
        let more = if name == FRAGILE { "" } else { ", timezone" };
        let code = format!(
            "from datetime import datetime{more}\n\n\n\
             def now() -> datetime:\n    return {expression}\n"
        );
        let files = json!({
            "clock.py": code, "test_clock.py": TEST, ".github/devart.yml": REPOSITORY_FILE,
        });
        github.create(&format!("{OWNER}/{name}"), files).await?;
    }
    Ok(())
}

/// A campaign finds only the repositories that the bridge has listed.
async fn await_listing(api: &Api) -> Result<()> {
    let (started, selection) = (Instant::now(), json!({"match": [format!("{OWNER}/*")]}));
    loop {
        let matched = api.post("/api/repositories/match", &selection).await;
        let count = |it: &Value| it["repositories"].as_array().map_or(0, Vec::len);
        if matched.as_ref().map_or(0, count) >= REPOSITORIES.len() {
            return Ok(());
        }
        if started.elapsed() > TIMEOUT {
            matched?;
            bail!("the bridge has not listed the campaign's repositories; see: devart logs github");
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

async fn unfinished(database: &mut PgConnection) -> Result<Option<Uuid>> {
    let query = "
        select r.id from devart.workflow_runs r join devart.workflows w on w.id = r.workflow_id
        where w.name = $1 and w.project_id = devart.default_project() and r.status = 'RUNNING'
        order by r.id limit 1";
    let name = text(&definition()?, "name")?;
    let query = sqlx::query_scalar(query).bind(name);
    Ok(query.fetch_optional(database).await?)
}
