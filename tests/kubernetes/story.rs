//! The whole of it, by the API and with the agent's own key: what sandboxes are there for.

use std::time::Instant;

use anyhow::{Context, Result};
use serde_json::{Value, json};
use uuid::Uuid;

use super::crashes::VOLUMES;
use super::{World, image};
use crate::support::api::Api;
use crate::support::http::{Answer, Http};
use crate::support::queue::{create, expire_lease};
use crate::support::wait::eventually;

/// The agent, and its id.
struct Agent {
    api: Http,
    id: Uuid,
}

impl Agent {
    /// Takes a task, and asks for a sandbox for it; gives the ids of both once the sandbox runs.
    async fn ask_for_a_sandbox(&self) -> Result<(Uuid, Uuid)> {
        let wish = json!({"wait_seconds": 30});
        let claimed = self.api.post("/api/tasks/claim", wish).await?.expect(200);
        let task = &claimed["items"][0];
        let wish = json!({
            "image": image(),
            "task_id": task["task_id"],
            "lease_token": task["lease_token"],
            "resources": {"cpu": 0.1, "memory_mib": 64, "disk_mib": 16},
        });
        let path = format!("/api/agents/{}/request-sandbox", self.id);
        let sandbox = self.api.post(&path, wish).await?.expect(202);
        let id = read(&sandbox["id"])?;
        eventually("the sandbox runs", async || {
            let sandbox = self.see(id, 30).await.ok()?;
            (sandbox["status"] == "RUNNING").then_some(())
        })
        .await;
        Ok((id, read(&task["task_id"])?))
    }

    async fn see(&self, id: Uuid, wait_seconds: u32) -> Result<Value> {
        let path = format!("/api/sandboxes/{id}?wait_seconds={wait_seconds}");
        Ok(self.api.get(&path).await?.expect(200))
    }

    /// Tries to reach somebody from a sandbox.
    async fn reach(&self, id: Uuid, url: &str) -> Result<Answer> {
        let command = ["curl", "--silent", "--show-error", "--noproxy", "*", url];
        let wish = json!({"command": command, "timeout_seconds": 20});
        self.api
            .post(&format!("/api/sandboxes/{id}/exec"), wish)
            .await
    }

    /// For how many seconds a sandbox was paid, at a tenth of a cent for each.
    async fn seconds_paid(&self, id: Uuid) -> Result<f64> {
        let cost = self.see(id, 0).await?["cost_usd"].as_f64();
        Ok(cost.context("a number")? * 1000.0)
    }
}

fn read(id: &Value) -> Result<Uuid> {
    Ok(id.as_str().context("an id")?.parse()?)
}

#[tokio::test]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn pod_is_isolated_ends_with_its_lease_and_is_billed_per_second() -> Result<()> {
    let world = World::create().await?;
    world.db.set("lease_seconds", json!(3600)).await?;
    world.with_a_dollar().await?;
    let bridge = world.bridge_with(&VOLUMES).await?;
    let api = Api::start_with(&world.db.authenticator_url(), &bridge.settings()).await?;
    let agent = Agent {
        api: api.agent(&world.agent),
        id: world.agent.id,
    };
    create(&world.db.owner, json!({"title": "Try what was sent"})).await?;

    // An agent asks for a sandbox,
    let (first, task) = agent.ask_for_a_sandbox().await?;

    // runs a command that cannot reach the network,
    api.anonymous.get("/healthz").await?.expect(200);
    let url = format!("{}/healthz", api.url);
    let outcome = agent.reach(first, &url).await?.expect(200);
    assert_eq!(outcome["exit_code"], 7, "no way to it: {outcome}");

    // loses its lease and is fenced out of it.
    expire_lease(&world.db.owner, task).await?;
    agent.reach(first, &url).await?.problem(409);
    world.becomes(first, "TERMINATED").await;
    world.until_nothing_is_left().await;
    eventually("what it took is paid", async || {
        (agent.seconds_paid(first).await.ok()? > 0.0).then_some(())
    })
    .await;

    // The budget pays by the second,
    let began_at = Instant::now();
    let (second, _) = agent.ask_for_a_sandbox().await?;
    world.ten_minutes_pass().await?;
    world.becomes(second, "SUSPENDED").await;
    let seconds = agent.seconds_paid(second).await?;
    let most = 591.0 + began_at.elapsed().as_secs_f64();
    assert!((590.0..=most).contains(&seconds), "{seconds} seconds");
    assert!((seconds - seconds.round()).abs() < 1e-6, "{seconds}");

    // and its end suspends the pod.
    world.until_only_files_are_left(second).await;
    Ok(())
}
