//! A token whose requests may not make the provider reach other hosts.

use super::*;
use crate::support::queue::Claim;

const URL: &str = "https://files.invalid/a";

/// The input of a conversation that adds a tool.
pub(super) fn adding(tool: Value) -> Value {
    let update = json!({"type": "configuration_update", "tools": {"add": [{"definition": tool}]}});
    json!([update, {"role": "user", "content": "Hi"}])
}

async fn restricted_token(world: &World, claim: &Claim) -> sqlx::Result<String> {
    sqlx::query_scalar("select devart.gateway_token($1, $2, false)")
        .bind(claim.task_id)
        .bind(claim.lease_token)
        .fetch_one(&world.db.owner)
        .await
}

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
        (
            RESPONSES,
            json!({"input": adding(json!({"type": "mcp", "server_url": URL}))}),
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
    let token = restricted_token(&world, &claim).await?;
    let client = world.gateway.http.with_token(&token);
    for (route, body) in fetches() {
        let answer = client
            .post(route, with(body, json!({"model": "smart"})))
            .await?;
        assert!(
            answer.text.contains("--allow-provider-fetch"),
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

#[tokio::test]
async fn tools_that_fetch_nothing_pass_for_a_restricted_token() -> Result<()> {
    let world = World::start().await?;
    let token = restricted_token(&world, &world.task().await?.0).await?;
    let client = world.gateway.http.with_token(&token);
    let state = json!({
        "type": "browser_state", "tabs": [{"tab_id": "1", "title": "A", "url": URL, "active": true}],
        "state_changes": [{"type": "download_started", "download_id": "1", "url": URL}],
    });
    let result = json!({"type": "tool_result", "tool_use_id": "toolu_1", "content": [state]});
    let anthropics = json!({
        "tools": [
            {"type": "wait_20261101", "name": "wait"}, {"type": "computer_toolset_20260801"},
            {"type": "browser_toolset_20260801"},
        ],
        "messages": [{"role": "user", "content": [result]}],
    });
    let openais = json!({
        "tools": [{"type": "video_read", "execution": "client"}],
        "input": adding(json!({"type": "clock"})),
    });
    for (route, members) in [(MESSAGES, anthropics), (RESPONSES, openais)] {
        let body = with(request(route, "Hi"), members);
        client.post(route, body).await?.expect(200);
    }
    Ok(())
}
