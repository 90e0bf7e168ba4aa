//! What a new installation has to show.

use anyhow::{Context, Result};
use devart_demo::history;
use rust_decimal::Decimal;

use super::add_up;
use crate::support::Database;
use crate::support::budget::audit;

#[tokio::test]
async fn two_weeks_of_history_add_up_and_have_one_outlier() -> Result<()> {
    let db = Database::create().await?;
    let mut session = db.session().await?;
    // As the bridge does that has a provider's key.
    sqlx::query("select devart_private.use_embedder('m', null, '{}', 'embeddings', 0.0000001)")
        .execute(&mut session)
        .await?;
    devart_stack::gateway::add_mock_model(&mut session).await?;
    let made = history::make(&mut session)
        .await?
        .context("a new installation")?;
    assert!(made.tasks > 200, "{made:?}");
    assert_eq!(made.flagged, 1);
    audit(&db.owner).await;
    add_up(&db.owner).await;
    let (days, ledger, used): (i64, Decimal, Decimal) = sqlx::query_as(
        "select count(distinct day), (
             select sum(amount_usd) from devart.charges where kind not in ('hold', 'release')
         ), sum(spent_usd)
         from devart.service_usage where day < (now() at time zone 'UTC')::date",
    )
    .fetch_one(&db.owner)
    .await?;
    assert_eq!((days, used), (14, ledger));
    let open: i64 = sqlx::query_scalar("select count(*) from devart.tasks where status <> 'DONE'")
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(open, 0);
    assert!(history::make(&mut session).await?.is_none(), "once");
    Ok(())
}
