//! The end of the money ends the pod, and leaves the files.

use anyhow::Result;
use devart_test_kubernetes::node::DIGEST;
use serde_json::json;
use uuid::Uuid;

use super::World;
use crate::support::budget::service;
use crate::support::run_sql;
use crate::support::sandboxes::DUE;
use crate::support::wait::eventually;

impl World<'_> {
    /// A dollar is enough for the first ten minutes of a sandbox, and not for the next: it costs a
    /// tenth of a cent for each second.
    pub async fn with_a_dollar(&self) -> Result<Uuid> {
        let pays = service(&self.db.owner, "sandboxes", "1").await?;
        sqlx::query(
            "select devart.set_service_price($1, 'cpu_second', 0.01),
                devart.set_service_price($1, 'gib_second', 0)",
        )
        .bind(pays)
        .execute(&self.db.owner)
        .await?;
        self.db.set("sandbox_service", json!("sandboxes")).await?;
        Ok(pays)
    }

    pub async fn ten_minutes_pass(&self) -> Result<()> {
        let mut operator = self.db.session().await?;
        let later =
            "update devart.agent_sandboxes set metered_from = metered_from - interval '590 s'";
        run_sql(&mut operator, later.to_owned()).await?;
        self.look_after_money().await
    }

    async fn look_after_money(&self) -> Result<()> {
        run_sql(&mut self.db.session().await?, DUE.to_owned()).await?;
        eventually("none is due any more", async || {
            // Maintenance passes over a row that the bridge has locked for a report.
            self.db.maintain().await.ok()?;
            let due = "select count(*) from devart.agent_sandboxes where pay_at <= now()";
            let due = sqlx::query_scalar(due).fetch_one(&self.db.owner).await;
            due.ok().filter(|due: &i64| *due == 0)
        })
        .await;
        Ok(())
    }
}

#[tokio::test]
#[cfg_attr(no_kubernetes, ignore = "needs kube-apiserver")]
async fn a_spent_budget_suspends_the_pod_and_more_money_brings_it_back_with_its_files() -> Result<()>
{
    for world in World::both_ways().await? {
        let pays = world.with_a_dollar().await?;
        let bridge = world
            .bridge_with(&[("KUBERNETES_STORAGE_CLASS", "tests")])
            .await?;
        let id = world.running(json!({})).await?;
        bridge
            .sh(id, "echo kept >/work/file; echo gone >/tmp/file")
            .await?;
        world.ten_minutes_pass().await?;
        world.becomes(id, "SUSPENDED").await;
        eventually("only its volume is left", async || {
            let has_pod = world.pods().get_opt(&id.to_string()).await.ok()?.is_some();
            (!has_pod).then_some(())
        })
        .await;
        assert_eq!(world.left().await?, [id.to_string()]);
        sqlx::query("select devart.increase_budget($1, 10)")
            .bind(pays)
            .execute(&world.db.owner)
            .await?;
        world.look_after_money().await?;
        world.becomes(id, "RUNNING").await;
        assert_eq!(bridge.sh(id, "cat /work/file; ls /tmp").await?, "kept");
        // Its name may mean another image by now.
        let pod = json!(world.pods().get(&id.to_string()).await?);
        let image = &pod["spec"]["containers"][0]["image"];
        assert_eq!(image, &json!(format!("tests/any@{DIGEST}")));
        world.terminate(id).await?;
        world.becomes(id, "TERMINATED").await;
        world.until_nothing_is_left().await;
    }
    Ok(())
}

#[tokio::test]
async fn without_volumes_a_suspended_sandbox_is_over_and_says_why() -> Result<()> {
    let world = World::create().await?;
    world.with_a_dollar().await?;
    let _bridge = world.bridge().await?;
    let id = world.running(json!({})).await?;
    world.ten_minutes_pass().await?;
    let row = world.becomes(id, "FAILED").await;
    let reason = row["phase_reason"].as_str().unwrap_or_default();
    assert!(reason.contains("KUBERNETES_STORAGE_CLASS"), "{row}");
    world.until_nothing_is_left().await;
    Ok(())
}
