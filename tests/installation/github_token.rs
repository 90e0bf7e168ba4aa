//! A token in `.env` is all that moves a running installation from the mock to GitHub.

use anyhow::Result;
use devart_mocks::github::StandIn;
use sqlx::PgPool;

use super::Clone;
use crate::support::github_bridge::TOKEN;
use crate::support::wait::eventually;

#[tokio::test]
async fn a_token_alone_replaces_the_mock_of_github() -> Result<()> {
    let clone = Clone::make(0o755)?;
    clone.up("")?;
    let pool = PgPool::connect(&clone.recorded("DATABASE_URL")?).await?;
    let until_reported = async |credential: &str, is_demo: bool| {
        eventually(credential, async || {
            sqlx::query(
                "select from devart_private.github_bridge where credential = $1 and is_demo = $2",
            )
            .bind(credential)
            .bind(is_demo)
            .fetch_one(&pool)
            .await
            .ok()
        })
        .await;
    };
    until_reported("app", true).await;
    assert!(clone.must("devart doctor")?.contains("GITHUB_BRIDGE_TOKEN"));

    // The URL keeps the test away from github.com.
    let github = StandIn::start().await?;
    let settings = format!(
        "GITHUB_BRIDGE_TOKEN={TOKEN}\nGITHUB_API_URL={}\n",
        github.url()
    );
    std::fs::write(clone.path(".env"), settings)?;
    clone.must("devart up")?;
    until_reported("token", false).await;
    assert!(!clone.must("devart doctor")?.contains("GITHUB_"));
    sqlx::query(
        r#"select devart_private.enqueue('github.comment', 'key',
            '{"repository": "acme/app", "pull_number": 1, "kind": "note", "body": "Hello"}')"#,
    )
    .execute(&pool)
    .await?;
    let request = eventually("the bridge posts", async || {
        github
            .received()
            .into_iter()
            .find(|it| it.what.starts_with("POST"))
    })
    .await;
    assert_eq!(request.authorization, format!("Bearer {TOKEN}"));
    Ok(())
}
