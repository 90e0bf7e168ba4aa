//! Turning off the topic of a destination that is not configured.

use std::time::Duration;

use devart_kit::db::OneTrip;
use devart_kit::sidecar::Sidecar;

/// Stops the database from queueing messages for `topic`. Waits while the database is unavailable.
pub async fn unregister(sidecar: &Sidecar, topic: &str) {
    let retrying = async {
        while let Err(error) = sqlx::query("select devart_private.unregister_topic($1)")
            .bind(topic)
            .execute(OneTrip::Alone(&sidecar.database.pool))
            .await
        {
            tracing::warn!(topic, %error, "cannot disable the topic {topic}, retrying");
            tokio::time::sleep(Duration::from_secs(5)).await;
        }
    };
    sidecar.shutdown.run_until_cancelled(retrying).await;
}
