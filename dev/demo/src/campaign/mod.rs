//! A campaign over five folders, of which three need the change, leaves its diffs in the inbox.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use devart_common::layout::Layout;
use devart_common::run_as;
use devart_operator::api::{Api, text};
use devart_operator::commands::workflow::follow;
use devart_operator::yaml;
use devart_stack::git_bridge;
use devart_stack::setup::has_namespaces;
use serde_json::{Value, json};
use sqlx::PgConnection;
use uuid::Uuid;

use super::agent::ExampleAgent;
use super::steps::Steps;

const OWNER: &str = "demo-shop";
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
    layout: &Layout,
    [admin, supervisor]: [&Api; 2],
    database: &mut PgConnection,
    capability: &str,
) -> Result<Uuid> {
    if let Some(id) = unfinished(database).await? {
        return Ok(id);
    }
    let rule = json!({
        "repository": format!("{OWNER}/*"), "event": "work", "budget_usd": 1,
        "required_capabilities": [capability], "assignable": true,
    });
    admin.post("/api/github/rules", &rule).await?;
    add_folders(layout, admin).await?;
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
pub async fn print(layout: &Layout, admin: &Api, run_id: Uuid) -> Result<()> {
    let steps = Steps::begin("Campaigns: one script replaces utcnow() in many repositories.");
    steps.say(match has_namespaces() {
        true => "a model was paid only in the repository whose test the script broke",
        false => "a goal and a script need a sandbox, so here the agent makes each change",
    });
    let folder = git_bridge::demo_folder(layout);
    steps.say(&format!(
        "approve a diff, and it becomes a branch in {}",
        folder.display()
    ));
    say!("");
    follow::show(&admin.into(), run_id, false).await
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

/// Creates each repository unless it exists, and waits until the git bridge has checked them.
async fn add_folders(layout: &Layout, admin: &Api) -> Result<()> {
    let user = git_bridge::user(layout)?;
    for (name, expression) in REPOSITORIES {
        let more = if name == FRAGILE { "" } else { ", timezone" };
        let code = format!(
            "from datetime import datetime{more}\n\n\n\
             def now() -> datetime:\n    return {expression}\n"
        );
        let folder = git_bridge::demo_folder(layout).join(name);
        let mut create = user.command("/bin/sh");
        create
            .args(["-ec", include_str!("create.sh"), "sh"])
            .arg(&folder);
        run_as::run(create.args([&code, TEST, REPOSITORY_FILE]))?;
        let repository = json!({"location": folder, "name": format!("{OWNER}/{name}")});
        admin.post("/api/repositories", &repository).await?;
    }
    let started = Instant::now();
    loop {
        let listed = admin.get("/api/repositories").await?;
        let mut all = listed["items"].as_array().into_iter().flatten();
        let is_own = |it: &Value| text(it, "name").is_ok_and(|it| it.starts_with(OWNER));
        let Some(open) = all.find(|it| is_own(it) && it["status"] != "ready") else {
            return Ok(());
        };
        ensure!(
            open["status"] == "checking" && started.elapsed() < TIMEOUT,
            "the git bridge has not accepted {open}; see: devart logs git"
        );
        tokio::time::sleep(Duration::from_millis(100)).await;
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
