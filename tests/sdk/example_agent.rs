//! An example agent as a process of its own, from a signed delivery to a review on GitHub and the
//! money that it spent.

use anyhow::{Result, ensure};
use devart_mocks::github;
use rust_decimal::Decimal;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::Database;
use crate::support::api::{Api, WEBHOOK_SECRET};
use crate::support::budget::audit;
use crate::support::gateway::{Gateway, MockProvider, add_model};
use crate::support::github::{PAYLOAD, deliver, sign};
use crate::support::github_bridge::GithubBridge;
use crate::support::pull_request;
use crate::support::python::python;

/// As GitHub calls what was delivered.
const PULL_REQUEST: &str = "Codertocat/Hello-World#2";

/// What came of a delivery.
struct Reviewed {
    db: Database,
    /// The task's result.
    result: Value,
    spent_usd: Decimal,
    /// What people see on the pull request.
    seen: Value,
}

/// Delivers a pull request to an agent that calls this model of the provider, or none.
async fn review(provider: &MockProvider, model: Option<&str>) -> Result<Reviewed> {
    let db = Database::create().await?;
    let gateway = Gateway::start(&db, &provider.url).await?;
    add_model(&db.owner, "mock", json!({})).await?;
    let variables = [("GATEWAY_URL", gateway.url.as_str())];
    let api = Api::start_with(&db.authenticator_url(), &variables).await?;
    let github = github::StandIn::start().await?;
    let _bridge = GithubBridge::start(&db, &github.url()).await?;
    pull_request::open(&db, &github.url(), PAYLOAD).await?;
    let agent = db.agent(&["code-review"]).await?;
    let service_id: Uuid = sqlx::query_scalar(
        "insert into devart.service_registry (name, budget_usd) values ('reviews', 10) returning id",
    )
    .fetch_one(&db.owner)
    .await?;
    deliver(&api, "d", PAYLOAD, Some(sign(WEBHOOK_SECRET, PAYLOAD)?))
        .await?
        .expect(202);

    let output = python("examples/code_review")?
        .args(["agent.py", "--max-tasks", "1"])
        .env("DEVART_MODEL", model.unwrap_or_default())
        .env("NO_PROXY", "127.0.0.1")
        .env("DEVART_API_URL", &api.url)
        .env("DEVART_API_KEY", &agent.key)
        .env("DEVART_SERVICE_ID", service_id.to_string())
        .output()
        .await?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{errors}");

    let (status, result): (String, Value) =
        sqlx::query_as("select status::text, coalesce(result, 'null') from devart.tasks")
            .fetch_one(&db.owner)
            .await?;
    assert_eq!(status, "DONE", "{errors}");
    let spent_usd = sqlx::query_scalar(
        "select c.amount_usd from devart.charges c
         join devart.tasks t on t.id = c.task_id and t.agent_id = c.agent_id
         join devart.service_registry s
             on s.id = c.service_id and s.spent_usd = c.amount_usd and s.held_usd = 0
         where c.kind = 'settle'",
    )
    .fetch_one(&db.owner)
    .await?;
    audit(&db.owner).await;
    Ok(Reviewed {
        seen: pull_request::reviewed(&github.url(), PULL_REQUEST).await,
        db,
        result,
        spent_usd,
    })
}

#[tokio::test]
async fn the_example_agent_reviews_a_signed_pull_request_and_pays_for_it() -> Result<()> {
    let provider = MockProvider::start(0).await?;
    let reviewed = review(&provider, None).await?;
    assert_eq!(provider.served().calls, 0);
    assert_eq!(reviewed.result["reviewer"], "rules");
    assert!(reviewed.spent_usd > Decimal::ZERO);
    let (reviews, checks) = (&reviewed.seen["reviews"], &reviewed.seen["checks"]);
    assert_eq!(reviews.as_array().map(Vec::len), Some(1), "{reviews}");
    assert!(reviews[0]["comments"][0]["line"].is_u64(), "{reviews}");
    assert_eq!(checks.as_array().map(Vec::len), Some(1), "{checks}");
    assert_eq!(checks[0]["conclusion"], "failure", "{checks}");
    Ok(())
}

#[tokio::test]
async fn the_example_agent_asks_a_model_and_pays_for_what_it_used() -> Result<()> {
    let provider = MockProvider::start(0).await?;
    let reviewed = review(&provider, Some("mock")).await?;
    assert_eq!(reviewed.result["reviewer"], "mock and rules");
    let served = provider.served();
    assert_eq!(served.calls, 1);
    let millionths = Decimal::from(served.input_tokens + 4 * served.output_tokens);
    assert_eq!(reviewed.spent_usd, millionths * Decimal::new(1, 6));
    let reviews = &reviewed.seen["reviews"];
    assert_eq!(reviews.as_array().map(Vec::len), Some(1), "{reviews}");
    let findings = reviewed.result["findings"].to_string();
    assert!(!findings.contains("could not be read"), "{findings}");
    let stuck: i64 = sqlx::query_scalar("select count(*) from devart.stuck")
        .fetch_one(&reviewed.db.owner)
        .await?;
    assert_eq!(stuck, 0);
    Ok(())
}
