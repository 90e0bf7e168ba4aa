//! Waits until a transaction is visible. Replication reports a commit shortly before other sessions
//! can see it, and some checks read the rows that it wrote.

use std::time::Duration;

use devart_kit::db::{self, OneTrip, Pool};

const FIRST_PAUSE: Duration = Duration::from_millis(1);
/// Bounds the wait, which could be endless while a synchronous standby is down.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Waits until all of these transactions are visible, or the timeout passes.
///
/// # Errors
/// When the database is unavailable.
pub async fn until_seen(pool: &Pool, transactions: &[u32]) -> sqlx::Result<()> {
    let (mut pause, mut waited) = (FIRST_PAUSE, Duration::ZERO);
    while waited < TIMEOUT {
        let snapshot: String = db::retrying(pool, || {
            sqlx::query_scalar("select pg_current_snapshot()::text").fetch_one(OneTrip::Alone(pool))
        })
        .await?;
        if transactions.iter().all(|id| is_seen(&snapshot, *id)) {
            return Ok(());
        }
        tokio::time::sleep(pause).await;
        waited += pause;
        pause *= 2;
    }
    tracing::warn!("a committed transaction is not visible yet");
    Ok(())
}

/// Whether a transaction is visible in a snapshot of the form `xmin:xmax:xid,xid`. All transactions
/// before `xmax` have ended, except the listed ones. Replication reports only the low 32 bits of an
/// ID.
fn is_seen(snapshot: &str, transaction: u32) -> bool {
    let mut parts = snapshot.splitn(3, ':').skip(1);
    let to: u64 = parts.next().and_then(|it| it.parse().ok()).unwrap_or(0);
    let running = parts.next().unwrap_or_default().split(',');
    let (distance, lower) = (transaction.wrapping_sub(to as u32), |id: u64| id as u32);
    // Compare with wraparound: up to half the ID space behind `xmax` counts as before it.
    let is_before = distance > u32::MAX / 2;
    let mut running = running.filter_map(|id| id.parse().ok());
    is_before && !running.any(|id| lower(id) == transaction)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_transaction_is_seen_once_no_snapshot_lists_it() {
        for (snapshot, transaction, expected) in [
            ("10:20:12,15", 9, true),
            ("10:20:12,15", 13, true),
            ("10:20:12,15", 15, false),
            ("10:20:12,15", 20, false),
            ("10:20:12,15", 21, false),
            ("10:10:", 9, true),
            // Numbers go round.
            ("4294967290:4294967300:4294967298", 2, false),
            ("4294967290:4294967300:4294967298", 3, true),
            ("4294967290:4294967300:4294967298", 4, false),
            ("4294967290:4294967300:4294967298", u32::MAX, true),
        ] {
            assert_eq!(
                is_seen(snapshot, transaction),
                expected,
                "{snapshot} {transaction}"
            );
        }
    }
}
