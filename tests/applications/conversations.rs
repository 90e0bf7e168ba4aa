//! Customers, the order of turns, and history.

use anyhow::Result;
use futures::future::try_join_all;
use serde_json::{Value, json};

use super::world::{Attempt, World, column, refused, text};

fn turn(title: &str) -> Value {
    json!({"title": title, "customer": "ada", "conversation": "chat"})
}

async fn history(task: &Attempt) -> Result<Value> {
    Ok(column(&task.ok("/history", json!({})).await?, "result"))
}

#[tokio::test]
async fn turns_run_in_order_and_keep_their_history() -> Result<()> {
    let world = World::start().await?;
    let mut ids = Vec::new();
    for priority in ["LOW", "MEDIUM", "HIGH", "CRITICAL"] {
        let mut task = turn(priority);
        task["priority"] = json!(priority);
        ids.push(world.create(task).await?);
    }
    let ask = json!({"step": "q", "text": "Which?"});
    let first = world.claim().await?;
    first.ok("/questions", ask.clone()).await?;
    world.db.maintain().await?;
    assert!(Attempt::claim(&world.agent).await?.is_none());
    let why = world.app.get(&format!("/api/tasks/{}/why", ids[2])).await?;
    assert_eq!(why.expect(200)["movers"][0]["id"], ids[0]);
    let question = first.question(&world.app).await?;
    first
        .answer(&world.app, &question["id"], json!("a"))
        .await?
        .expect(204);
    world.claim().await?.complete("one").await?;

    let failed = world.claim().await?;
    failed
        .ok("/report-failure", json!({"error": "e", "retryable": false}))
        .await?;
    let cancelled = world.claim().await?;
    cancelled.ok("/questions", ask).await?;
    world
        .app
        .post(&cancelled.path("/cancel"), json!({}))
        .await?
        .expect(200);
    world.db.maintain().await?;
    let last = world.claim().await?;
    assert_eq!(
        ids,
        [&first, &failed, &cancelled, &last].map(|it| it.id.clone())
    );
    assert_eq!(history(&last).await?, json!(["one"]));

    world
        .app
        .post(&failed.path("/retry"), json!({}))
        .await?
        .expect(200);
    assert!(Attempt::claim(&world.agent).await?.is_none());
    last.again().await?.complete("two").await?;
    let last = world.claim().await?;
    assert_eq!(history(&last).await?, json!(["one"]));
    let copy = world
        .app
        .post(&last.path("/replay"), json!({}))
        .await?
        .expect(201);
    assert!(copy["customer"] == "ada" && copy["conversation"].is_null());
    let copy = world.claim().await?;
    assert_eq!(history(&copy).await?, json!(["one"]));
    copy.complete("copy").await?;
    last.complete("four").await?;
    world.create(turn("next")).await?;
    assert_eq!(
        history(&world.claim().await?).await?,
        json!(["four", "two", "one"])
    );
    Ok(())
}

#[tokio::test]
async fn a_long_history_has_pages_and_passes_on_untrusted_input() -> Result<()> {
    let world = World::start().await?;
    let earlier = "
        insert into devart.tasks (title, customer, conversation, status, finished_at, result, trust)
        select 't', 'ada', 'chat', 'DONE', now(), to_jsonb(n), 'external'
        from generate_series(1, 52) n";
    world.sql(earlier).await?;
    world.create(turn("t")).await?;
    let task = world.claim().await?;
    let page = task.ok("/history", json!({})).await?;
    let rest = task
        .ok("/history", json!({"cursor": page["next_cursor"]}))
        .await?;
    assert_eq!(column(&rest, "result"), json!([2, 1]));
    assert!(rest["next_cursor"].is_null());
    assert_eq!(
        world.app.get(&task.path("")).await?.body["trust"],
        "external"
    );
    Ok(())
}

#[tokio::test]
async fn a_conversation_has_one_customer_whom_children_and_runs_inherit() -> Result<()> {
    let world = World::start().await?;
    let rivals = ["ada", "bob"].repeat(4).into_iter().map(|customer| {
        world.app.post(
            "/api/tasks",
            json!({"title": "t", "customer": customer, "conversation": "c"}),
        )
    });
    let mut lost = try_join_all(rivals).await?;
    lost.retain(|response| response.status != 201);
    assert_eq!(lost.len(), 4);
    refused(lost.remove(0), 422, "another customer");
    let task = world.claim().await?;
    let customer = text(&world.app.get(&task.path("")).await?.body["customer"]);
    let child = json!({"title": "child", "parent_task_id": task.id});
    for (field, value, cause) in [
        ("customer", "eve", "parent"),
        ("customer", "", "1 to 200"),
        ("conversation", "c", "combined"),
    ] {
        let mut child = child.clone();
        child[field] = json!(value);
        refused(world.agent.post("/api/tasks", child).await?, 422, cause);
    }
    world.agent.post("/api/tasks", child).await?.expect(201);
    let flow = r#"select id from devart.create_workflow(
        '{"name": "w", "templates": [{"key": "a", "title_template": "run"}]}')"#;
    let trigger = format!("/api/workflows/{}/trigger", text(&world.value(flow).await?));
    let run = world
        .app
        .post(&trigger, json!({"customer": customer}))
        .await?
        .expect(201);
    let run = format!("/api/workflow-runs/{}", text(&run["id"]));
    world
        .app
        .post(&format!("{run}/fork"), json!({"from_key": "a"}))
        .await?
        .expect(201);
    for (filter, titles) in [
        (
            format!("customer={customer}&limit=4"),
            json!(["run", "run", "child", "t"]),
        ),
        (format!("customer={customer}&q=chi"), json!(["child"])),
        ("conversation=c&status=TODO".into(), json!(["t", "t", "t"])),
        ("conversation=c&customer=eve".into(), json!([])),
    ] {
        let list = world.app.get(&format!("/api/tasks?{filter}")).await?;
        assert_eq!(column(&list.expect(200), "title"), titles, "{filter}");
    }
    Ok(())
}

#[tokio::test]
async fn why_names_the_agents_that_are_full() -> Result<()> {
    let world = World::start().await?;
    let id = world.create(json!({"title": "t"})).await?;
    let why = format!("select devart.why('{id}') ->> 'why'");
    let name = text(&world.value("select name from devart.agents").await?);
    for (detail, expected) in [
        (json!({"full_at": 2}), format!("full: {name} runs 2 of 2.")),
        (json!({}), "Queued for the next available agent.".to_owned()),
    ] {
        let beat = json!({"detail": detail});
        let response = world.agent.put("/api/agents/heartbeat", beat).await?;
        response.expect(200);
        let why = text(&world.value(&why).await?);
        assert!(why.contains(&expected), "{why}");
    }
    Ok(())
}
