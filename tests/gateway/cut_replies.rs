//! A task whose reply is cut by its budget's cap asks for the money to lift it.

use super::gemini::{GENERATE, STREAM, contents};
use super::*;
use crate::support::api::Api;
use crate::support::budget;
use crate::support::python::python;

/// It pays for about 1,200 tokens.
const TIGHT: &str = "0.005";
const LONG: &str = "mock:tokens=1500";

async fn tight_task(world: &World) -> Result<(Claim, Http)> {
    let (claim, client) = world.task().await?;
    budget::budget(&world.db.owner, "task", claim.task_id, TIGHT).await?;
    Ok((claim, client))
}

/// Decides all pending requests, and returns their number.
async fn decide(world: &World, decision: &str) -> Result<usize> {
    let mut admin = world.db.session_as(world.db.person("admin").await?).await?;
    let all = "select devart.decide_approval(id, $1, 'Why') is null
               from devart.approvals where status = 'PENDING'";
    Ok(sqlx::query(all)
        .bind(decision)
        .fetch_all(&mut admin)
        .await?
        .len())
}

fn is_cut(answer: &Answer) -> bool {
    let reasons = [
        "\"length\"",
        "max_tokens",
        "MAX_TOKENS",
        "max_output_tokens",
    ];
    let mut lines = answer
        .text
        .lines()
        .filter(|it| !it.contains("response.created"));
    lines.any(|line| reasons.iter().any(|it| line.contains(it)))
}

#[tokio::test]
async fn a_cut_reply_is_withheld_and_made_again_after_approval() -> Result<()> {
    let world = World::start().await?;
    let mut calls = vec![(GENERATE, contents(LONG)), (STREAM, contents(LONG))];
    for route in ROUTES {
        calls.extend([
            (route, request(route, LONG)),
            (route, streamed(route, LONG)),
        ]);
    }
    for (route, body) in calls {
        let (_, client) = tight_task(&world).await?;
        let stopped = client.post(route, body.clone()).await?;
        assert!(
            stopped.text.contains("waits for approval") && !is_cut(&stopped),
            "{body}"
        );
        if route != STREAM && body["stream"] != true {
            assert_eq!(stopped.header("x-devart-task-status"), "AWAITING_APPROVAL");
        }
        world.db.maintain().await?;
        assert_eq!(decide(&world, "approve").await?, 1);
        let (claim, client) = world.claim().await?;
        let whole = client.post(route, body.clone()).await?;
        assert!(whole.status == 200 && !is_cut(&whole), "{body}");
        assert_eq!(world.last_call().await["usage"]["output_token"], 1500);
        let (_, client) = world.after_crash(&claim).await?;
        let replayed = client.post(route, body).await?;
        assert!(replayed.header("x-devart-replayed") == "true" && !is_cut(&replayed));
    }
    assert_eq!(world.spent().await?, world.served_usd());
    Ok(())
}

#[tokio::test]
async fn a_cut_reply_is_replayed_if_the_request_is_sent_back() -> Result<()> {
    let world = World::start().await?;
    chat(&tight_task(&world).await?.1, LONG).await?.expect(402);
    assert_eq!(decide(&world, "revise").await?, 1);
    let (_, client) = world.claim().await?;
    assert!(is_cut(&chat(&client, LONG).await?));
    assert_eq!(world.provider.served().calls, 1);

    world
        .sql("update devart.budgets set budget_usd = 0.01 where scope = 'task'")
        .await?;
    let next = client.post(CHAT, streamed(CHAT, LONG)).await?;
    assert!(is_cut(&next) && next.text.ends_with("[DONE]\n\n"));
    Ok(())
}

#[tokio::test]
async fn only_a_stream_whose_tool_call_may_have_had_an_effect_is_replayed() -> Result<()> {
    let world = World::start().await?;
    let call = json!({"index": 0, "id": "c", "function": {"name": "pay", "arguments": "{}"}});
    for (delta, is_replayed) in [
        (json!({"tool_calls": [call]}), true),
        (json!({"content": "Half"}), false),
    ] {
        let choice = json!({"index": 0, "delta": delta, "finish_reason": "length"});
        world
            .provider
            .respond_once(events(&[json!({"choices": [choice]})]));
        let (claim, client) = tight_task(&world).await?;
        client.post(CHAT, streamed(CHAT, "Hi")).await?;
        let effect = "insert into devart_private.replay_attempts (task_id, attempt, committed_at)
                      values ($1, 1, now())";
        sqlx::query(effect)
            .bind(claim.task_id)
            .execute(&world.db.owner)
            .await?;
        assert_eq!(decide(&world, "approve").await?, 1);
        assert_eq!(
            is_cut(&chat(&world.claim().await?.1, "Hi").await?),
            is_replayed
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_cut_call_is_not_paid_again_under_a_lowered_cap() -> Result<()> {
    let world = World::start().await?;
    chat(&tight_task(&world).await?.1, LONG).await?.expect(402);
    world
        .sql("update devart.budgets set budget_usd = 10 where scope = 'task'")
        .await?;
    world
        .sql("update devart.budgets set budget_usd = 0.01 where scope = 'task'")
        .await?;
    chat(&world.claim().await?.1, LONG).await?.expect(402);
    assert_eq!(decide(&world, "revise").await?, 1);
    assert!(is_cut(&chat(&world.claim().await?.1, LONG).await?));
    assert_eq!(world.provider.served().calls, 1);
    Ok(())
}

#[tokio::test]
async fn a_short_reply_and_other_caps_do_not_stop_a_task() -> Result<()> {
    let world = World::start().await?;
    let (_, client) = tight_task(&world).await?;
    chat(&client, "Hi").await?.expect(200);
    let own = with(request(CHAT, LONG), json!({"max_tokens": 20}));
    assert!(is_cut(&client.post(CHAT, own).await?));
    world
        .model("smart", json!({"max_output_tokens": 20}))
        .await?;
    assert!(is_cut(&chat(&client, LONG).await?));
    assert_eq!(decide(&world, "approve").await?, 0);
    Ok(())
}

#[tokio::test]
async fn an_agent_gets_the_whole_reply_without_using_a_retry() -> Result<()> {
    let world = World::start().await?;
    let variables = [("GATEWAY_URL", world.gateway.url.as_str())];
    let api = Api::start_with(&world.db.authenticator_url(), &variables).await?;
    let mut ids = Vec::new();
    for title in ["whole", "responses", "messages"] {
        let id = queue::create(&world.db.owner, json!({"title": title})).await?;
        budget::budget(&world.db.owner, "task", id, TIGHT).await?;
        ids.push(id);
    }
    let mut agent = python("../tests/gateway/clients")?;
    agent
        .arg("report_agent.py")
        .env_clear()
        .env("DEVART_API_URL", &api.url)
        .env("DEVART_API_KEY", &world.agent.key);
    for requests in [3, 0] {
        let log = String::from_utf8(agent.output().await?.stderr)?;
        assert_eq!(decide(&world, "approve").await?, requests, "{log}");
        assert!(!log.contains("Traceback"), "{log}");
    }
    for id in ids {
        let task = queue::task(&world.db.owner, id).await?;
        assert_eq!((task.retry_count, task.result), (0, Some(json!(1500))));
    }
    Ok(())
}

#[tokio::test]
async fn a_cut_reply_suspends_a_task_whose_other_request_was_sent_back() -> Result<()> {
    let world = World::start().await?;
    let (_, client) = tight_task(&world).await?;
    chat(&client, &"word ".repeat(5000)).await?.expect(402);
    assert_eq!(decide(&world, "revise").await?, 1);
    let cut = chat(&world.claim().await?.1, LONG).await?;
    assert_eq!(cut.header("x-devart-task-status"), "AWAITING_APPROVAL");
    Ok(())
}

#[tokio::test]
async fn one_approval_covers_a_cut_call_and_a_parallel_one() -> Result<()> {
    let world = World::start().await?;
    let (_, client) = tight_task(&world).await?;
    chat(&client, "mock:tokens=1000").await?.expect(200);
    // The state between the settlement of a cut call and the suspension of its task.
    world
        .sql("update devart.model_calls set cut_by_cap = true")
        .await?;
    chat(&client, "Hi").await?.expect(402);
    assert_eq!(decide(&world, "approve").await?, 1);
    let (_, client) = world.claim().await?;
    chat(&client, LONG).await?.expect(200);
    chat(&client, "mock:tokens=1000").await?.expect(200);
    Ok(())
}
