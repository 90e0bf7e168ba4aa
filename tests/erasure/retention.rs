//! A project's own retention periods.

use super::*;
use crate::support::projects::Project;

const TITLES: &str =
    "select string_agg(title, ', ' order by title collate \"C\") from devart.tasks";

async fn set(world: &World, arguments: &str) -> Result<()> {
    world.devart(&format!("retention {arguments}")).await?.ok();
    world
        .until("select next_at > now() from devart_private.project_retention")
        .await;
    world.erased().await
}

#[tokio::test]
async fn each_period_deletes_only_what_is_older_and_in_its_project() -> Result<()> {
    let world = World::start().await?;
    Project::create(&world.db, "other").await?;
    for text in ["Zorblat", "Quixote"] {
        chat(&world.app, &[], &[text]).await?.expect(200);
        world.settled().await;
    }
    world.sql("select probe.make_old()").await?;
    world
        .devart("retention --tasks 365")
        .await?
        .refused("at most 90");

    let mut totals = json!({"customer": ["Xanadu 5"], "order": ["Plugh 1"], "project": ["5"]});
    assert_eq!(world.value("probe.totals()").await?, totals);
    set(&world, "--tasks 7").await?;
    // No count refills. A customer's count keeps its customer until its period has ended.
    assert_eq!(world.find("Plugh").await?, Value::Null);
    totals["order"] = json!(["1"]);
    assert_eq!(world.value("probe.totals()").await?, totals);
    let end_month = "update devart_private.policy_counts set window_end = now() - interval '2 days'
        where policy = 'customer'; select devart_private.do_step('model_calls_forgotten')";
    world.sql(end_month).await?;
    assert_eq!(world.find("Xanadu").await?["policy_counts"], Value::Null);
    assert_eq!(
        world.value(TITLES).await?,
        "child of old failed, new done, new failed, old failed, old of a failed run, other project"
    );
    set(&world, "--failed-tasks 7").await?;
    assert_eq!(
        world.value(TITLES).await?,
        "new done, new failed, other project"
    );
    assert_eq!(world.find("old error").await?, Value::Null);
    assert_eq!(
        world
            .value("select count(*) from devart.workflow_runs")
            .await?,
        0
    );

    let recent = world.find("Quixote").await?;
    assert_eq!(world.find("Zorblat").await?, recent);
    set(&world, "--prompts 7 --tasks default").await?;
    assert_eq!(world.find("Zorblat").await?, Value::Null);
    assert_eq!(world.find("Quixote").await?, recent);
    assert_eq!(
        world.admin.get("/api/retention").await?.expect(200),
        json!({"task_days": null, "failed_task_days": 7, "model_body_days": 7})
    );
    Ok(())
}
