//! Requests that the gateway refuses, and the secrecy of providers' keys.

use anyhow::Result;
use axum::Router;
use axum::http::StatusCode;
use axum::response::Html;
use serde_json::json;

use super::*;
use crate::support::gateway::PROVIDER_KEY;
use crate::support::http::send;

/// Checks the status, the route's error format and a part of the message.
#[track_caller]
fn assert_error(answer: &Answer, route: &str, status: u16, words: &str) {
    assert_eq!(answer.status, status, "{}", answer.text);
    let error = &answer.body["error"];
    assert_eq!(
        answer.body["type"] == "error",
        route == MESSAGES,
        "{}",
        answer.text
    );
    assert_eq!(
        error["code"].is_string(),
        route != MESSAGES,
        "{}",
        answer.text
    );
    let message = error["message"].as_str().unwrap_or_default();
    assert!(
        error["type"].is_string() && message.contains(words),
        "{}",
        answer.text
    );
}

#[tokio::test]
async fn bad_input_gets_an_error_in_the_routes_format_and_costs_nothing() -> Result<()> {
    let world = World::start().await?;
    world
        .model("elsewhere", json!({"provider": "ollama"}))
        .await?;
    let unpriced = world.model("unpriced", json!({})).await?;
    sqlx::query(
        "select devart.end_service_price(id) from devart.service_prices where service_id = $1",
    )
    .bind(unpriced)
    .execute(&world.db.owner)
    .await?;
    let huge = format!(
        r#"{{"model": "smart", "x": "{}"}}"#,
        "x".repeat(32 * 1024 * 1024)
    );
    for route in ROUTES {
        for (body, status, words) in [
            (r#"{"model": "nope"}"#, 404, "devart model add nope"),
            (
                r#"{"model": "unpriced"}"#,
                400,
                "devart model add unpriced --input-price",
            ),
            (
                r#"{"model": "elsewhere"}"#,
                503,
                "GATEWAY_PROVIDER_OLLAMA_URL",
            ),
            (r#"{"model": "a\u0000b"}"#, 400, "`model`"),
            (r#"{"model": "smart", "stream": "yes"}"#, 400, "`stream`"),
            (
                r#"{"model": "smart", "max_tokens": -1, "max_output_tokens": 0}"#,
                400,
                "positive",
            ),
            ("{}", 400, "`model`"),
            ("[]", 400, "not a JSON object"),
            ("<html>", 400, "not a JSON object"),
            (&huge, 413, "32 MiB"),
        ] {
            // The gateway closes the connection of a request that it refuses unread.
            let sent = world
                .client
                .reconnected()
                .request(Method::POST, route)
                .body(body.to_owned());
            assert_error(&send(sent).await?, route, status, words);
        }
        let with_theirs = world.gateway.http.with_token("sk-a-providers-key");
        assert_error(
            &with_theirs.post(route, request(route, "Hi")).await?,
            route,
            401,
            "dva_",
        );
    }
    let background = with(request(RESPONSES, "Hi"), json!({"background": true}));
    assert_error(
        &world.client.post(RESPONSES, background).await?,
        RESPONSES,
        400,
        "background",
    );
    assert_error(
        &world.client.get("/v1/files").await?,
        CHAT,
        404,
        "/v1/responses",
    );
    assert!(world.provider.latest().is_none());
    let calls = world.calls().await;
    assert_eq!(calls.len(), 31, "each call with a valid key is recorded");
    assert!(calls.iter().all(|it| it["outcome"] == "refused"));
    assert_eq!(world.spent().await?, Decimal::ZERO);
    Ok(())
}

#[tokio::test]
async fn a_key_or_token_that_has_ended_is_refused() -> Result<()> {
    let world = World::start().await?;
    let (claim, of_task) = world.task().await?;
    assert_eq!(
        of_task.get("/v1/models").await?.expect(200)["data"][0]["id"],
        "smart"
    );
    let mistyped = format!("dvg_{}_{}", claim.task_id.simple(), "0".repeat(64));
    chat(&world.gateway.http.with_token(&mistyped), "Hi")
        .await?
        .expect(401);
    let (_, of_next_attempt) = world.after_crash(&claim).await?;
    chat(&of_task, "Hi").await?.expect(401);
    chat(&of_next_attempt, "Hi").await?.expect(200);
    sqlx::query("select devart.set_agent_activation($1, false)")
        .bind(world.agent.id)
        .execute(&world.db.owner)
        .await?;
    for client in [&world.client, &of_next_attempt] {
        chat(client, "Hi").await?.expect(401);
        client.get("/v1/models").await?.expect(401);
    }
    Ok(())
}

#[tokio::test]
async fn a_proxys_html_page_becomes_an_error_in_the_routes_format() -> Result<()> {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("http://{}", listener.local_addr()?);
    let page = Router::new().fallback(async || (StatusCode::OK, Html("<h1>Please log in</h1>")));
    tokio::spawn(axum::serve(listener, page).into_future());
    let world = World::start_with(&[("GATEWAY_PROVIDER_MOCK_URL", &url)]).await?;
    for route in ROUTES {
        let answer = world.client.post(route, streamed(route, "Hi")).await?;
        assert_error(&answer, route, 502, "Please log in");
    }
    assert_eq!(world.spent().await?, Decimal::ZERO);
    Ok(())
}

#[tokio::test]
async fn a_providers_key_is_in_no_response_log_or_dump() -> Result<()> {
    let world = World::start().await?;
    let mut seen = String::new();
    for route in [CHAT, "/v1/messages/count_tokens"] {
        let answer = world
            .client
            .post(route, request(CHAT, "mock:status=401"))
            .await?;
        assert!(
            answer.text.contains("Incorrect API key provided"),
            "{}",
            answer.text
        );
        seen.push_str(&format!("{answer:?}"));
    }
    let pg_dump = world.db.cluster().postgres().bin("pg_dump");
    let dump = tokio::process::Command::new(pg_dump)
        .args(["--data-only", &world.db.url()])
        .output();
    let dump = String::from_utf8(dump.await?.stdout)?;
    for text in [seen, dump, world.gateway.log()] {
        assert!(text.contains("[redacted]") && !text.contains(PROVIDER_KEY));
    }
    Ok(())
}
