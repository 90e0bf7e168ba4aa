//! An erasure that matches nothing, and what lies beside a customer's tasks.

use anyhow::Result;
use serde_json::json;

use super::{World, chat};

#[tokio::test]
async fn an_erasure_that_matches_nothing_says_so_and_suggests_what_was_meant() -> Result<()> {
    let world = World::start().await?;
    let tags = [("x-devart-tags", "customer=acme")];
    chat(&world.app, &tags, &["Hi"]).await?.expect(200);
    world.settled().await;
    let others =
        "select devart.create_task('t', customer => 'Acme'), devart.create_project('shop');
        set devart.project = 'shop'; select devart.create_task('t', customer => 'acme')";
    world.sql(others).await?;

    let said = world
        .devart("erase --customer acme --yes --if-exists")
        .await?
        .ok()
        .stdout;
    for part in [
        r#"The tag "customer=acme" exists in the project default."#,
        r#"The customer "Acme" exists in the project default."#,
        r#"The customer "acme" exists in the project shop."#,
        "Nothing matched",
    ] {
        assert!(said.contains(part), "{said}");
    }
    let audited = "select summary from devart.audit_report(only_table => 'erasures') limit 1";
    assert!(world.text(audited).await?.ends_with("but nothing matched"));
    let strict = async |subject| world.devart(&format!("erase {subject} -y")).await;
    strict("--task 0123abcd").await?.refused("No task");
    strict("--task 0123abcd --if-exists").await?.ok();
    strict("--customer acme").await?.refused("nothing matched");

    strict("--tag customer=acme --require-match").await?.ok();
    assert!(!world.text(audited).await?.contains("nothing"));
    let budget = json!({"scope": "customer", "customer": "idle", "budget_usd": 1});
    world.admin.post("/api/budgets", budget).await?.expect(201);
    let said = strict("--customer idle").await?.ok().stdout;
    assert!(said.contains("Erased 1 record."), "{said}");
    Ok(())
}

#[tokio::test]
async fn second_uploads_emitted_events_and_saved_views_are_erased() -> Result<()> {
    let world = World::start().await?;
    for (customer, encoded) in [("Bäcker gone", "B%C3%A4cker+gone"), ("stays", "stays")] {
        let marker = customer.rsplit(' ').next().unwrap_or_default();
        let upload = format!("devart.upload_file('{marker}.txt', '{marker}')");
        let setup = format!(
            "select devart.emit_event('sent', '\"{marker}\"', '{marker}', (devart.create_task('t',
                customer => '{customer}', files => array[({upload} ->> 'id')::uuid])).id);
             select {upload}"
        );
        world.sql(&setup).await?;
        let view = json!({"page": "tasks", "name": marker, "query": format!("view=table&customer={encoded}")});
        assert!(world.admin.post("/api/me/views", view).await?.status < 300);
    }
    let elsewhere = "select devart.create_project('shop');
        set devart.project = 'shop'; select devart.erase(customer => 'stays')";
    world.sql(elsewhere).await?;
    world.erase(json!({"customer": "Bäcker gone"})).await?;
    for (rows, expected) in [
        (
            "name from devart_private.files",
            json!(["stays.txt", "stays.txt"]),
        ),
        ("key from devart.events", json!(["stays"])),
        ("name from devart_private.saved_views", json!(["stays"])),
    ] {
        assert_eq!(
            world.value(&format!("array(select {rows})")).await?,
            expected
        );
    }
    Ok(())
}

#[tokio::test]
async fn the_message_of_a_parent_outlives_its_erased_child() -> Result<()> {
    let world = World::start().await?;
    let parent = world.text("(devart.create_task('parent')).id").await?;
    let child = format!("(devart.create_task('child', parent_task_id => '{parent}')).id");
    let child = world.text(&child).await?;
    let cancel =
        format!("select devart.cancel_task('{child}'); select devart.cancel_task('{parent}')");
    world.sql(&cancel).await?;
    let titles = "array(select data ->> 'title' from devart_private.webhook_messages order by 1)";
    assert_eq!(world.value(titles).await?, json!(["child", "parent"]));
    world.erase(json!({"task": child})).await?;
    assert_eq!(world.value(titles).await?, json!(["parent"]));
    Ok(())
}
