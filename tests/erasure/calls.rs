//! Calls without a task, which share their stored messages.

use super::*;

const SECRET: &str = "My password is Zorblat, please check it.";

#[tokio::test]
async fn secret_is_erased_from_later_turns_and_earlier_ones_stay_intact() -> Result<()> {
    let world = World::start().await?;
    let headers = [("x-devart-customer", "c_1")];
    let turns: [&[&str]; 5] = [
        &["Hello"],
        &["Hello", SECRET],
        &["Hello", SECRET, "Well?"],
        &[SECRET, "The client has dropped the first message."],
        &["Hello", "Another conversation."],
    ];
    for messages in turns {
        chat(&world.app, &headers, messages).await?.expect(200);
        world.settled().await;
    }
    let before = world.value("probe.prompts('c_1')").await?;
    let second =
        world.value("select id from devart.model_calls order by created_at offset 1 limit 1");
    world.erase(json!({"call": second.await?})).await?;
    assert_eq!(world.find("Zorblat").await?, Value::Null);
    assert_eq!(
        world.value("probe.prompts('c_1')").await?,
        json!([before[0], before[4]])
    );
    Ok(())
}

#[tokio::test]
async fn an_erasure_waits_for_a_running_call_and_can_keep_its_tags() -> Result<()> {
    let world = World::start().await?;
    let headers = [
        ("x-devart-customer", "Zorblat"),
        ("x-devart-tags", "team=sales"),
    ];
    let call = chat(
        &world.app,
        &headers,
        &["Zorblat mock:tokens=20 mock:delay=100"],
    );
    let erasure = async {
        world.until("exists (select from devart.model_calls)").await;
        world
            .erase(json!({"customer": "Zorblat", "keep_tags": true}))
            .await
    };
    tokio::try_join!(call, erasure)?.0.expect(200);
    assert_eq!(world.find("Zorblat").await?, Value::Null);
    let billed = "select tag from devart.cost_report('{tag:team}') where spent_usd > 0";
    assert_eq!(world.value(billed).await?, "sales");
    Ok(())
}

#[tokio::test]
async fn a_call_is_stored_whole_while_an_erasure_deletes_the_same_messages() -> Result<()> {
    let mut world = World::start().await?;
    world.api.kill();
    chat(&world.app, &[("x-devart-customer", "c_1")], &["Hello"])
        .await?
        .expect(200);
    world.settled().await;
    let request = world.value("probe.prompts('c_1')").await?;
    world.sql("select probe.erase_halfway('c_1')").await?;
    chat(&world.app, &[("x-devart-customer", "c_2")], &["Hello"])
        .await?
        .expect(200);
    world.settled().await;
    world.api.resume().await?;
    world.erased().await?;
    assert_eq!(world.value("probe.prompts('c_2')").await?, request);
    Ok(())
}
