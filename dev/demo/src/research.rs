//! A second workflow: a plan, a task for each text, and a summary of those that say something.

use anyhow::{Context, Result};
use devart_common::layout::Layout;
use devart_operator::api::{Api, text};
use devart_operator::commands::workflow::follow;
use serde_json::json;

use super::agent::ExampleAgent;
use super::registered;
use super::run::{Run, task_of};
use super::steps::{Steps, quoted};
use super::workflow;

/// The workflow, in the clone.
const WORKFLOW: &str = "agents/examples/research/workflow.yaml";

const QUESTION: &str = "What happens to a task when its agent crashes?";

/// Runs it once, and prints each step.
pub async fn run(layout: &Layout, api: &Api) -> Result<()> {
    let steps = &Steps::begin("Research: a plan, a task for each text, and a summary.");
    let workflow = workflow::apply(layout, api, WORKFLOW, steps).await?;
    let path = format!("/api/workflows/{}/trigger", text(&workflow, "id")?);
    let question = json!({"variables": {"question": QUESTION}});
    let started = api.post(&path, &question).await;
    let started = started.context("starting the run")?;
    steps.say(&format!("a run begins: {QUESTION}"));
    let mut run = Run::new(api, text(&started, "id")?, steps);

    let agent = registered::register(api, "demo-writer", "research", steps).await?;
    let mut process = ExampleAgent::start(layout, api, &agent, "research", &[])?;
    let summary = run
        .follow(&mut process, async |run| {
            Ok(task_of(run, "summary").filter(|_| run["status"] == "COMPLETED"))
        })
        .await;
    process.stop().await;
    let summary = api.get(&format!("/api/tasks/{}", summary?)).await?;
    let report = text(&summary["result"], "report")?;
    steps.say(&format!("the summary says:\n{}", quoted(&report)));
    say!("");
    let id = run.id.parse().context("the run's id is invalid")?;
    follow::show(&api.into(), id, false).await
}
