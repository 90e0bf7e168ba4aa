//! Policies limit the support agent's refunds: one runs, one asks, and one is denied.

use anyhow::{Result, ensure};
use devart_operator::api::{Api, text};
use serde_json::json;

use super::agent::ExampleAgent;
use super::steps::Steps;
use super::support_task::{self, EXAMPLE};

/// The example logs this before each amount.
const REFUNDED: &str = "refunded $";
const DENIAL: &str = "This customer has reached the monthly limit.";

/// The mock model makes these calls.
const SCRIPT: &str = r#"call issue_refund {"dollars": 20}
call issue_refund {"dollars": 120}
call issue_refund {"dollars": 70}"#;

/// Runs the scene once with a running support agent, and prints each step.
pub async fn run(admin: &Api, supervisor: &Api, agent: &mut ExampleAgent) -> Result<()> {
    let steps = &Steps::begin(
        "Policies: a refund over $50 needs approval, and a customer gets at most $200 a month.",
    );
    set_policies(admin).await?;
    let task = json!({
        "title": "Refund three of Grace's orders",
        "description": SCRIPT,
        "customer": "grace",
        "required_capabilities": [EXAMPLE],
    });
    let task_id = text(&admin.post("/api/tasks", &task).await?, "id")?;

    let approval = support_task::pending_approval(supervisor, &task_id, agent).await?;
    expect_last_refund(agent, 20)?;
    steps.say("a refund of $20 runs, and one of $120 waits");
    support_task::approve(supervisor, &approval, steps).await?;

    let task = support_task::done(admin, &task_id, agent).await?;
    expect_last_refund(agent, 120)?;
    let reply = text(&task, "result")?;
    ensure!(reply.contains(DENIAL), "the model saw no denial: {reply}");
    steps.say(&format!("another $70 is denied: {DENIAL}"));
    Ok(())
}

async fn set_policies(api: &Api) -> Result<()> {
    let small = json!({
        "tools": ["issue_refund"],
        "require": "0 < args.dollars <= 50",
        "else": "ask",
    });
    let monthly = json!({
        "tools": ["issue_refund"],
        "total": {"sum": "args.dollars", "per": "customer", "period": "month", "max": 200},
        "else": "deny",
        "message": DENIAL,
    });
    api.put("/api/policies/demo-small-refunds", &small).await?;
    let path = "/api/policies/demo-monthly-refunds";
    api.put(path, &monthly).await?;
    // An earlier run of the demo has used most of the total.
    let all = json!({"all": true});
    api.post(&format!("{path}/reset"), &all).await?;
    Ok(())
}

fn expect_last_refund(agent: &ExampleAgent, dollars: u32) -> Result<()> {
    let is_last = agent.said_of(REFUNDED) == Some(format!("{REFUNDED}{dollars}"));
    ensure!(is_last, "expected a refund of ${dollars}\n{}", agent.said());
    Ok(())
}
