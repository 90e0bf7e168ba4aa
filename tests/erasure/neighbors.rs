//! Work next to an erasure, which must neither be lost nor done twice.

use super::*;

#[tokio::test]
async fn a_parent_cannot_create_its_erased_child_again() -> Result<()> {
    let world = World::start().await?;
    let agent = world.db.agent(&[]).await?;
    let parent = world.text("select id from devart.create_task('p')").await?;
    let start = format!("select devart.start_task('{parent}', '{}')", agent.id);
    world.sql(&start).await?;
    let client = world.api.agent(&agent);
    let create = |key: &str| {
        let request = client.request(Method::POST, "/api/tasks");
        let child = json!({"title": key, "parent_task_id": parent});
        send(request.header("idempotency-key", key).json(&child))
    };
    let child = create("Zorblat").await?.expect(201);
    world.erase(json!({"task": child["id"]})).await?;
    // Stored responses expire, and another agent has none.
    world.sql("delete from devart_private.idempotency").await?;
    create("Zorblat").await?.expect(409);
    create("Quixote").await?.expect(201);
    assert_eq!(world.find("Zorblat").await?, Value::Null);
    Ok(())
}

#[tokio::test]
async fn scheduled_runs_open_tasks_and_other_erasures_are_spared() -> Result<()> {
    let mut world = World::start().await?;
    let id = world
        .marked_task(world.db.person("supervisor").await?, "c_1", "Zorblat")
        .await?;
    world.api.kill();
    for check in ["prompts_of_open_tasks", "scheduled_runs"] {
        world
            .sql(&format!("select probe.spares_{check}('{id}')"))
            .await?;
    }

    world.sql("select probe.stall_an_erasure()").await?;
    world
        .sql("set statement_timeout = '2s'; select probe.finish_erasures()")
        .await?;
    let states =
        "select array_agg(coalesce(waiting_for ~ 'failed', finished_at is null) order by id)
        from devart_private.erasures where kind = 'customer'";
    assert_eq!(world.value(states).await?, json!([true, false]));
    Ok(())
}
