//! Approvals that nobody decides are brought to mind, now and then.

use anyhow::Result;
use serde_json::json;

use super::Alerting;
use crate::support::queue::create;

#[tokio::test]
async fn long_pending_approvals_get_periodic_reminders() -> Result<()> {
    let it = Alerting::start().await?;
    it.db.set("approval_reminder_seconds", json!(3600)).await?;
    for title in ["first", "second"] {
        let arguments = json!({"title": title, "needs_approval": true});
        create(&it.db.owner, arguments).await?;
    }
    assert_eq!(it.db.maintain().await?["approvals_reminded"], 0);
    sqlx::query("update devart.approvals set trust = 'external'")
        .execute(&it.db.owner)
        .await?;
    sqlx::query("update devart.approvals set created_at = now() - interval '2 hours'")
        .execute(&it.db.owner)
        .await?;
    for expected in [1, 0] {
        assert_eq!(it.db.maintain().await?["approvals_reminded"], expected);
    }
    sqlx::query(
        "delete from devart_private.outbox where payload ->> 'kind' <> 'approvals_waiting'",
    )
    .execute(&it.db.owner)
    .await?;
    let _bridge = it.bridge().await?;
    it.wait_until_all_is_told(0).await;
    let told = it.telegram.accepted();
    assert!(
        told[0].starts_with("⏰ 2 approvals pending since "),
        "{told:?}"
    );
    assert!(told[0].contains(": first (untrusted input)\n"), "{told:?}");
    sqlx::query(
        "update devart_private.maintenance set approvals_reminded_at = now() - interval '2 hours'",
    )
    .execute(&it.db.owner)
    .await?;
    assert_eq!(it.db.maintain().await?["approvals_reminded"], 1);
    Ok(())
}
