//! A total under concurrent refunds on two APIs and two gateways, with kills and forks.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use devart_tests::in_two_sizes;
use futures::future::try_join_all;

use super::*;
use crate::support::api::Api;
use crate::support::dice::{self, Dice};
use crate::support::gateway::add_model;

const WORKERS: usize = 8;

struct Worker<'w> {
    world: &'w World,
    agent: Agent,
    api: Http,
    gateway: Http,
    uses_server: bool,
    /// The runs of the function tool, by all workers.
    runs: &'w AtomicUsize,
}

impl Worker<'_> {
    /// One attempt at the task that this worker can claim. It fails if a service has been killed.
    async fn attempt(&self, crashes: bool) -> Result<()> {
        let claim = queue::claim(&self.world.db.owner, self.agent.id).await?;
        let claim = claim.context("a task")?;
        let client = self.gateway.with_token(&self.world.token(&claim).await?);
        let message = json!({"role": "user", "content": "Hello."});
        let request = json!({"model": "smart", "max_tokens": 20, "messages": [message]});
        client.post("/v1/chat/completions", request).await?;
        let arguments = json!({"dollars": 10});
        if self.uses_server {
            return call(&client, "mail/send_email", arguments).await.map(drop);
        }
        let path = format!("/api/tasks/{}/tool-calls", claim.task_id);
        let lease = claim.lease_token;
        let begin = json!({
            "lease_token": lease, "tool": "refund", "arguments": arguments.to_string(),
            "occurrence": 1, "effect": "once",
        });
        let permit = self.api.post(&path, begin).await?.body;
        if let Some(id) = permit["call_id"].as_str()
            && permit["verdict"] == "run"
        {
            self.runs.fetch_add(1, Ordering::Relaxed);
            if !crashes {
                let end = json!({"lease_token": lease, "result": "true"});
                self.api.post(&format!("{path}/{id}/finish"), end).await?;
            }
        }
        Ok(())
    }

    /// Works on a new task, and then perhaps again after a crash, an approval or a fork.
    async fn refund(&self, capability: &str, sequel: u64) -> Result<()> {
        let create = format!(
            "select (devart.create_task('t', customer => 'grace',
                 required_capabilities => '{{{capability}}}')).id"
        );
        let id = self.world.value(&create).await?;
        let id: Uuid = id.as_str().context("an id")?.parse()?;
        if self.attempt(sequel == 0).await.is_ok() && sequel < 3 {
            let again = match sequel {
                0 => format!(
                    "select devart.release_task(id, devart_private.unseal_lease_token(lease_token))
                     from devart.tasks where id = '{id}' and status = 'IN_PROGRESS'"
                ),
                1 => format!(
                    "select devart.decide_approval(id, 'approve') from devart.approvals
                     where subject_id = '{id}' and status = 'PENDING'"
                ),
                _ => format!("select devart.fork_task('{id}', 1)"),
            };
            if !self.world.value(&again).await?.is_null() {
                let _ = self.attempt(false).await;
            }
        }
        self.world
            .sql(&format!(
                "select devart.cancel_task(id) from devart.tasks
                 where required_capabilities = '{{{capability}}}' and finished_at is null"
            ))
            .await
    }
}

in_two_sizes!(refunds_without_approval_never_exceed_the_total, 48, 200);
async fn refunds_without_approval_never_exceed_the_total(refunds: usize) -> Result<()> {
    let world = World::start().await?;
    world.sql(ALLOW_ALL).await?;
    add_model(&world.db.owner, "smart", json!({})).await?;
    // Half of the refunds fit.
    let max = refunds * 5;
    let total = json!({"sum": "args.dollars", "per": "customer", "max": max});
    let tools = ["refund", "mail/send_email"];
    let policies = json!({
        "customer": {"tools": tools, "total": total, "else": "ask"},
        "project": {"tools": tools, "total": {"max": 10_000}, "else": "deny"},
    });
    set_policies(&world.db, policies).await?;
    let (api, mut killed_api) = (Api::start(&world.db).await?, Api::start(&world.db).await?);
    let mut killed_gateway = world.replica(&[]).await?;
    let (runs, started) = (AtomicUsize::new(0), AtomicUsize::new(0));
    let mut workers = Vec::new();
    for number in 0..WORKERS {
        let agent = world.db.agent(&[&format!("w{number}")]).await?;
        let is_killed = number % 4 >= 2;
        let worker = Worker {
            world: &world,
            api: if is_killed { &killed_api } else { &api }.agent(&agent),
            gateway: if is_killed {
                &killed_gateway
            } else {
                &world.gateway
            }
            .http
            .clone(),
            agent,
            uses_server: number % 2 == 1,
            runs: &runs,
        };
        workers.push(worker);
    }
    let seed = dice::seed("policies")?;
    let is_killed = AtomicBool::new(false);
    let work = workers.into_iter().enumerate().map(|(number, mut worker)| {
        let (started, is_killed, api) = (&started, &is_killed, &api);
        async move {
            let mut dice = Dice::new(seed.wrapping_add(number as u64));
            while started.fetch_add(1, Ordering::Relaxed) < refunds {
                if is_killed.load(Ordering::Relaxed) {
                    worker.api = api.agent(&worker.agent);
                    worker.gateway = worker.world.gateway.http.clone();
                }
                worker.refund(&format!("w{number}"), dice.roll(5)).await?;
            }
            anyhow::Ok(())
        }
    });
    let kill = async {
        let is_time = async || (started.load(Ordering::Relaxed) > refunds / 3).then_some(());
        eventually("a third of the refunds have begun", is_time).await;
        is_killed.store(true, Ordering::Relaxed);
        killed_api.kill();
        killed_gateway.kill();
    };
    tokio::join!(try_join_all(work), kill).0?;

    let figures = world
        .value(
            "select array[count(*), count(*) filter (where approval_id is null),
                 (select used from devart.policy_totals('customer')),
                 (select used from devart.policy_totals('project')),
                 (select count(*) from devart.approvals where detail ? 'policies')]::int[]
             from devart.tool_calls where attempt > 0 and replay_of is null
               and outcome in ('running', 'succeeded', 'failed', 'unknown')",
        )
        .await?;
    let [may_have_run, unapproved, dollars, calls, requests]: [usize; 5] =
        serde_json::from_value(figures)?;
    assert!(unapproved * 10 <= max && dollars >= max && requests > 0);
    assert_eq!([dollars, calls], [may_have_run * 10, may_have_run]);
    let ran = runs.load(Ordering::Relaxed) + world.received().len();
    assert!(
        (ran..=ran + WORKERS).contains(&may_have_run),
        "{ran} {may_have_run}"
    );
    Ok(())
}
