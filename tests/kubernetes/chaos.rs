//! Hundreds of sandboxes while bridges and the API server die: each becomes what was wanted, the
//! cluster has what the database knows, no more and no less, and in the end nothing.
//!
//! `DEVART_CHAOS_SANDBOXES` says how many (500 by default), `DEVART_CHAOS_SEED` repeats a run.

use std::collections::BTreeMap;
use std::io::Write;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::json;
use uuid::Uuid;

use super::bridge::Bridge;
use super::crashes::VOLUMES;
use super::{Cluster, World};
use crate::support::wait::within;

const SANDBOXES: usize = 500;

/// So many come between two disturbances.
const BATCH: usize = 50;

/// After an outage of the API server, Kubernetes' own controllers can take over a minute to resume.
/// Deleted volume claims remain until then.
const TIMEOUT: Duration = Duration::from_secs(300);

fn number(variable: &str) -> Option<u64> {
    std::env::var(variable).ok()?.parse().ok()
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn no_sandbox_is_lost_duplicated_or_leaked_in_crashes() -> Result<()> {
    let count = number("DEVART_CHAOS_SANDBOXES").map_or(SANDBOXES, |it| it as usize);
    let seed = number("DEVART_CHAOS_SEED").unwrap_or_else(rand::random);
    writeln!(std::io::stderr(), "sandboxes: DEVART_CHAOS_SEED={seed}")?;
    let mut random = StdRng::seed_from_u64(seed);
    let cluster = Cluster::start().await?;
    let world = World::on(&cluster).await?;
    for setting in ["max_sandboxes", "max_sandboxes_per_agent"] {
        world.db.set(setting, json!(count)).await?;
    }
    let first = world.bridge_with(&VOLUMES).await?;
    let mut bridges = vec![first, world.bridge_with(&VOLUMES).await?];
    let mut wanted = Vec::new();
    while wanted.len() < count {
        for _ in 0..BATCH.min(count - wanted.len()) {
            let wishes = match random.random_bool(0.5) {
                true => json!({"egress": ["203.0.113.7:443"]}),
                false => json!({}),
            };
            // Nobody can ask while it is known that the cluster is away.
            let asked = within(TIMEOUT, "somebody may ask", async || {
                world.request(wishes.clone()).await.ok()
            });
            wanted.push(asked.await);
        }
        // Some end before they have begun.
        for _ in 0..BATCH / 2 {
            let index = random.random_range(0..wanted.len());
            world.terminate_if_it_lives(wanted[index]).await?;
        }
        match random.random_range(0..3) {
            0 => {
                cluster.servers.kill_api();
                cluster.servers.resume().await?;
            }
            _ => {
                drop(bridges.remove(random.random_range(0..bridges.len())));
                bridges.push(world.another_bridge().await?);
            }
        }
    }
    world.until_the_cluster_matches().await.with_context(|| {
        let logs: Vec<String> = bridges.iter().map(Bridge::log_tail).collect();
        format!("the bridges' logs end with:\n{}", logs.join("\n"))
    })?;
    let lost = "select count(*) from devart.agent_sandboxes where status in ('FAILED', 'LOST')";
    let lost: i64 = sqlx::query_scalar(lost).fetch_one(&world.db.owner).await?;
    assert_eq!(lost, 0);
    for id in wanted {
        world.terminate_if_it_lives(id).await?;
    }
    within(TIMEOUT, "nothing is left in the cluster", async || {
        world.left().await.ok()?.is_empty().then_some(())
    })
    .await;
    Ok(())
}

impl World<'_> {
    async fn terminate_if_it_lives(&self, id: Uuid) -> Result<()> {
        sqlx::query(
            "select devart.terminate_sandbox(id) from devart.agent_sandboxes
             where id = $1 and ended_at is null",
        )
        .bind(id)
        .execute(&self.db.owner)
        .await?;
        Ok(())
    }

    /// One more, which may find the cluster away.
    async fn another_bridge(&self) -> Result<Bridge> {
        Bridge::start(self, &self.cluster.servers.url(), &VOLUMES).await
    }

    /// Waits until the cluster matches the database. Fails with the difference that remains.
    async fn until_the_cluster_matches(&self) -> Result<()> {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let outcome = self.check_the_cluster().await;
            if outcome.is_ok() || Instant::now() > deadline {
                return outcome;
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }

    /// Checks that every live sandbox is running, and that the cluster has exactly their objects: a
    /// pod, a volume claim and, with egress, a policy.
    async fn check_the_cluster(&self) -> Result<()> {
        let live = "select id::text,
                        concat_ws(': ', status, case when status <> 'RUNNING' then phase_reason end),
                        egress <> '{}'
                    from devart.agent_sandboxes where ended_at is null";
        let live: Vec<(String, String, bool)> =
            sqlx::query_as(live).fetch_all(&self.db.owner).await?;
        let mut statuses = BTreeMap::<String, usize>::new();
        let mut surplus = BTreeMap::<String, i32>::new();
        for (id, status, has_egress) in live {
            *statuses.entry(status).or_default() += 1;
            surplus.insert(id, if has_egress { -3 } else { -2 });
        }
        let all_run = statuses.keys().all(|it| it == "RUNNING");
        ensure!(all_run, "not all sandboxes are running: {statuses:?}");
        for id in self.left().await? {
            *surplus.entry(id).or_default() += 1;
        }
        surplus.retain(|_, count| *count != 0);
        ensure!(
            surplus.is_empty(),
            "extra (+) or missing (-) objects by sandbox: {surplus:?}"
        );
        Ok(())
    }
}
