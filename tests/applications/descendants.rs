//! The descendants of a turn that is stopped or replaced.

use anyhow::Result;
use serde_json::{Value, json};

use super::transcripts::{begin, finish, refund, turn};
use super::world::{Attempt, World, refused};

async fn child_of(world: &World, parent: &str) -> Result<Attempt> {
    let child = json!({"title": "child", "parent_task_id": parent});
    world.create(child).await?;
    world.claim().await
}

async fn statuses(world: &World) -> Result<Value> {
    let all = "select string_agg(left(status::text, 4), ' ' order by id) from devart.tasks";
    world.value(all).await
}

#[tokio::test]
async fn stop_cancels_descendants_and_attributes_their_effects_to_the_turn() -> Result<()> {
    let world = World::start().await?;
    let task = begin(&world, "Refund", json!({})).await?;
    let done = child_of(&world, &task.id).await?;
    let grandchild = child_of(&world, &done.id).await?;
    done.complete("delegated").await?;
    let blocked = json!({"title": "b", "parent_task_id": task.id, "depends_on": [grandchild.id]});
    world.create(blocked).await?;
    let permit = grandchild.ok("/tool-calls", refund(1)).await?;
    let (id, lease) = (&task.id, &task.lease);
    let wait = format!("select devart.await_children('{id}', '{lease}')");
    world.sql(&wait).await?;

    let browser = task.browser(&world.app).await?;
    let stop = async || browser.post(&task.path("/cancel"), json!({})).await;
    refused(stop().await?, 409, "cannot be interrupted");
    assert_eq!(statuses(&world).await?, "WAIT DONE IN_P BLOC");
    finish(&grandchild, &permit).await?;
    stop().await?.expect(204);
    assert_eq!(statuses(&world).await?, "CANC DONE CANC CANC");

    let next = begin(&world, "Again", json!({})).await?;
    for caller in [child_of(&world, &next.id).await?, next] {
        let permit = caller.ok("/tool-calls", refund(1)).await?;
        assert_eq!(permit["verdict"], "waiting");
    }
    let reasons =
        "select count(*) from devart.approvals where detail ->> 'reason' = 'earlier_turn'";
    assert_eq!(world.value(reasons).await?, 2);
    Ok(())
}

#[tokio::test]
async fn an_edit_cancels_the_descendants_unless_one_has_a_once_step() -> Result<()> {
    let world = World::start().await?;
    let old = begin(&world, "old", json!({})).await?;
    let child = child_of(&world, &old.id).await?;
    old.complete("started").await?;
    let permit = child.ok("/tool-calls", refund(1)).await?;
    let edit = async |replaced: &Attempt| {
        let task = turn("new", json!({"replaces": replaced.id}));
        world.app.post("/api/tasks", task).await
    };
    refused(edit(&old).await?, 409, "cannot be interrupted");
    finish(&child, &permit).await?;
    edit(&old).await?.expect(201);
    assert_eq!(statuses(&world).await?, "DONE CANC TODO");

    let new = world.claim().await?;
    let Attempt { id, lease, .. } = child_of(&world, &new.id).await?;
    let step = format!(
        "select devart.begin_step('{id}', '{lease}', 'mail', effect => 'once');
         select devart.complete_step('{id}', '{lease}', 'mail', '1')"
    );
    world.sql(&step).await?;
    refused(edit(&new).await?, 409, "would be repeated");
    let permit = new.ok("/tool-calls", refund(1)).await?;
    assert_eq!(permit["verdict"], "waiting");
    Ok(())
}

#[tokio::test]
async fn a_backend_cancels_descendants_unless_it_keeps_them() -> Result<()> {
    let world = World::start().await?;
    for body in [json!({"descendants": false}), json!({})] {
        let task = world.running().await?;
        let child = child_of(&world, &task.id).await?;
        child.ok("/tool-calls", refund(1)).await?;
        let cancelled = world.app.post(&task.path("/cancel"), body).await?;
        assert_eq!(cancelled.expect(200)["status"], "CANCELLED");
    }
    assert_eq!(statuses(&world).await?, "CANC IN_P CANC CANC");
    Ok(())
}
