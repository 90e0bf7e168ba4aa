//! An agent with the time in its prompt asks before it sends an email. It is redeployed while it
//! waits, and killed after sending. Another agent finishes without sending or paying again.

use anyhow::{Context, Result, ensure};
use devart_common::layout::Layout;
use devart_operator::api::{Api, text};
use serde_json::json;

use super::agent::ExampleAgent;
use super::lossy_proxy::LossyProxy;
use super::registered;
use super::steps::Steps;
use super::support_task::{EXAMPLE, approve, done, items, pending_approval, wait_for};

/// The example logs this for each email.
const SENT: &str = "sent an email";
const NEW_PROMPT: (&str, &str) = ("SUPPORT_PROMPT", "You are a friendly support agent.");

/// The mock model makes these calls, and words the email differently each time.
const SCRIPT: &str = r#"call send_email {"to": "ada@example.org", "text": "It has shipped."}
call close_ticket {"ticket": 7}
mock:reword"#;

/// Runs the scene once, and prints each step. Returns the last agent, which is still running.
pub async fn run(layout: &Layout, admin: &Api, supervisor: &Api) -> Result<ExampleAgent> {
    let steps = &Steps::begin(
        "Tools: an agent asks before it sends an email, and sends it once despite a crash.",
    );
    let task = json!({
        "title": "Tell Ada that her order has shipped",
        "description": SCRIPT,
        "required_capabilities": [EXAMPLE],
    });
    let task_id = text(&admin.post("/api/tasks", &task).await?, "id")?;

    // The agent blocks once its first tool call, the email, is recorded.
    let proxy = LossyProxy::of(&admin.url, "/finish").await?;
    let agent = registered::register(admin, "demo-unlucky-support", EXAMPLE, steps).await?;
    let environment = [("DEVART_API_URL", proxy.url.as_str()), NEW_PROMPT];
    let mut process = ExampleAgent::start(layout, admin, &agent, EXAMPLE, &[])?;
    let approval = pending_approval(supervisor, &task_id, &mut process).await?;
    process.stop().await;
    steps.say("a new system prompt is deployed while the email waits for approval");
    let mut process = ExampleAgent::start(layout, admin, &agent, EXAMPLE, &environment)?;
    approve(supervisor, &approval, steps).await?;
    let question = pending_approval(supervisor, &task_id, &mut process).await?;
    let path = format!("/api/approvals/{}/decision", text(&question, "id")?);
    supervisor
        .post(&path, &json!({"decision": "same_work"}))
        .await?;
    steps.say("the prompt has changed, so the supervisor confirms that it is the same work");
    wait_for(&mut process, async || {
        Ok(proxy.is_waited_for().then_some(()))
    })
    .await?;
    let sent = process.said_of(SENT).context("the agent sent no email")?;
    process.kill().await?;
    steps.say(&format!("kill -9: the agent dies after it {sent}"));
    // This requeues the task without waiting for its lease to expire.
    let path = format!("/api/agents/{}/activation", agent.id);
    admin.put(&path, &json!({"active": false})).await?;

    let agent = registered::register(admin, "demo-support", EXAMPLE, steps).await?;
    let mut process = ExampleAgent::start(layout, admin, &agent, EXAMPLE, &[NEW_PROMPT])?;
    finish(admin, &task_id, &mut process, steps).await?;
    Ok(process)
}

async fn finish(api: &Api, task_id: &str, agent: &mut ExampleAgent, steps: &Steps) -> Result<()> {
    done(api, task_id, agent).await?;
    ensure!(agent.said_of(SENT).is_none(), "the email was sent twice");
    let calls = items(api, &format!("/api/model-calls?task_id={task_id}")).await?;
    let replayed = calls.iter().filter(|it| it["replayed"] == true).count();
    let paid = calls.len() - replayed;
    ensure!(paid == 3, "{paid} model calls were paid instead of 3");
    steps.say(&format!(
        "another agent finishes: no second email, {paid} model calls paid, {replayed} replayed"
    ));
    Ok(())
}
