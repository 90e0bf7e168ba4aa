//! What goes on when the demo is over, for people who open the console then: an agent at work, and
//! things that wait for them, for money and for an event. What an earlier run has left is not made
//! again.
//!
//! Nobody approves what is their own, and who signs in is the admin: so a supervisor asks for it.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use devart_common::layout::Layout;
use devart_operator::api::{Api, text};
use devart_stack::supervisor::demo_agent;
use serde_json::{Value, json};

use super::resident::{self, CAPABILITY, Resident};
use super::run::task_of;
use super::steps::Steps;
use super::workflow;

const COMMENT: &str = include_str!("pull_request_comment.yaml");
const REPORT: &str = include_str!("morning_report.yaml");

/// The service that has spent its budget, and what a task still needs of it. The console's overview
/// recognizes the demo by this name.
const SPENT: &str = "image-model";
const NEEDED_USD: f64 = 0.30;

/// How long the agent may take to come to where a task waits, its start included.
const TIMEOUT: Duration = Duration::from_secs(90);

/// Makes what is missing, and prints what there is.
pub async fn run(layout: &Layout, admin: &Api, supervisor: &Api) -> Result<()> {
    let steps =
        &Steps::begin("Console: an agent keeps running there, and the inbox has requests for you.");
    let agent = resident::settle(layout, supervisor, steps).await?;
    limit(admin, &agent).await?;
    let service_id = spent_service(admin, &agent).await?;

    let banner = json!({
        "service_id": service_id, "estimated_cost_usd": NEEDED_USD, "payload": {"cost_usd": 0.28},
    });
    let prices = json!({"payload": {"demo": "prices"}, "max_retries": 0});
    let watch = json!({"payload": {"demo": "watch"}, "priority": "LOW"});
    let comment = json!({
        "pull_request": "devart-examples/hello-world#42",
        "comment": "Good work. One thing before it is merged: the new test never fails, because \
                    it compares the greeting with itself.",
    });
    started(
        supervisor,
        COMMENT,
        &comment,
        ("comment", "AWAITING_APPROVAL"),
    )
    .await?;
    steps.say("a comment on a pull request is waiting for your approval");
    task(
        supervisor,
        "Draw a banner for the shop",
        "AWAITING_APPROVAL",
        banner,
    )
    .await?;
    steps.say(&format!(
        "a task is waiting for budget: {SPENT} has spent its budget"
    ));
    task(
        supervisor,
        "Send the new prices to the shop",
        "FAILED",
        prices,
    )
    .await?;
    steps.say("a task has failed and can be retried");
    started(supervisor, REPORT, &json!({}), ("numbers", "WAITING")).await?;
    schedule(supervisor).await?;
    steps.say("a report is waiting for an event; the next one is scheduled for 7:00 UTC");
    task(supervisor, "Watch the shop", "IN_PROGRESS", watch).await?;
    steps.say(&format!(
        "{} is running and claims any task with the required capability {CAPABILITY}",
        demo_agent::PART
    ));
    Ok(())
}

/// What the agent may spend.
async fn limit(admin: &Api, agent: &Resident) -> Result<()> {
    let known = format!("/api/budgets?scope=agent&scope_id={}", agent.id);
    if admin.find(&known, |_| true).await?.is_none() {
        let budget = json!({
            "scope": "agent", "scope_id": agent.id, "budget_usd": 2, "period": "day",
        });
        admin.post("/api/budgets", &budget).await?;
    }
    Ok(())
}

/// The service without money for the next task; gives its id.
async fn spent_service(admin: &Api, agent: &Resident) -> Result<String> {
    let is_it = |service: &Value| service["name"] == SPENT;
    let list = "/api/services/status";
    if admin.find(list, is_it).await?.is_none() {
        let service = json!({
            "name": SPENT, "description": "Example of a service that has spent its budget",
            "budget_usd": 0.5, "period": "month",
        });
        admin.post("/api/services", &service).await?;
    }
    let service = admin.find(list, is_it).await?;
    let service = service.context("the new service is not listed")?;
    let id = text(&service, "id")?;
    let left = &service["remaining_usd"];
    if left.as_f64() >= Some(NEEDED_USD) {
        let path = format!("/api/services/{id}/charges");
        let charge = json!({"amount_usd": left});
        agent.api.post(&path, &charge).await?;
    }
    Ok(id)
}

/// Makes a task, unless one of before is in this state, and waits until it is.
async fn task(api: &Api, title: &str, status: &str, more: Value) -> Result<()> {
    let left = format!("/api/tasks?status={status}&q={title}");
    if api.find(&left, |it| it["title"] == title).await?.is_some() {
        return Ok(());
    }
    let mut body = more;
    body["title"] = title.into();
    body["required_capabilities"] = json!([CAPABILITY]);
    let made = api.post("/api/tasks", &body).await?;
    comes_to(api, &text(&made, "id")?, status).await
}

/// Starts a workflow, unless a run of it is under way, and waits until the task of this template is
/// in this state.
async fn started(
    api: &Api,
    definition: &str,
    variables: &Value,
    (key, status): (&str, &str),
) -> Result<()> {
    let workflow = workflow::create(api, definition).await?;
    let is_it = |run: &Value| run["workflow"] == workflow["name"];
    let list = "/api/workflow-runs?status=RUNNING";
    if api.find(list, is_it).await?.is_some() {
        return Ok(());
    }
    let path = format!("/api/workflows/{}/trigger", text(&workflow, "id")?);
    let run = api.post(&path, &json!({"variables": variables})).await?;
    let path = format!("/api/workflow-runs/{}", text(&run, "id")?);
    let started = Instant::now();
    loop {
        let run = api.get(&path).await?;
        if let Some(task_id) = task_of(&run, key) {
            return comes_to(api, &task_id, status).await;
        }
        must_go_on(started, &run)?;
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

async fn comes_to(api: &Api, task_id: &str, status: &str) -> Result<()> {
    let started = Instant::now();
    loop {
        let task = api.get(&format!("/api/tasks/{task_id}")).await?;
        if task["status"] == status {
            return Ok(());
        }
        must_go_on(started, &task)?;
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

fn must_go_on(started: Instant, what: &Value) -> Result<()> {
    ensure!(
        started.elapsed() < TIMEOUT,
        "the demo's agent did not finish (see: devart logs {}): {what}",
        demo_agent::PART
    );
    Ok(())
}

/// The report of each day. Each waits for less than a day, so they do not pile up.
async fn schedule(api: &Api) -> Result<()> {
    let name = "every-morning";
    if api
        .find("/api/schedules", |it| it["name"] == name)
        .await?
        .is_none()
    {
        let schedule = json!({
            "name": name, "workflow": "morning-report", "cron": "0 7 * * *", "overlap": "allow",
        });
        api.post("/api/schedules", &schedule).await?;
    }
    Ok(())
}
