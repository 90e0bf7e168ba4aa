//! docs/guides/github.md does what it says, with the real bridge and what stands in for GitHub.

use anyhow::Result;
use devart_mocks::github::StandIn;

use crate::support::api::Api;
use crate::support::github::PAYLOAD;
use crate::support::github_bridge::GithubBridge;
use crate::support::guides;
use crate::support::{Database, pull_request};

const DOCUMENT: &str = include_str!("../../docs/guides/github.md");

/// Where the document finds the stand-in.
const STAND_IN: &str = "http://127.0.0.1:8097";

/// What GitHub lets people download.
const KEY: &str = "echo key > my-app.2026-12-24.private-key.pem";

#[tokio::test]
async fn guide_leads_to_a_review_and_an_app() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let github = StandIn::start().await?;
    let _bridge = GithubBridge::start(&db, &github.url()).await?;
    // As `devart up` leaves it: another one is there already.
    pull_request::open(&db, &github.url(), PAYLOAD).await?;
    assert!(DOCUMENT.contains(STAND_IN));
    let document = DOCUMENT.replace(STAND_IN, &github.url());
    let told = guides::follow_with(&db, &api, &document, KEY).await?;
    for words in [
        "my-name/my-app#7",
        "https://github.com/settings/apps/new?",
        "my-name/*",
    ] {
        assert!(told.contains(words), "without {words}: {told}");
    }
    let seen = pull_request::reviewed(&github.url(), "my-name/my-app#7").await;
    assert_eq!(seen["checks"][0]["conclusion"], "failure", "{seen}");
    Ok(())
}
