//! What a browser's access token reaches. `realtime::tokens` tries it on Realtime.

use std::collections::BTreeSet;

use anyhow::{Context, Result};
use reqwest::Method;
use serde_json::json;

use super::reader::Reader;
use super::world::{World, refused, text};
use crate::support::gateway::{Gateway, MockProvider};
use crate::support::http::{Http, send};

const REACHED: [&str; 6] = [
    "GET /api/tasks/{id}/files",
    "GET /api/tasks/{id}/files/{file_id}",
    "GET /api/tasks/{id}/output",
    "GET /api/tasks/{id}/stream",
    "POST /api/tasks/{id}/cancel",
    "POST /api/tasks/{id}/questions/{question_id}/answer",
];

/// The routes at which the browser is treated differently from an anonymous caller.
async fn reached(anonymous: &Http, browser: &Http, id: &str) -> Result<BTreeSet<String>> {
    let document = anonymous.get("/api/openapi.json").await?.expect(200);
    let mut found = BTreeSet::new();
    for (route, methods) in document["paths"].as_object().context("paths")? {
        let parts = route.split('/').map(|part| match part {
            "{email}" => "a@example.org",
            _ if part.starts_with('{') => id,
            _ => part,
        });
        let path = Vec::from_iter(parts).join("/");
        for method in methods.as_object().context("methods")?.keys() {
            let method = method.to_uppercase();
            let response = browser.call(&method, &path, None).await?;
            assert!(!response.text.contains("private-"), "{}", response.text);
            // Supabase's protocol refuses an invalid token with 403.
            if response.status != 401
                && !response.text.contains("bad_jwt")
                && response.status != anonymous.call(&method, &path, None).await?.status
            {
                assert_eq!(
                    response.header("access-control-allow-origin"),
                    "*",
                    "{route}"
                );
                found.insert(format!("{method} {route}"));
            }
        }
    }
    Ok(found)
}

#[tokio::test]
async fn a_token_reaches_six_routes_of_one_task_and_nothing_else() -> Result<()> {
    let world = World::start().await?;
    world
        .create(json!({"title": "private-title", "payload": {"a": "private-input"}}))
        .await?;
    let (task, other) = (world.claim().await?, world.running().await?);
    task.ok(
        "/report-failure",
        json!({"error": "private-error", "retryable": false}),
    )
    .await?;
    let (anonymous, browser) = (&world.api.anonymous, task.browser(&world.app).await?);
    assert_eq!(
        Vec::from_iter(reached(anonymous, &browser, &task.id).await?),
        REACHED
    );
    assert_eq!(
        reached(anonymous, &browser, &other.id).await?,
        BTreeSet::new()
    );
    crate::support::mcp::request(&browser, "tools/list", json!({}))
        .await?
        .expect(401);

    let (_, bearer) = browser.credential().context("a token")?;
    let token = bearer.trim_start_matches("Bearer ");
    // PostgREST, and with it every SQL function, takes only JWTs.
    assert!(jsonwebtoken::decode_header(token).is_err());
    let provider = MockProvider::start(0).await?;
    let gateway = Gateway::start(&world.db, &provider.url).await?;
    let caller = gateway.http.with_token(token);
    caller.get("/v1/models").await?.expect(401);
    let chat = json!({"model": "m", "messages": [{"role": "user", "content": "Hi"}]});
    for path in ["/v1/chat/completions", "/mcp/tools"] {
        caller
            .reconnected()
            .post(path, chat.clone())
            .await?
            .expect(401);
    }
    for call in [
        "output_by_token(ID",
        "cancel_by_token(ID",
        "answer_by_token(ID, ID, '1'",
        "read_file_by_token(ID, ID, 0",
    ] {
        let call = call.replace("ID", &format!("'{}'", other.id));
        let outcome = world
            .sql(&format!("select devart_private.{call}, '{token}')"))
            .await;
        assert!(outcome.is_err_and(|error| error.to_string().contains("another task")));
    }
    Ok(())
}

#[tokio::test]
async fn a_token_works_from_any_origin_until_it_expires() -> Result<()> {
    let world = World::start().await?;
    let task = world.running().await?;
    for (rest, origin) in [("/stream", "*"), ("/cancel", "*"), ("/logs", ""), ("", "")] {
        let preflight = world
            .api
            .anonymous
            .request(Method::OPTIONS, &task.path(rest));
        let response = send(preflight.header("origin", "https://shop.example")).await?;
        assert_eq!(response.header("access-control-allow-origin"), origin);
    }
    let output = task.path("/output");
    assert_eq!(
        world
            .app
            .get(&output)
            .await?
            .header("access-control-allow-origin"),
        ""
    );

    let made = world
        .app
        .post(
            &task.path("/access-token"),
            json!({"expires_in_seconds": 1}),
        )
        .await?;
    let token = text(&made.expect(200)["token"]);
    let brief = world.app.with_token(&token);
    // The stream closes at the expiry, which on a busy machine has already passed.
    if let Ok(mut reader) = Reader::open(&brief, &task, "").await {
        while reader.next().await?.is_some() {}
    }
    refused(brief.get(&output).await?, 401, "token_expired");
    let extended = world.app.with_token(&token.replace("dvb_", "dvb_9"));
    refused(extended.get(&output).await?, 401, "invalid");

    let (browser, cancel) = (task.browser(&world.app).await?, task.path("/cancel"));
    assert_eq!(browser.get(&output).await?.body["status"], "IN_PROGRESS");
    browser.post(&cancel, json!({})).await?.expect(204);
    assert_eq!(browser.get(&output).await?.body["status"], "CANCELLED");
    refused(
        browser.post(&cancel, json!({})).await?,
        409,
        "already ended",
    );
    world.app.delete(&task.path("")).await?.expect(204);
    refused(browser.get(&output).await?, 404, "deleted");
    Ok(())
}
