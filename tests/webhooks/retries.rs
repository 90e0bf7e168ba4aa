//! Endpoints that fail or are slow.

use anyhow::Result;
use serde_json::Value;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::receiver::Receiver;
use super::{add, after_deliveries, cancel_tasks, sql, text};
use crate::support::{Database, notify};

/// Lets the time until the only message's next attempt pass.
const SKIP_AHEAD: &str = "
    update devart_private.webhook_endpoints set failing_since = failing_since - (
        select next_attempt_at - now() from devart_private.webhook_messages);
    update devart_private.webhook_messages set next_attempt_at = now()";

fn minutes_until_retry(message: &Value) -> Result<i64> {
    let at = |value: &Value| OffsetDateTime::parse(text(value), &Rfc3339);
    Ok((at(&message["next_attempt_at"])? - at(&message["deliveries"][0]["at"])?).whole_minutes())
}

async fn alerts(db: &Database) -> Result<Vec<String>> {
    let sql = "select payload ->> 'reason' from devart.alerts where kind = 'webhook_disabled'";
    Ok(sqlx::query_scalar(sql).fetch_all(&db.owner).await?)
}

#[tokio::test]
async fn a_message_is_retried_for_three_days_and_then_its_endpoint_is_disabled() -> Result<()> {
    let (db, receiver) = (Database::create().await?, Receiver::start().await?);
    let _notify = notify::start(&db.bridge_url("notify"), &[]).await?;
    let endpoint = add(&db, &receiver.url(500), "task.*").await?;
    cancel_tasks(&db, 1).await?;
    let mut minutes = 0;
    // The first retry comes by itself.
    for count in 2..10 {
        minutes += minutes_until_retry(&after_deliveries(&db, &endpoint, count).await)?;
        assert!(alerts(&db).await?.is_empty());
        sql(&db, SKIP_AHEAD).await?;
    }
    assert!((75..85).contains(&(minutes / 60)), "{minutes}");
    let message = after_deliveries(&db, &endpoint, 10).await;
    assert_eq!(message["status"], "failed");
    let response = text(&message["deliveries"][0]["response"]);
    assert!(response.starts_with("broken") && response.chars().count() == 1024);
    for request in receiver.requests() {
        assert_eq!(request["headers"]["webhook-id"], message["id"]);
    }
    assert_eq!(
        alerts(&db).await?,
        ["Every delivery failed for three days."]
    );
    cancel_tasks(&db, 1).await?;
    assert_eq!(after_deliveries(&db, &endpoint, 1).await, message);
    Ok(())
}

#[tokio::test]
async fn gone_disables_retry_after_is_respected_and_redirects_are_not_followed() -> Result<()> {
    let (db, receiver) = (Database::create().await?, Receiver::start().await?);
    let _notify = notify::start(&db.bridge_url("notify"), &[]).await?;
    let gone = add(&db, &receiver.url(410), "task.*").await?;
    let busy = add(&db, &receiver.url(429), "task.*").await?;
    let moved = add(&db, &receiver.url(307), "task.*").await?;
    cancel_tasks(&db, 1).await?;
    after_deliveries(&db, &gone, 1).await;
    assert_eq!(alerts(&db).await?, ["It responded with 410 Gone."]);
    assert!(minutes_until_retry(&after_deliveries(&db, &busy, 1).await)? >= 120);
    let redirected = after_deliveries(&db, &moved, 1).await;
    assert_eq!(redirected["deliveries"][0]["status"], 307);
    assert_eq!(redirected["status"], "pending");
    Ok(())
}

#[tokio::test]
async fn a_stalled_endpoint_with_a_backlog_holds_up_no_other() -> Result<()> {
    let db = Database::create().await?;
    let (stalled, healthy) = (Receiver::stalling_after(0).await?, Receiver::start().await?);
    let _first = notify::start(&db.bridge_url("notify"), &[]).await?;
    add(&db, &stalled.url(200), "task.*").await?;
    cancel_tasks(&db, 600).await?;
    stalled.wait_for(16).await;
    add(&db, &healthy.url(200), "task.*").await?;
    cancel_tasks(&db, 20).await?;
    healthy.wait_for(20).await;
    assert!(stalled.requests().len() < 600);
    Ok(())
}

#[tokio::test]
async fn two_replicas_send_each_message_once() -> Result<()> {
    let (db, receiver) = (Database::create().await?, Receiver::start().await?);
    let url = db.bridge_url("notify");
    let replicas = [
        notify::start(&url, &[]).await?,
        notify::start(&url, &[]).await?,
    ];
    add(&db, &receiver.url(200), "task.*").await?;
    cancel_tasks(&db, 100).await?;
    receiver.wait_for(100).await;
    for replica in replicas {
        assert!(replica.stop().await.0.success());
    }
    assert_eq!(receiver.requests().len(), 100);
    let pending = "select count(next_attempt_at) from devart_private.webhook_messages";
    let pending: i64 = sqlx::query_scalar(pending).fetch_one(&db.owner).await?;
    assert_eq!(pending, 0);
    Ok(())
}
