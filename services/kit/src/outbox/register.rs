//! Enabling a topic. The database writes no messages for a topic until a bridge registers it.

use tokio::time::{Duration, sleep};

use super::options::DATABASE_BACKOFF;
use super::store::is_refusal;
use crate::db::{OneTrip, Pool};

/// Enables `topic`, retrying while the database is unavailable. If the login may not deliver the
/// topic this does nothing: the worker's first claim reports that error.
pub async fn register_topic(pool: &Pool, topic: &str) {
    let mut failures: u32 = 0;
    loop {
        let registered = sqlx::query("select devart_private.register_topic($1)")
            .bind(topic)
            .execute(OneTrip::Alone(pool))
            .await;
        let Some(error) = registered.err().filter(|error| !is_refusal(error)) else {
            return;
        };
        let pause = DATABASE_BACKOFF.delay_seconds(failures, rand::random());
        tracing::warn!(topic, %error, "cannot enable the topic {topic}, retrying in {pause:.1} s");
        sleep(Duration::from_secs_f64(pause)).await;
        failures = failures.saturating_add(1);
    }
}
