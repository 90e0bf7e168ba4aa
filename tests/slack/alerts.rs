//! Alerts reach the channel of their project.

use super::*;
use crate::support::budget::{charge, service};

#[tokio::test]
async fn alerts_reach_only_their_projects_channel_in_order_despite_the_rate_limit() -> Result<()> {
    let db = Database::create().await?;
    let (slack, _bridge) = connect(&db).await?;
    Project::create(&db, "support").await?;
    sql(
        &db,
        "set devart.project = 'support'; select devart.set_slack_channel('C0SUPPORT00');
         select devart.emergency_stop(repeat('&', 1000)); select devart.resume_work()",
    )
    .await?;
    charge(
        &db.owner,
        service(&db.owner, "model", "10").await?,
        "10",
        None,
    )
    .await?;
    until(&db, "select count(*) = 0 from devart_private.outbox").await;

    let mut messages = slack.seen().messages;
    messages.sort_by_key(|it| it["channel"].to_string());
    let expected = [
        (CHANNELS[0], "spent 10.00 of 10.00 USD"),
        (CHANNELS[1], "The project support is stopped"),
        (CHANNELS[1], "The project support is resumed"),
    ];
    assert_eq!(messages.len(), expected.len(), "{messages:?}");
    for (message, (channel, text)) in messages.iter().zip(expected) {
        assert_eq!(message["channel"], channel);
        assert!(message["blocks"].to_string().contains(text), "{message}");
    }
    validate_with_sdk(&messages).await
}

#[tokio::test]
async fn a_channel_without_the_app_leaves_a_dead_letter_with_advice() -> Result<()> {
    let db = Database::create().await?;
    let (_slack, _bridge) = connect(&db).await?;
    sql(
        &db,
        "select devart.set_slack_channel('C0ELSEWHERE'); select devart.emergency_stop('test')",
    )
    .await?;
    until(
        &db,
        "select last_error like '%not_in_channel%/invite @devart%' from devart_private.outbox
         where buried_at is not null",
    )
    .await;
    Ok(())
}
