//! No event is lost when the sender or the database crashes.

use std::collections::BTreeSet;

use anyhow::Result;
use devart_stack::cluster::StopMode;

use super::receiver::Receiver;
use super::text;
use crate::support::cluster::{self, DATABASE};
use crate::support::notify;
use crate::support::wait::eventually;

#[tokio::test(flavor = "multi_thread")]
async fn a_thousand_events_arrive_across_a_kill_and_a_restart_of_postgres() -> Result<()> {
    let cluster = cluster::durable().await?;
    let receiver = Receiver::stalling_after(200).await?;
    let events = format!(
        "select devart.create_webhook_endpoint('{}', '{{task.*}}');
         select count(devart.cancel_task((devart.create_task('t' || n)).id))
         from generate_series(1, 1000) n",
        receiver.url(200)
    );
    cluster.psql(DATABASE, &events)?;
    let url = cluster.bridge_url("notify", DATABASE);
    let first = notify::start(&url, &[]).await?;
    receiver.wait_for(201).await;
    first.kill();

    let _second = notify::start(&url, &[]).await?;
    receiver.release(300);
    receiver.wait_for(501).await;
    tokio::task::block_in_place(|| cluster.restart(StopMode::Immediate))?;
    receiver.release(10_000);
    eventually("every message is recorded as delivered", async || {
        let delivered = "select count(*) from devart_private.webhook_messages
                         where next_attempt_at is null and failures = 0";
        (cluster.psql(DATABASE, delivered).ok()?.trim() == "1000").then_some(())
    })
    .await;
    let requests = receiver.requests();
    for member in ["/headers/webhook-id", "/event/data/task_id"] {
        let values = requests.iter().filter_map(|it| it.pointer(member));
        assert_eq!(values.map(text).collect::<BTreeSet<_>>().len(), 1000);
    }
    Ok(())
}
