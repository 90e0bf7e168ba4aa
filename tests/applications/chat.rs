//! `agents/examples/chat` in Chromium, with a real API and gateway.

use anyhow::{Context, Result};
use serde_json::json;

use crate::support::api::Api;
use crate::support::gateway::{Gateway, MockProvider, add_model};
use crate::support::{Database, browser, program};

#[tokio::test]
async fn a_customer_is_refunded_once_despite_a_reload_and_a_crash() -> Result<()> {
    let mut script = browser::script("../applications/chat.test.mjs")?;
    let db = Database::create().await?;
    add_model(&db.owner, "mock", json!({})).await?;
    let provider = MockProvider::start(0).await?;
    // As after `make up`.
    let keyless = [("GATEWAY_PROVIDER_MOCK_KEY", "")];
    let gateway = Gateway::start_with(&db, &provider.url, &keyless).await?;
    let variables = [("GATEWAY_URL", gateway.url.as_str())];
    let api = Api::start_with(&db.authenticator_url(), &variables).await?;
    let admin = db.person("admin").await?;
    let admin = admin.token().context("a user has a token")?;
    script
        .env("DEVART_API_URL", &api.url)
        .env("ADMIN_TOKEN", admin)
        .env("GATEWAY_URL", &gateway.url)
        .env("PROVIDER_URL", &provider.url)
        .env("DATABASE_URL", db.url())
        .env("DEVART", program::path("devart")?);
    browser::passes(script).await
}
