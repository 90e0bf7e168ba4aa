//! Running gateways, and tool servers whose gateway has gone.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::World;
use crate::support::api::Api;
use crate::support::cli;
use crate::support::http::Http;
use crate::support::wait::eventually;

async fn online(client: &Http) -> Result<Vec<Value>> {
    let catalog = client.get("/api/tools").await?.expect(200);
    let servers = catalog["servers"].as_array().context("servers")?;
    let online = servers.iter().filter(|it| it["is_online"] == true);
    Ok(online.map(|it| it["name"].clone()).collect())
}

#[tokio::test]
async fn a_server_is_online_only_while_a_running_gateway_has_it() -> Result<()> {
    let mut world = World::start().await?;
    let api = Api::start(&world.db).await?;
    let token = world
        .db
        .person("viewer")
        .await?
        .token()
        .context("a token")?;
    let viewer = api.anonymous.with_token(&token);
    world
        .until("select cardinality(tool_server_ids) = 4 from devart.gateways")
        .await;
    assert_eq!(online(&viewer).await?.len(), 4);
    let health = viewer.get("/api/health").await?.expect(200);
    assert_eq!(health["gateways"][0]["version"], env!("CARGO_PKG_VERSION"));
    assert_eq!(health["gateways"][0]["providers"], json!(["mock"]));
    assert_eq!(health["gateways"][0]["tool_servers"], 4);

    world.gateway.kill();
    eventually("its last report has ended", async || {
        let sessions = "select count(*) from pg_stat_activity
            where datname = current_database() and application_name = 'devart-gateway'";
        (world.value(sessions).await.ok()? == 0).then_some(())
    })
    .await;
    world
        .sql("update devart.gateways set online_until = now()")
        .await?;
    assert!(online(&viewer).await?.is_empty());
    let health = viewer.get("/api/health").await?.expect(200);
    assert_eq!(health["gateways"], json!([]));
    assert_eq!(health["needs_gateway"], true);
    let mut list = cli::without_database(&world.folder, &["tool", "list"])?;
    list.env("DEVART_API_URL", &api.url)
        .env("DEVART_TOKEN", &token);
    assert!(cli::run(&mut list)?.ok().stdout.contains("mail is offline"));

    let fewer = json!({"mcpServers": {"missing": {"command": "/no/such/program"}}});
    world.folder.write("mcp.json", fewer.to_string())?;
    let _replica = world.replica(&[]).await?;
    world
        .until("select bool_or(online_until > now()) from devart.gateways")
        .await;
    assert_eq!(online(&viewer).await?, ["missing"]);

    // This gateway does not say which servers it has.
    world
        .sql("select devart_private.report_gateway(gen_random_uuid(), '{}')")
        .await?;
    assert_eq!(online(&viewer).await?.len(), 4);
    viewer.get("/api/health").await?.expect(200);
    Ok(())
}
