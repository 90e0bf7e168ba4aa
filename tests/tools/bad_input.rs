//! Mistakes and failing servers give errors that a model can read, and leak no credential.

use super::*;
use crate::support::api::Api;
use crate::support::gateway::PROVIDER_KEY;
use crate::support::snapshot;

#[tokio::test]
async fn unknown_names_and_wrong_keys_are_refused_with_the_cause() -> Result<()> {
    let world = World::start().await?;
    let (_, client) = world.task().await?;
    let unknown = rpc(&client, "mial", "tools/list", json!({})).await?;
    assert!(
        unknown.status == 404 && unknown.text.contains("browser, mail"),
        "{}",
        unknown.text
    );
    fails(call(&client, "mail/send", json!({})).await?, "no such tool");
    fails(
        call(&client, "missing/x", json!({})).await?,
        "cannot start /no/such/program",
    );
    world
        .sql("update devart_private.agent_api_keys set revoked_at = now()")
        .await?;
    for client in [
        &world.gateway.http,
        &world.gateway.http.with_token(&world.agent.key),
    ] {
        for (server, method) in [
            ("mail", "tools/list"),
            ("mail", "tools/call"),
            ("x", "ping"),
        ] {
            assert_eq!(
                rpc(client, server, method, json!({"name": "look_up"}))
                    .await?
                    .status,
                401
            );
        }
    }
    assert!(world.received().is_empty());
    Ok(())
}

#[tokio::test]
async fn large_results_odd_text_and_errors_are_replayed_exactly() -> Result<()> {
    let world = World::start().await?;
    let (claim, client) = world.task().await?;
    let calls = async |client: &Http| {
        let mut results = Vec::new();
        for arguments in [
            json!({"size": 2 << 20, "echo": "\0<b>😀"}),
            json!({"size": 9 << 20}),
            json!({"echo": "x".repeat(8 << 20)}),
            json!({"fail": true, "echo": "\0"}),
            json!({"exit": true}),
            json!({}),
        ] {
            results.push(call(client, "mail/look_up", arguments).await?);
        }
        anyhow::Ok(results)
    };
    let first = calls(&client).await?;
    assert!(first[0].ends_with("x\0<b>😀"));
    for (index, cause) in [
        (1, "8 MiB"),
        (2, "arguments are larger than 8 MiB"),
        (3, "\0"),
        (4, "exited"),
    ] {
        fails(first[index].clone(), cause);
    }
    ran(first[5].clone());
    assert!(calls(&world.after_crash(&claim).await?.1).await? == first);
    assert_eq!(world.received().len(), 5);
    Ok(())
}

#[tokio::test]
async fn a_once_call_that_hangs_is_not_sent_again_without_a_user() -> Result<()> {
    let mut world = World::start().await?;
    world.gateway = world
        .replica(&[("GATEWAY_MCP_TIMEOUT_SECONDS", "8")])
        .await?;
    world.sql(ALLOW_ALL).await?;
    let (_, client) = world.task().await?;
    fails(
        world.held_call(&client, "mail/send_email").await?.await??,
        "may have run",
    );
    fails(send_email(&client).await?, WAITS);
    assert_eq!(world.received().len(), 1);
    Ok(())
}

#[tokio::test]
async fn a_server_gets_only_its_own_credential_which_appears_nowhere() -> Result<()> {
    let world = World::start().await?;
    let (_, client) = world.task().await?;
    let environment = ran(call(&client, "mail/look_up", json!({"environment": true})).await?);
    assert!(environment.contains(r#""MAIL": "[redacted]""#) && !environment.contains("GATEWAY"));
    let is_logged = async || Some(world.gateway.log()).filter(|it| it.contains("[redacted]"));
    let log = eventually("the server's output is logged", is_logged).await;
    let everything = format!("{log} {:?}", snapshot::rows(&world.db.owner).await?);
    assert!(!everything.contains(MAIL_TOKEN) && !everything.contains(PROVIDER_KEY));
    Ok(())
}

#[tokio::test]
async fn a_server_over_http_gets_its_headers_and_its_errors_hide_its_url() -> Result<()> {
    let mut world = World::start().await?;
    let mut api = Api::start(&world.db).await?;
    let url = format!("{}/mcp?s=in-the-url", api.anonymous.base);
    let headers = json!({"Authorization": format!("Bearer {}", world.agent.key)});
    let servers = json!({"api": {"url": url, "headers": headers}, "keyless": {"url": url}});
    world
        .folder
        .write("mcp.json", json!({"mcpServers": servers}).to_string())?;
    world.gateway = world.replica(&[]).await?;
    let (_, client) = world.task().await?;
    assert!(ran(call(&client, "api/get_budget", json!({})).await?).contains("budgets"));
    fails(
        call(&client, "keyless/get_budget", json!({})).await?,
        "unavailable",
    );
    api.kill();
    fails(
        call(&client, "api/get_budget", json!({})).await?,
        "no result",
    );
    fails(
        call(&client, "api/get_budget", json!({})).await?,
        "unavailable",
    );
    let rows = snapshot::rows(&world.db.owner).await?;
    assert!(!format!("{} {rows:?}", world.gateway.log()).contains("in-the-url"));
    Ok(())
}
