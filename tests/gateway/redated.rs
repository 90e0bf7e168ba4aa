//! System prompts with the current date, before and after a budget wait.

use anyhow::Result;
use serde_json::json;
use time::{Duration, OffsetDateTime};

use super::*;

/// Returns whether the response was replayed.
async fn ask(client: &Http, route: &str, days_ago: i64, topic: &str) -> Result<bool> {
    let date = OffsetDateTime::now_utc().date() - Duration::days(days_ago);
    let system = json!(format!("Today is {date}."));
    let mut body = request(
        route,
        &format!("Research {topic}.").replace("DATE", &date.to_string()),
    );
    match route {
        RESPONSES => body["instructions"] = system,
        MESSAGES => body["system"] = system,
        _ => body["messages"] = json!([{"role": "system", "content": system}, body["messages"][0]]),
    }
    let response = client.post(route, body).await?;
    assert_eq!(response.status, 200, "{}", response.said());
    Ok(response.header("x-devart-replayed") == "true")
}

/// An attempt that has made three calls three days ago.
async fn started(world: &World, route: &str) -> Result<(Claim, Http)> {
    let (claim, client) = world.task().await?;
    ask(&client, route, 3, "tea").await?;
    ask(&client, route, 3, "rice").await?;
    ask(&client, route, 3, "the news of DATE").await?;
    sqlx::query(
        "update devart.model_calls set created_at = created_at - interval '72 hours'
         where task_id = $1",
    )
    .bind(claim.task_id)
    .execute(&world.db.owner)
    .await?;
    Ok((claim, client))
}

async fn call_without_budget(client: &Http) -> Result<Answer> {
    let body = with(request(CHAT, "Hi"), json!({"model": "empty"}));
    client.post(CHAT, body).await
}

async fn after_budget_wait(world: &World, route: &str) -> Result<(Claim, Http)> {
    world.model("empty", json!({"budget_usd": 0})).await?;
    let refused = call_without_budget(&started(world, route).await?.1).await?;
    let mut admin = world.db.session_as(world.db.person("admin").await?).await?;
    sqlx::query("select devart.decide_approval($1::uuid, 'approve')")
        .bind(refused.header("x-devart-approval-id"))
        .execute(&mut admin)
        .await?;
    world.claim().await
}

#[tokio::test]
async fn after_a_budget_wait_a_request_with_a_new_date_is_replayed_once() -> Result<()> {
    let world = World::start().await?;
    for route in ROUTES {
        let (claim, client) = after_budget_wait(&world, route).await?;
        assert!(!ask(&client, route, 0, "coffee").await?);
        assert!(!ask(&client, route, 0, "the news of DATE").await?);
        assert!(!ask(&client, route, 9, "tea").await?);
        assert!(ask(&client, route, 0, "rice").await?);
        assert!(ask(&client, route, 0, "tea").await?);
        assert!(!ask(&client, route, 0, "tea").await?);
        assert!(ask(&world.after_crash(&claim).await?.1, route, 0, "rice").await?);
    }
    Ok(())
}

#[tokio::test]
async fn a_new_date_is_a_new_request_without_a_budget_wait_or_after_a_failure() -> Result<()> {
    let world = World::start().await?;
    let (claim, _) = started(&world, CHAT).await?;
    assert!(!ask(&world.after_crash(&claim).await?.1, CHAT, 0, "tea").await?);
    for retries in [true, false] {
        let (claim, _) = after_budget_wait(&world, CHAT).await?;
        queue::fail(&world.db.owner, &claim, retries).await?;
        if retries {
            queue::make_due(&world.db.owner, claim.task_id).await?;
            world.db.maintain().await?;
        } else {
            let retry = sqlx::query("select devart.retry_task($1)").bind(claim.task_id);
            retry.execute(&world.db.owner).await?;
        }
        assert!(!ask(&world.claim().await?.1, CHAT, 0, "tea").await?);
    }
    Ok(())
}

#[tokio::test]
async fn a_loop_over_days_does_not_get_the_response_of_a_skipped_day() -> Result<()> {
    let world = World::start().await?;
    let (_, client) = after_budget_wait(&world, CHAT).await?;
    let step_around_tea = "insert into devart.task_steps (
            task_id, key, effect, status, attempt, started_at, finished_at)
        select task_id, 'tea', 'pure', 'DONE', 1, created_at - interval '1 second',
            created_at + (duration_ms + 0.001) * interval '1 millisecond'
        from devart.model_calls order by created_at limit 1";
    world.sql(step_around_tea).await?;
    assert!(!ask(&client, CHAT, 0, "tea").await?);
    assert!(ask(&client, CHAT, 0, "rice").await?);

    // This handler keeps its own progress, and continues at the refused call.
    let (_, client) = after_budget_wait(&world, CHAT).await?;
    call_without_budget(&client).await?.expect(200);
    assert!(!ask(&client, CHAT, 0, "tea").await?);
    Ok(())
}
