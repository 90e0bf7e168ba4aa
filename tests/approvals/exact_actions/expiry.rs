//! Questions that nobody answers: people are reminded, and the wait ends.

use anyhow::Result;
use serde_json::json;

use super::{ACTION, Work};
use crate::support::queue::status;

#[tokio::test]
async fn expiry_notifies_the_agent_or_ends_the_task() -> Result<()> {
    for (on_expiry, after) in [("reject", "TODO"), ("cancel", "CANCELLED")] {
        let work = Work::create().await?;
        let asked = work.ask(ACTION, json!({"on_expiry": on_expiry})).await?;
        sqlx::query("update devart.approvals set expires_at = now()")
            .execute(&work.db.owner)
            .await?;
        assert_eq!(work.db.maintain().await?["approvals_expired"], 1);
        assert_eq!(status(&work.db.owner, work.task).await?, after);
        let ended = work.approval(asked.id).await?;
        assert_eq!(
            (ended.status.as_str(), ended.decision.as_deref()),
            ("EXPIRED", Some("expire"))
        );
        if after == "TODO" {
            let answer = work.ask(ACTION, json!({})).await?;
            assert_eq!((answer.id, answer.status.as_str()), (asked.id, "EXPIRED"));
        }
    }
    Ok(())
}

#[tokio::test]
async fn approvers_are_reminded_at_50_and_90_percent_of_the_timeout() -> Result<()> {
    let work = Work::create().await?;
    work.db
        .set("outbox_topics", json!(["telegram.alert"]))
        .await?;
    work.ask(ACTION, json!({})).await?;
    let pass = async |hours: f64| -> Result<serde_json::Value> {
        sqlx::query(
            "update devart.approvals set created_at = created_at - make_interval(secs => $1),
                 expires_at = expires_at - make_interval(secs => $1),
                 remind_at = remind_at - make_interval(secs => $1)",
        )
        .bind(hours * 3600.0)
        .execute(&work.db.owner)
        .await?;
        Ok(work.db.maintain().await?["approvals_asked_again"].clone())
    };
    // Of three days.
    for (hours, expected) in [(35.0, 0), (2.0, 1), (0.0, 0), (27.0, 0), (2.0, 1), (2.0, 0)] {
        assert_eq!(pass(hours).await?, expected, "after {hours} more hours");
    }
    let told: i64 = sqlx::query_scalar(
        "select count(*) from devart_private.outbox where payload ->> 'kind' = 'approval_requested'",
    )
    .fetch_one(&work.db.owner)
    .await?;
    assert_eq!(told, 3);
    Ok(())
}
