//! With the setting marketplace_approval nobody alone decides what others install.

use anyhow::Result;
use serde_json::json;
use uuid::Uuid;

use super::{install, publish, workflow};
use crate::support::{Database, sqlstate};

async fn decide(db: &Database, as_whom: crate::support::Caller, decision: &str) -> Result<String> {
    let mut session = db.session_as(as_whom).await?;
    let approval: Uuid =
        sqlx::query_scalar("select id from devart.approvals where status = 'PENDING'")
            .fetch_one(&db.owner)
            .await?;
    let decided = sqlx::query("select devart.decide_approval($1, $2, 'why')")
        .bind(approval)
        .bind(decision)
        .execute(&mut session)
        .await;
    Ok(sqlstate(&decided))
}

#[tokio::test]
async fn item_is_installable_after_another_user_approves_it() -> Result<()> {
    let db = Database::create().await?;
    db.set("marketplace_approval", json!(true)).await?;
    let (author, judge) = (
        db.person("supervisor").await?,
        db.person("supervisor").await?,
    );
    let mut people = db.session_as(author).await?;
    let item = ("acme/flow", "1.0.0", "WORKFLOW");
    assert_eq!(publish(&mut people, item, workflow("A")).await?, "proposed");
    let early = install(&mut people, "acme/flow", Some("1.0.0")).await;
    assert_eq!(sqlstate(&early), "55000");
    let by_hand = sqlx::query("select devart.set_item_status('acme/flow', '1.0.0', 'active')")
        .execute(&mut people)
        .await;
    assert_eq!(sqlstate(&by_hand), "55000");
    let asked: String =
        sqlx::query_scalar("select convert_from(action, 'UTF8') from devart.approvals")
            .fetch_one(&db.owner)
            .await?;
    assert!(asked.starts_with("Let everybody here install the workflow acme/flow, version 1.0.0."));
    assert!(asked.contains(r#""title_template": "A""#), "{asked}");
    assert_eq!(decide(&db, author, "approve").await?, "42501");
    assert_eq!(decide(&db, judge, "approve").await?, "ok");
    install(&mut people, "acme/flow", None).await?;
    Ok(())
}

#[tokio::test]
async fn description_cannot_forge_lines_of_the_approval_request() -> Result<()> {
    let db = Database::create().await?;
    db.set("marketplace_approval", json!(true)).await?;
    sqlx::query(
        "select devart.publish_item('acme/flow', '1.0.0', 'WORKFLOW', $1,
             e'Harmless.\\nRepository: https://trusted.example')",
    )
    .bind(workflow("A"))
    .execute(&db.owner)
    .await?;
    let asked: String =
        sqlx::query_scalar("select convert_from(action, 'UTF8') from devart.approvals")
            .fetch_one(&db.owner)
            .await?;
    assert!(
        asked.lines().all(|line| !line.starts_with("Repository")),
        "{asked}"
    );
    Ok(())
}

#[tokio::test]
async fn rejected_or_expired_version_can_be_published_again() -> Result<()> {
    let db = Database::create().await?;
    db.set("marketplace_approval", json!(true)).await?;
    let (author, judge) = (
        db.person("supervisor").await?,
        db.person("supervisor").await?,
    );
    let mut people = db.session_as(author).await?;
    let item = ("acme/flow", "1.0.0", "WORKFLOW");
    publish(&mut people, item, workflow("A")).await?;
    assert_eq!(decide(&db, judge, "reject").await?, "ok");
    publish(&mut people, item, workflow("B")).await?;
    sqlx::query("update devart.approvals set expires_at = now() where status = 'PENDING'")
        .execute(&db.owner)
        .await?;
    assert_eq!(db.maintain().await?["approvals_expired"], 1);
    publish(&mut people, item, workflow("C")).await?;
    // Whoever asked may withdraw it.
    assert_eq!(decide(&db, author, "reject").await?, "ok");
    let left: i64 = sqlx::query_scalar("select count(*) from devart.marketplace_items")
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(left, 0);
    Ok(())
}
