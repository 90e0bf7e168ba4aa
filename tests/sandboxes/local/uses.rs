//! What the API asks of a runner, and who else may.

use anyhow::Result;
use reqwest::Method;
use serde_json::json;
use uuid::Uuid;

use super::World;
use crate::support::queue::{claim, create};
use crate::support::wait::eventually;

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn a_command_is_run_as_it_was_asked_for() -> Result<()> {
    let world = World::create().await?;
    let id = world.sandbox(json!({})).await?;
    let path = format!("/sandboxes/{id}/exec");
    let wish = json!({"command": ["cat"], "stdin": "a 'b' $c\n", "timeout_seconds": 9});
    let outcome = world.machine.api.post(&path, wish).await?.expect(200);
    let expected = json!({
        "exit_code": 0, "stdout": "a 'b' $c\n", "stderr": "", "is_truncated": false,
    });
    assert_eq!(outcome, expected);
    for (command, exit_code, words) in [
        (vec!["no-such-program"], 127, "no such program"),
        (vec!["/etc/passwd"], 126, "denied"),
        (vec!["sh", "-c", "echo oh >&2; exit 3"], 3, "oh"),
        (vec!["sh", "-c", "kill -TERM $$"], 143, ""),
    ] {
        let outcome = world.machine.run(id, &command).await?;
        assert_eq!(outcome["exit_code"], exit_code, "{outcome}");
        let stderr = outcome["stderr"].as_str().expect("text");
        assert!(stderr.contains(words), "{outcome}");
    }
    for command in [json!([]), json!(["a\0b"])] {
        let wish = json!({"command": command, "stdin": null, "timeout_seconds": 9});
        let answer = world.machine.api.post(&path, wish).await?;
        assert_eq!(answer.problem(422), "invalid_argument");
    }
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn the_log_has_what_was_run_and_is_followed_to_the_end() -> Result<()> {
    let world = World::create().await?;
    let id = world.sandbox(json!({})).await?;
    world.machine.run(id, &["echo", "one"]).await?;
    let (api, path) = (&world.machine.api, format!("/sandboxes/{id}/logs"));
    let last = api
        .get(&format!("{path}?follow=false&tail_lines=1"))
        .await?;
    assert_eq!(last.text, "one\n");
    let following = format!("{path}?follow=true&tail_lines=100");
    // It has begun when its head is there.
    let following = api.request(Method::GET, &following).send().await?;
    world.machine.run(id, &["echo", "two"]).await?;
    sqlx::query("select devart.terminate_sandbox($1)")
        .bind(id)
        .execute(&world.db.owner)
        .await?;
    let log = following.text().await?;
    assert!(
        log.starts_with("$ echo one\none\n$ echo two\ntwo\n"),
        "{log}"
    );
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn only_the_api_may_call_the_runner() -> Result<()> {
    let world = World::create().await?;
    let id = world.sandbox(json!({})).await?;
    let stranger = &world.machine.stranger;
    for client in [stranger.clone(), stranger.with_token("a guess")] {
        for what in ["logs", "files?path=/work"] {
            let answer = client.get(&format!("/sandboxes/{id}/{what}")).await?;
            assert_eq!(answer.problem(401), "unauthenticated");
        }
    }
    Ok(())
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn program_with_egress_has_a_task_token() -> Result<()> {
    let world = World::create().await?;
    create(&world.db.owner, json!({"title": "t"})).await?;
    let held = claim(&world.db.owner, world.agent.id).await?;
    let task_id = held.expect("the task").task_id;
    let wishes = json!({"task_id": task_id, "egress": ["example.com:443"]});
    let id = world.sandbox(wishes).await?;
    let token = eventually("it has a token", async || {
        let read = "cat \"$DEVART_SANDBOX_TOKEN_FILE\"";
        let outcome = world.machine.run(id, &["sh", "-c", read]).await.ok()?;
        let token = outcome["stdout"].as_str()?.to_owned();
        Some(token).filter(|it| !it.is_empty())
    })
    .await;
    let exchanged = "select agent_id from devart_private.exchange_sandbox_token($1)";
    let agent: Uuid = sqlx::query_scalar(exchanged)
        .bind(token)
        .fetch_one(&world.db.owner)
        .await?;
    assert_eq!(agent, world.agent.id);
    Ok(())
}
