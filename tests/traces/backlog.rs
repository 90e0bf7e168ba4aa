//! A backend that is down.

use super::*;
use crate::support::wait::eventually;

#[tokio::test]
async fn traces_outlast_an_outage_of_the_backend_and_a_killed_exporter() -> Result<()> {
    let (db, collector) = (Database::create().await?, Collector::start().await?);
    collector.state().is_down = true;
    let first = exporter(&db, &collector.url, "").await?;
    queue::create_many(&db.owner, 20).await?;
    let claims = queue::claim_batch(&db.owner, db.agent(&[]).await?.id, 20).await?;
    queue::complete_batch(&db.owner, &claims).await?;
    eventually("a retry", async || {
        (collector.state().refusals > 1).then_some(())
    })
    .await;
    first.kill();

    sql(
        &db,
        "update devart_private.outbox set lease_token = null, lease_expires_at = null",
    )
    .await?;
    let _second = exporter(&db, &collector.url, "").await?;
    collector.state().is_down = false;
    all_exported(&db).await;
    assert_eq!(named(&collector.spans().await?, "task ").len(), 20);
    Ok(())
}

#[tokio::test]
async fn the_backlog_keeps_the_newest_records_and_ends_with_the_setting() -> Result<()> {
    let db = Database::create().await?;
    db.set("outbox_topics", json!(["notify.trace"])).await?;
    sql(
        &db,
        "insert into devart_private.outbox (topic, payload)
         select 'notify.trace', jsonb_build_object('n', n) from generate_series(1, 50010) n",
    )
    .await?;
    assert_eq!(db.maintain().await?["traces_dropped"], 10);
    until(
        &db,
        "select min((payload -> 'n')::int) = 11 from devart_private.outbox",
    )
    .await;

    let _without_endpoint = notify::start(&db.bridge_url("notify"), &[]).await?;
    until(
        &db,
        "select not devart_private.setting('outbox_topics') ? 'notify.trace'
            and not exists (select from devart_private.outbox)",
    )
    .await;
    Ok(())
}
