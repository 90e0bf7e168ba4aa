//! Slack links and channels.

use sqlx::PgConnection;

use super::model::SlackStatus;
use crate::telegram::model::LinkCode;

pub async fn status(db: &mut PgConnection) -> sqlx::Result<SlackStatus> {
    sqlx::query_as("select * from devart.slack_status()")
        .fetch_one(db)
        .await
}

pub async fn set_channel(db: &mut PgConnection, channel: Option<&str>) -> sqlx::Result<()> {
    sqlx::query("select devart.set_slack_channel($1)")
        .bind(channel)
        .execute(db)
        .await
        .map(drop)
}

pub async fn create_link_code(db: &mut PgConnection) -> sqlx::Result<LinkCode> {
    sqlx::query_as("select code, expires_at from devart.create_slack_link_code()")
        .fetch_one(db)
        .await
}

pub async fn unlink(db: &mut PgConnection) -> sqlx::Result<()> {
    sqlx::query("select devart.unlink_slack()")
        .execute(db)
        .await
        .map(drop)
}
