//! A sandbox: an agent runs what it does not trust, where nobody can be reached, for as long as the
//! task is its own.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use devart_operator::api::{Api, text};
use serde_json::{Value, json};
use sqlx::PgConnection;
use tokio::process::Command;

use super::steps::{Steps, quoted};
use super::{paid_sandbox, registered};

/// What only this story's agent can do, so that nobody else takes its task.
const CAPABILITY: &str = "testing";

/// Asks whoever is at an address.
const CALL: &str = "curl --silent --show-error --insecure --noproxy '*' --max-time 10 \"$1\"";

/// What somebody has sent, and nobody has read, before it calls somebody.
const UNTRUSTED: &str = "echo 'sorting what was sent'; printf 'b\\na\\n' | sort";

/// How long a sandbox may take to become what it is to be.
const TIMEOUT: Duration = Duration::from_secs(60);

/// What curl says when it reaches nobody, or hears nothing; and a shell that finds no curl.
const NOT_REACHED: [i64; 2] = [7, 28];
const NO_CURL: i64 = 127;

/// Runs it once and prints each step.
pub async fn run(admin: &Api, supervisor: &Api, database: &mut PgConnection) -> Result<()> {
    let steps = Steps::begin("Sandbox: an agent runs untrusted code.");
    let agent = registered::register(admin, "demo-tester", CAPABILITY, &steps).await?;
    let api = admin.with_key(&agent.api_key);
    let task = take_task(admin, &api, &steps).await?;
    let path = format!("/api/agents/{}/request-sandbox", agent.id);
    let wish = json!({"task_id": task["task_id"], "lease_token": task["lease_token"]});
    let (status, sandbox) = api.ask(&path, &wish).await?;
    if status != 202 {
        // Some machines let nobody make namespaces, and say so.
        steps.say(&format!("there is no sandbox: {}", sandbox["detail"]));
        return cancel(admin, &task).await;
    }
    let id = text(&sandbox, "id")?;
    let sandbox = until(&api, &id, "RUNNING").await?;
    let runner = text(&sandbox, "runner")?;
    steps.say(&format!(
        "a sandbox is RUNNING (runner: {runner}); its egress is empty"
    ));
    let somebody = format!("{}/healthz", api.url);
    reach_from_here(&somebody, &steps).await?;
    let outcome = execute(&api, &id, &somebody).await?.1;
    say_outcome(&steps, &outcome)?;
    lose_lease(database, &task).await?;
    steps.say("the agent stops sending heartbeats, and its lease expires");
    let (status, refusal) = execute(&api, &id, &somebody).await?;
    ensure!(status >= 400, "a command ran without a lease: {refusal}");
    let detail = text(&refusal, "detail")?;
    steps.say(&format!(
        "the agent's next command is refused ({status}): {detail}"
    ));
    let sandbox = until(&api, &id, "TERMINATED").await?;
    steps.say(&format!(
        "its sandbox is TERMINATED: {}",
        text(&sandbox, "reason")?
    ));
    cancel(admin, &task).await?;
    say!("");
    paid_sandbox::run(admin, supervisor, &agent, database).await
}

/// A task in the hands of the agent: one that an earlier run has left, or a new one.
async fn take_task(admin: &Api, agent: &Api, steps: &Steps) -> Result<Value> {
    let (_, left) = agent.ask("/api/tasks/claim", &json!({})).await?;
    let claimed = match left {
        Value::Null => {
            let task = json!({
                "title": "Run an untrusted script",
                "required_capabilities": [CAPABILITY],
            });
            admin.post("/api/tasks", &task).await?;
            let wish = json!({"wait_seconds": 10});
            agent.post("/api/tasks/claim", &wish).await?
        }
        left => left,
    };
    let task = claimed["items"][0].clone();
    let title = text(&task, "title").context("the agent found nothing to do")?;
    steps.say(&format!(
        "the agent claims \"{title}\" and asks for a sandbox"
    ));
    Ok(task)
}

/// Whoever the script calls is there: this machine reaches it.
async fn reach_from_here(somebody: &str, steps: &Steps) -> Result<()> {
    let mut calling = Command::new("sh");
    let answer = calling.args(["-c", CALL, "sh", somebody]).output().await;
    let answer = answer.context("starting a shell")?;
    ensure!(
        answer.status.success(),
        "{somebody} is not reachable from this machine: {}",
        String::from_utf8_lossy(&answer.stderr)
    );
    steps.say(&format!("{somebody} is reachable from this machine"));
    Ok(())
}

/// Waits until a sandbox is in this state. One that has ended in another one never will be.
pub async fn until(agent: &Api, id: &str, status: &str) -> Result<Value> {
    let started = Instant::now();
    loop {
        let sandbox = agent.get(&format!("/api/sandboxes/{id}")).await?;
        if sandbox["status"] == status {
            return Ok(sandbox);
        }
        ensure!(
            sandbox["ended_at"].is_null() && started.elapsed() < TIMEOUT,
            "the sandbox should be {status}: {sandbox}"
        );
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

async fn execute(agent: &Api, id: &str, somebody: &str) -> Result<(u16, Value)> {
    let path = format!("/api/sandboxes/{id}/exec");
    let script = format!("{UNTRUSTED}; {CALL}");
    let command = ["sh", "-c", &script, "sh", somebody];
    let wish = json!({"command": command, "timeout_seconds": 20});
    agent.ask(&path, &wish).await
}

/// The command did its work, and reached nobody.
fn say_outcome(steps: &Steps, outcome: &Value) -> Result<()> {
    let (stdout, stderr) = (text(outcome, "stdout")?, text(outcome, "stderr")?);
    let exit_code = outcome["exit_code"].as_i64().unwrap_or_default();
    ensure!(
        stdout.ends_with("a\nb\n") && (exit_code == NO_CURL || NOT_REACHED.contains(&exit_code)),
        "the command should have sorted and reached nobody: {outcome}"
    );
    steps.say("the agent runs a script there that sorts something and calls the same address:");
    say!("{}", quoted(&format!("{stdout}{stderr}")));
    if exit_code != NO_CURL {
        steps.say("the script ran, and its network request was blocked");
    }
    Ok(())
}

/// As if the agent had not been heard of for as long as a lease lasts.
async fn lose_lease(database: &mut PgConnection, task: &Value) -> Result<()> {
    sqlx::query(
        "update devart.tasks t set lease_expires_at = clock_timestamp() - interval '1 us'
         where t.id = $1::text::uuid",
    )
    .bind(text(task, "task_id")?)
    .execute(database)
    .await
    .context("ending the lease")?;
    Ok(())
}

async fn cancel(admin: &Api, task: &Value) -> Result<()> {
    let path = format!("/api/tasks/{}/cancel", text(task, "task_id")?);
    admin.post(&path, &json!({})).await.map(drop)
}
