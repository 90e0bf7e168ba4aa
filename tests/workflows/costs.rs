//! What a run costs is one number, wherever it is read, also when it is charged late.

use anyhow::Result;
use rust_decimal::Decimal;
use serde_json::json;
use uuid::Uuid;

use super::{World, template};
use crate::support::api::Api;
use crate::support::budget::{amount, correct, hold_of, reserve_with, service, settle, usd};
use crate::support::queue::create;

#[tokio::test]
async fn run_list_and_detail_include_late_charges() -> Result<()> {
    let world = World::create().await?;
    let owner = &world.db.owner;
    // The test runs maintenance itself. The API's would lock the run when the test ends it.
    let no_maintenance = [("API_MAINTAIN_INTERVAL_MS", "0")];
    let api = Api::start_with(&world.db.authenticator_url(), &no_maintenance).await?;
    let people = api.client(world.db.person("supervisor").await?);
    let model = service(owner, "model", "100").await?;
    let run_id = world.run(json!([template("a", json!({}))])).await?;
    let held = world.take().await?;
    let child = create(
        owner,
        json!({"title": "child", "parent_task_id": held.task_id}),
    )
    .await?;
    let reserve = async |task_id: Uuid| -> Result<Uuid> {
        let arguments = json!({"estimate_usd": 5, "task_id": task_id});
        Ok(hold_of(&reserve_with(owner, model, arguments).await?))
    };
    let (of_task, of_child) = (reserve(held.task_id).await?, reserve(child).await?);
    let expect = async |cost: &str| -> Result<()> {
        let listed = people.get("/api/workflow-runs").await?.expect(200);
        assert_eq!(amount(&listed["items"][0], "cost_usd"), usd(cost));
        let path = format!("/api/workflow-runs/{run_id}");
        let single = people.get(&path).await?.expect(200);
        assert_eq!(amount(&single, "cost_usd"), usd(cost));
        assert_eq!(amount(&single["templates"][0], "cost_usd"), usd(cost));
        Ok(())
    };
    settle(owner, of_task, "2").await?;
    expect("2").await?;
    world.complete(&held, json!(null)).await?;
    assert_eq!(world.status(run_id).await?.0, "COMPLETED");
    settle(owner, of_child, "1.5").await?;
    expect("3.5").await?;
    world.db.maintain().await?;
    expect("3.5").await?;
    correct(owner, of_task, "0.25").await?;
    expect("1.75").await?;
    world.db.maintain().await?;
    let stored = "select cost_usd from devart.workflow_runs where id = $1";
    assert_eq!(world.value::<Decimal>(stored, run_id).await?, usd("1.75"));
    Ok(())
}
