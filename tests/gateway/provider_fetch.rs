//! A token whose requests may not make the provider reach other hosts.

use super::*;

const URL: &str = "https://files.invalid/a";

/// A request for each route that asks for a fetch.
fn fetches() -> Vec<(&'static str, Value)> {
    let image = json!([{"role": "user", "content": [{"type": "input_image", "image_url": URL}]}]);
    let servers = json!({"mcp_servers": [{"type": "url", "name": "a", "url": URL}]});
    let tools = json!({"tools": [{"urlContext": {}}]});
    let file = json!({"content": {"parts": [{"fileData": {"fileUri": URL}}]}});
    vec![
        (CHAT, json!({"web_search_options": {}})),
        (
            RESPONSES,
            json!({"tools": [{"type": "mcp", "server_url": URL}]}),
        ),
        ("/v1/responses/compact", json!({"input": image})),
        ("/v1/responses/input_tokens", json!({"input": image})),
        ("/v1/embeddings", json!({"input": image})),
        ("/v1/conversations", json!({"items": image})),
        (MESSAGES, servers.clone()),
        ("/v1/messages/count_tokens", servers),
        (
            "/v1beta/models/smart:countTokens",
            json!({"generateContentRequest": tools}),
        ),
        ("/v1beta/models/smart:generateContent", tools),
        (
            "/v1beta/models/smart:batchEmbedContents",
            json!({"requests": [file]}),
        ),
        ("/v1beta/models/smart:embedContent", file),
    ]
}

#[tokio::test]
async fn every_route_refuses_a_fetch_for_a_restricted_token() -> Result<()> {
    let world = World::start().await?;
    let (claim, ordinary) = world.task().await?;
    let token: String = sqlx::query_scalar("select devart.gateway_token($1, $2, false)")
        .bind(claim.task_id)
        .bind(claim.lease_token)
        .fetch_one(&world.db.owner)
        .await?;
    let client = world.gateway.http.with_token(&token);
    for (route, body) in fetches() {
        let answer = client
            .post(route, with(body, json!({"model": "smart"})))
            .await?;
        assert!(
            answer.text.contains("--no-provider-fetch"),
            "{route}: {}",
            answer.text
        );
        answer.expect(403);
    }
    assert!(world.provider.latest().is_none());
    assert_eq!(world.last_call().await["outcome"], "refused");

    for route in ROUTES {
        client.post(route, request(route, URL)).await?.expect(200);
    }
    let search = with(request(CHAT, "Hi"), json!({"web_search_options": {}}));
    ordinary.post(CHAT, search.clone()).await?.expect(200);
    let shortened = world.gateway.http.with_token(&token[..token.len() - 32]);
    shortened.post(CHAT, search).await?.expect(401);
    world.after_crash(&claim).await?;
    chat(&client, "Hi").await?.expect(401);
    Ok(())
}
