//! Each guide is followed from top to bottom, and prints what it says it will.

use anyhow::Result;

use crate::support::Database;
use crate::support::api::Api;
use crate::workflows::documents::{follow, follow_with};

fn assert_printed(printed: &str, expected: &[&str]) {
    for text in expected {
        assert!(printed.contains(text), "without {text}: {printed}");
    }
}

#[tokio::test]
async fn tasks() -> Result<()> {
    let printed = follow(include_str!("../../docs/guides/tasks.md")).await?;
    assert_printed(&printed, &["DONE", "Summarize the minutes"]);
    Ok(())
}

#[tokio::test]
async fn steps() -> Result<()> {
    let printed = follow(include_str!("../../docs/guides/steps.md")).await?;
    assert_eq!(printed.matches("writing the draft").count(), 1, "{printed}");
    assert_printed(&printed, &["sending: Version 2 is out."]);
    Ok(())
}

#[tokio::test]
async fn approvals() -> Result<()> {
    let printed = follow(include_str!("../../docs/guides/approvals.md")).await?;
    assert_eq!(printed.matches("running: kubectl").count(), 1, "{printed}");
    Ok(())
}

#[tokio::test]
async fn python() -> Result<()> {
    let printed = follow(include_str!("../../docs/guides/python.md")).await?;
    assert_printed(&printed, &["HELLO WORLD"]);
    Ok(())
}

#[tokio::test]
async fn costs() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let service = crate::support::budget::service(&db.owner, "search", "10").await?;
    crate::support::budget::charge(&db.owner, service, "1.25", None).await?;
    let guide = include_str!("../../docs/guides/costs.md");
    assert_printed(&follow_with(&db, &api, guide, "").await?, &["1.250000"]);
    Ok(())
}

#[tokio::test]
async fn console() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let guide = include_str!("../../docs/guides/console.md");
    let login = "ADMIN_EMAIL=admin@example.org ADMIN_PASSWORD=secret";
    let printed = follow_with(&db, &api, guide, login).await?;
    assert_printed(&printed, &[&api.url, "admin@example.org secret"]);
    Ok(())
}
