//! Each guide is followed from top to bottom, and prints what it says it will.

use anyhow::Result;
use devart_stack::ports;
use serde_json::json;

use crate::support::Database;
use crate::support::api::Api;
use crate::support::budget::{charge, service};
use crate::support::gateway::{Gateway, MockProvider, add_model};
use crate::support::guides::{follow, follow_with};

/// What `make up` writes to `.devart/env` about the admin.
const LOGIN: &str = "ADMIN_EMAIL=admin@example.org ADMIN_PASSWORD=secret";

fn assert_printed(printed: &str, expected: &[&str]) {
    for text in expected {
        assert!(printed.contains(text), "without {text}: {printed}");
    }
}

/// Follows a guide with a gateway and the model `mock`. Returns its output and the provider's calls.
async fn follow_with_gateway(guide: &str) -> Result<(String, u64)> {
    let db = Database::create().await?;
    db.set("lease_seconds", json!(10)).await?;
    add_model(&db.owner, "mock", json!({})).await?;
    let provider = MockProvider::start(ports::any_free()?).await?;
    let gateway = Gateway::start(&db, &provider.url).await?;
    let variables = [("GATEWAY_URL", gateway.url.as_str())];
    let api = Api::start_with(&db.authenticator_url(), &variables).await?;
    // In a clone, the CLI signs its own token.
    let admin = db.person("admin").await?;
    let token = admin.token().expect("a user has a token");
    let before = format!(
        "export GATEWAY_URL={} DEVART_TOKEN={token} {LOGIN}",
        gateway.url
    );
    let printed = follow_with(&db, &api, guide, &before).await?;
    Ok((printed, provider.served().calls))
}

#[tokio::test]
async fn first_agent() -> Result<()> {
    let guide = include_str!("../../docs/guides/first-agent.md");
    let (printed, calls) = follow_with_gateway(guide).await?;
    assert_printed(&printed, &["the agent crashed", "DONE", "3 | t "]);
    assert_eq!(printed.matches("looking up").count(), 1, "{printed}");
    assert_eq!(printed.matches("emailing").count(), 1, "{printed}");
    assert_eq!(calls, 3, "one call for each turn: {printed}");
    Ok(())
}

#[tokio::test]
async fn tools() -> Result<()> {
    let (printed, calls) = follow_with_gateway(include_str!("../../docs/guides/tools.md")).await?;
    assert_eq!(printed.matches("refunding").count(), 2, "{printed}");
    assert_eq!(calls, 3, "one call for each turn: {printed}");
    Ok(())
}

#[tokio::test]
async fn replay() -> Result<()> {
    let guide = include_str!("../../docs/guides/replay.md");
    let (printed, calls) = follow_with_gateway(guide).await?;
    let tickets = Vec::from_iter(printed.lines().filter(|it| it.starts_with("working on")));
    assert!(tickets.len() == 2 && tickets[0] == tickets[1], "{printed}");
    assert_eq!(printed.matches("emailing").count(), 1, "{printed}");
    assert_eq!(calls, 2, "the first call is replayed: {printed}");
    Ok(())
}

#[tokio::test]
async fn workspaces() -> Result<()> {
    let guide = include_str!("../../docs/guides/workspaces.md");
    let (printed, _) = follow_with_gateway(guide).await?;
    assert_eq!(printed.matches("writing the").count(), 1, "{printed}");
    assert_printed(&printed, &["publishing: Sales are up."]);
    Ok(())
}

#[tokio::test]
async fn budgets() -> Result<()> {
    let guide = include_str!("../../docs/guides/budgets.md");
    let (printed, calls) = follow_with_gateway(guide).await?;
    assert_printed(&printed, &["AWAITING_APPROVAL", "DONE"]);
    assert_eq!(calls, 1, "the refused call is not sent: {printed}");
    Ok(())
}

#[test]
fn repositories_guide_quotes_the_sample_repository_files() -> Result<()> {
    let guide = include_str!("../../docs/guides/repositories.md");
    let samples = concat!(env!("CARGO_MANIFEST_DIR"), "/real/repositories");
    for name in ["go", "maven", "node", "python", "rust"] {
        let file = std::fs::read_to_string(format!("{samples}/{name}/.github/devart.yml"))?;
        assert!(guide.contains(&format!("```yaml\n{file}```")), "{name}");
    }
    Ok(())
}

#[tokio::test]
async fn keys() -> Result<()> {
    let guide = include_str!("../../docs/guides/keys.md").replace("smart", "mock");
    let login =
        "```sh\n. .devart/env\nexport PATH=$PWD/.devart/bin:$PATH DEVART_API_URL=$API_URL\n```\n";
    let (printed, _) = follow_with_gateway(&format!("{login}\n{guide}")).await?;
    assert_printed(&printed, &["dvk_", "$50/month", "in the project's inbox"]);
    Ok(())
}

#[tokio::test]
async fn gateway() -> Result<()> {
    let guide = include_str!("../../docs/guides/gateway.md");
    let (printed, calls) = follow_with_gateway(guide).await?;
    assert_printed(&printed, &["This is a mock reply", "smart"]);
    assert_eq!(calls, 1, "{printed}");
    Ok(())
}

#[tokio::test]
async fn mcp() -> Result<()> {
    let printed = follow(include_str!("../../docs/guides/mcp.md")).await?;
    assert_printed(&printed, &["Summarize the release", r#""isError":false"#]);
    Ok(())
}

#[tokio::test]
async fn tasks() -> Result<()> {
    let printed = follow(include_str!("../../docs/guides/tasks.md")).await?;
    assert_printed(&printed, &["DONE", "Summarize the minutes"]);
    Ok(())
}

#[tokio::test]
async fn concurrency() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = db.person("admin").await?;
    let token = admin.token().expect("a user has a token");
    let before = format!("export DEVART_TOKEN={token}");
    let guide = include_str!("../../docs/guides/concurrency.md");
    let printed = follow_with(&db, &api, guide, &before).await?;
    assert_printed(
        &printed,
        &[
            "(2 rows)",
            r#""customer:acme": 2 running, limit 2."#,
            r#"waiting on task "Sync orders""#,
        ],
    );
    Ok(())
}

#[tokio::test]
async fn projects() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = db.person("admin").await?;
    let token = admin.token().expect("a user has a token");
    let before = format!("export DEVART_TOKEN={token}");
    let guide = include_str!("../../docs/guides/projects.md");
    let printed = follow_with(&db, &api, guide, &before).await?;
    assert_printed(&printed, &["dva_", "$500/month", "Archived support"]);
    assert_printed(&printed, &["support: ['Sort the tickets']", "default: []"]);
    Ok(())
}

#[tokio::test]
async fn config() -> Result<()> {
    let (printed, _) = follow_with_gateway(include_str!("../../docs/guides/config.md")).await?;
    assert_printed(&printed, &["changes applied.", "No changes.", "dvs_"]);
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
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = db.person("admin").await?;
    let token = admin.token().expect("a user has a token");
    let before = format!("export DEVART_TOKEN={token}");
    let guide = include_str!("../../docs/guides/approvals.md");
    let printed = follow_with(&db, &api, guide, &before).await?;
    assert_eq!(printed.matches("\nDeploying 1.2").count(), 1, "{printed}");
    let result = sqlx::query_scalar("select result #>> '{}' from devart.tasks");
    let result: Option<String> = result.fetch_one(&db.owner).await?;
    assert_eq!(result.as_deref(), Some("Released"), "{printed}");
    Ok(())
}

#[tokio::test]
async fn policies() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let admin = db.person("admin").await?;
    let token = admin.token().expect("a user has a token");
    let before = format!("export DEVART_TOKEN={token}");
    let guide = include_str!("../../docs/guides/policies.md");
    let printed = follow_with(&db, &api, guide, &before).await?;
    assert_eq!(printed.matches("refunding").count(), 6, "{printed}");
    assert_printed(&printed, &["has reached the monthly limit", "grace  140"]);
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
    let service = service(&db.owner, "search", "10").await?;
    charge(&db.owner, service, "1.25", None).await?;
    let guide = include_str!("../../docs/guides/costs.md");
    assert_printed(&follow_with(&db, &api, guide, "").await?, &["1.250000"]);
    Ok(())
}

#[tokio::test]
async fn console() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let guide = include_str!("../../docs/guides/console.md");
    let printed = follow_with(&db, &api, guide, LOGIN).await?;
    assert_printed(&printed, &[&api.url, "admin@example.org secret"]);
    Ok(())
}

#[tokio::test]
async fn recorded_tests() -> Result<()> {
    let guide = include_str!("../../docs/guides/recorded-tests.md");
    let (printed, calls) = follow_with_gateway(guide).await?;
    assert_printed(&printed, &["1 passed"]);
    assert_eq!(calls, 2, "the test calls no model: {printed}");
    Ok(())
}
