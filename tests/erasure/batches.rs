//! A large erasure.

use super::*;

async fn survives_a_restart_and_blocks_no_call(calls: u32) -> Result<()> {
    let mut world = World::start().await?;
    world.api.kill();
    chat(
        &world.app,
        &[("x-devart-customer", "Zorblat")],
        &["Zorblat"],
    )
    .await?
    .expect(200);
    world.settled().await;
    world
        .sql(&format!("select probe.multiply_call({calls})"))
        .await?;
    world.sql("select devart.erase('Zorblat')").await?;
    let erased = "select count(*) from devart.model_calls where erased_at is not null";
    let batch = "select devart_private.run_erasure(id, '0', false) from devart_private.erasures";
    while world.value(erased).await? == 0 {
        world.sql(batch).await?;
    }

    // A batch keeps its locks while a call is made, and then its process dies.
    let mut dying = world.db.session().await?;
    run_sql(&mut dying, format!("begin; {batch}")).await?;
    let other = [("x-devart-customer", "c_2")];
    chat(&world.app, &other, &["Hello"]).await?.expect(200);
    world.settled().await;
    drop(dying);
    assert!(world.value(erased).await?.as_u64() < Some(calls.into()));

    world.api.resume().await?;
    let is_running = "select finished_at is null and coalesce(waiting_for, '') not like '%failed%'
        from devart_private.erasures";
    while world.value(is_running).await? == true {
        chat(&world.app, &other, &["Hello mock:tokens=2 mock:delay=100"])
            .await?
            .expect(200);
    }
    world.erased().await?;
    world.settled().await;
    assert_eq!(world.value(erased).await?, calls);
    assert_eq!(world.find("Zorblat").await?, Value::Null);
    for request in world
        .value("probe.prompts('c_2')")
        .await?
        .as_array()
        .context("prompts")?
    {
        assert_eq!(request["messages"][0]["content"], "Be brief.");
    }
    Ok(())
}

#[tokio::test]
async fn thousands_of_calls_are_erased_in_batches() -> Result<()> {
    survives_a_restart_and_blocks_no_call(2_500).await
}

#[tokio::test]
async fn a_hundred_thousand_calls_are_erased_in_batches() -> Result<()> {
    survives_a_restart_and_blocks_no_call(100_000).await
}
