//! The database calls for the bridge's own state and for the App's delivery log.

use devart_kit::db::OneTrip;
use serde_json::Value;
use time::OffsetDateTime;

use super::Store;
use crate::github::{Github, Identity};

/// The stored progress in the delivery log.
#[derive(sqlx::FromRow)]
pub struct Polling {
    pub polling_since: Option<OffsetDateTime>,
    pub polled_until: Option<OffsetDateTime>,
}

impl Store {
    /// Reports how the bridge is connected. `None` keeps the stored `is_polling` or `polled_until`.
    pub async fn report_bridge(
        &self,
        github: Option<&Github>,
        is_demo: bool,
        is_polling: Option<bool>,
        polled_until: Option<OffsetDateTime>,
    ) -> sqlx::Result<Polling> {
        sqlx::query_as(
            "select polling_since, polled_until
             from devart_private.report_github_bridge($1, $2, $3, $4, $5)",
        )
        .bind(match github.map(|it| it.identity) {
            None => "none",
            Some(Identity::Token) => "token",
            Some(Identity::App(_)) => "app",
        })
        .bind(is_demo)
        .bind(is_polling)
        .bind(polled_until)
        .bind(github.and_then(|it| it.downloads.git_url.split(['/', ':']).nth(3)))
        .fetch_one(OneTrip::Alone(&self.pool))
        .await
    }

    /// Returns the GUIDs of the listed events whose payloads are needed.
    pub async fn deliveries_to_read(&self, listed: &Value) -> sqlx::Result<Vec<String>> {
        sqlx::query_scalar("select devart_private.github_deliveries_to_read($1)")
            .bind(listed)
            .fetch_one(OneTrip::Alone(&self.pool))
            .await
    }

    /// Processes an event, or records why its payload is unavailable. A recorded event is skipped
    /// unless `is_repeat`.
    pub async fn receive_polled(
        &self,
        guid: &str,
        event: &str,
        payload: Result<&Value, &str>,
        is_repeat: bool,
    ) -> sqlx::Result<()> {
        sqlx::query("select devart_private.receive_polled_delivery($1, $2, $3, $4, $5)")
            .bind(guid)
            .bind(event)
            .bind(payload.ok())
            .bind(payload.err())
            .bind(is_repeat)
            .execute(OneTrip::Alone(&self.pool))
            .await
            .map(drop)
    }
}
