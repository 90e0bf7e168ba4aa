//! What a change of a workflow's newest active version does to its schedules.

use anyhow::Result;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{World, template};
use crate::support::{refusal, sqlstate};

async fn version(world: &World, schema: Value) -> sqlx::Result<Uuid> {
    let templates = [template("a", json!({}))];
    let definition = json!({"name": "w", "variables_schema": schema, "templates": templates});
    world.apply(definition).await
}

async fn scheduled() -> Result<(World, Uuid)> {
    let world = World::create().await?;
    let first = version(&world, json!({})).await?;
    let create = "select devart.create_schedule('s', 'w', '@yearly')";
    sqlx::query(create).execute(&world.db.owner).await?;
    Ok((world, first))
}

async fn activate(world: &World, workflow_id: Uuid, active: bool) -> sqlx::Result<()> {
    let query = sqlx::query("select devart.set_workflow_activation($1, $2)");
    let query = query.bind(workflow_id).bind(active);
    query.execute(&world.db.owner).await.map(drop)
}

async fn update(world: &World, changes: Value) -> sqlx::Result<()> {
    let query = sqlx::query("select devart.update_schedule(id, $1) from devart.schedules");
    query.bind(changes).execute(&world.db.owner).await.map(drop)
}

/// Whether the schedule is active, its reason, and the number of alerts that it was paused.
async fn state(world: &World) -> Result<(bool, Option<String>, i64)> {
    let sql = "select is_active, reason,
            (select count(*) from devart.alerts where kind = 'schedule_paused')
        from devart.schedules";
    Ok(sqlx::query_as(sql).fetch_one(&world.db.owner).await?)
}

#[tokio::test]
async fn a_schedule_goes_back_to_an_older_version_only_when_it_is_resumed() -> Result<()> {
    let (world, first) = scheduled().await?;
    let second = version(&world, json!({"title": "second"})).await?;
    for active in [false, true] {
        activate(&world, first, active).await?;
        assert_eq!(state(&world).await?, (true, None, 0));
    }
    activate(&world, second, false).await?;
    let why = "version 2 of its workflow was deactivated, so it would start version 1";
    assert_eq!(state(&world).await?, (false, Some(why.to_owned()), 1));
    update(&world, json!({"is_active": true})).await?;
    activate(&world, second, false).await?;
    assert_eq!(state(&world).await?, (true, None, 1));
    Ok(())
}

#[tokio::test]
async fn a_version_that_an_active_schedule_could_not_start_is_refused() -> Result<()> {
    let (world, _) = scheduled().await?;
    let needs_team = json!({"required": ["team"], "properties": {"team": {}}});
    let refused = refusal(version(&world, needs_team.clone()).await);
    for part in [r#"The schedule "s" could not start"#, "team", "Pause"] {
        assert!(refused.contains(part), "{refused}");
    }
    let has_default = json!({"required": ["team"], "properties": {"team": {"default": "a"}}});
    version(&world, has_default).await?;

    update(&world, json!({"is_active": false})).await?;
    let third = version(&world, needs_team).await?;
    activate(&world, third, false).await?;
    update(&world, json!({"is_active": true})).await?;
    assert_eq!(sqlstate(&activate(&world, third, true).await), "55000");
    update(&world, json!({"variables": {"team": "b"}})).await?;
    activate(&world, third, true).await?;
    assert_eq!(state(&world).await?, (true, None, 0));
    Ok(())
}
