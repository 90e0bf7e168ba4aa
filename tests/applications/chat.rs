//! `agents/examples/chat` in Chromium, with a real API and gateway.

use anyhow::{Context, Result};
use devart_stack::ports;
use devart_tests::in_two_sizes;
use serde_json::json;

use crate::support::api::Api;
use crate::support::cli::Folder;
use crate::support::gateway::{Gateway, MockProvider, add_model};
use crate::support::notes_server::{NotesServer, OAUTH_KEY};
use crate::support::{Database, browser, program};

in_two_sizes!(
    a_customer_is_refunded_once_despite_a_reload_and_a_crash,
    "small",
    ""
);

async fn a_customer_is_refunded_once_despite_a_reload_and_a_crash(part: &str) -> Result<()> {
    let mut script = browser::script("../applications/chat.test.mjs")?;
    let db = Database::create().await?;
    add_model(&db.owner, "mock", json!({})).await?;
    let provider = MockProvider::start(0).await?;
    let (notes, folder) = (NotesServer::start(false).await?, Folder::new()?);
    let servers = json!({"mcpServers": {"notes": notes.entry(json!({"account": "customer"}))}});
    let servers = folder.write("mcp.json", servers.to_string())?;
    // The API and the gateway need each other's addresses.
    let bind = format!("127.0.0.1:{}", ports::any_free()?);
    let gateway_url = format!("http://{bind}");
    let api = Api::start_with(&db.authenticator_url(), &[("GATEWAY_URL", &gateway_url)]).await?;
    let variables = [
        // As after `make up`.
        ("GATEWAY_PROVIDER_MOCK_KEY", ""),
        ("GATEWAY_BIND", &bind),
        ("GATEWAY_MCP_CONFIG", &servers),
        ("GATEWAY_OAUTH_KEY", OAUTH_KEY),
        ("API_PUBLIC_URL", &api.url),
    ];
    let gateway = Gateway::start_with(&db, &provider.url, &variables).await?;
    let admin = db.person("admin").await?;
    let admin = admin.token().context("a user has a token")?;
    script
        .env("PART", part)
        .env("DEVART_API_URL", &api.url)
        .env("ADMIN_TOKEN", admin)
        .env("GATEWAY_URL", &gateway.url)
        .env("PROVIDER_URL", &provider.url)
        .env("DATABASE_URL", db.url())
        .env("SUPABASE_JWT_SECRET", crate::support::caller::JWT_SECRET)
        .env("DEVART", program::path("devart")?);
    browser::passes(script).await
}
