//! The Next.js recipe of docs/guides/applications.md, built and run in Chromium.

use anyhow::{Context, Result};
use serde_json::json;

use crate::support::api::Api;
use crate::support::gateway::{Gateway, MockProvider, add_model};
use crate::support::{Database, browser};

#[tokio::test]
async fn the_guides_chat_builds_without_settings_and_runs() -> Result<()> {
    let mut script = browser::script("../real/nextjs/recipe.test.mjs")?;
    let db = Database::create().await?;
    add_model(&db.owner, "mock", json!({})).await?;
    let provider = MockProvider::start(0).await?;
    let gateway = Gateway::start_with(&db, &provider.url, &[]).await?;
    let api = Api::start_with(&db.authenticator_url(), &[("GATEWAY_URL", &gateway.url)]).await?;
    let admin = db.person("admin").await?;
    script
        .env("API_URL", &api.url)
        .env("ADMIN_TOKEN", admin.token().context("a user has a token")?);
    browser::passes(script).await
}
