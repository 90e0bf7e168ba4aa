//! Runs the database's maintenance, and detects when it stalls. Safe in every replica: the database
//! lets one run at a time, and reports to the others when the last run succeeded.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use devart_kit::db::{OneTrip, Pool};
use devart_kit::health;
use tokio::time::MissedTickBehavior;
use tokio_util::sync::CancellationToken;

/// Maintenance is reported as stalled after this long without a complete run.
const LATE_AFTER: Duration = Duration::from_secs(60);

/// Runs the next steps. Each call is its own transaction.
const MAINTAIN: &str = "
    select (m ->> 'seconds_since_success')::double precision, m ? 'left'
    from devart_private.maintain() m";

/// A longer gap between two calls, beyond the interval, may have been an outage.
const LONGEST_GAP: Duration = Duration::from_secs(2);

/// The state of maintenance, as seen by this process.
pub struct Maintenance {
    /// The time between runs. If zero, this process neither runs nor monitors maintenance.
    interval: Duration,
    /// When any replica last completed a run. Initially the start time of this process.
    succeeded_at: Mutex<Instant>,
}

impl Maintenance {
    pub fn new(interval: Duration) -> Self {
        Self {
            interval,
            succeeded_at: Mutex::new(Instant::now()),
        }
    }

    /// The time since the last complete run, or `None` if maintenance is disabled in this process.
    pub fn known_age(&self) -> Option<Duration> {
        (!self.interval.is_zero()).then(|| self.age())
    }

    fn age(&self) -> Duration {
        let succeeded_at = self.succeeded_at.lock();
        succeeded_at
            .unwrap_or_else(PoisonError::into_inner)
            .elapsed()
    }

    /// The time since the last complete run, if maintenance has stalled.
    pub fn stands_still(&self) -> Option<Duration> {
        let age = self.known_age()?;
        (age > LATE_AFTER.max(self.interval * 3)).then_some(age)
    }

    fn was_done(&self, seconds_ago: f64) {
        let ago = Duration::try_from_secs_f64(seconds_ago).unwrap_or_default();
        let now = Instant::now();
        *self
            .succeeded_at
            .lock()
            .unwrap_or_else(PoisonError::into_inner) = now.checked_sub(ago).unwrap_or(now);
    }

    /// Runs maintenance at every interval until shutdown. Keeps retrying during a database outage,
    /// and logs each outage once.
    pub async fn run(&self, pool: Pool, shutdown: CancellationToken) {
        let mut ticks = tokio::time::interval(self.interval);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let (mut working, mut still, mut called_at) = (true, false, None);
        while shutdown.run_until_cancelled(ticks.tick()).await.is_some() {
            let result = maintain(&pool, self.interval, &mut called_at, &shutdown).await;
            report(&result, working);
            working = result.is_ok();
            if let Ok(seconds_ago) = result {
                self.was_done(seconds_ago);
            }
            let stands_still = self.stands_still();
            if let Some(age) = stands_still.filter(|_| !still) {
                tracing::error!("maintenance has not run for {age:?}");
            }
            still = stands_still.is_some();
        }
    }
}

/// Runs all steps, unless shutdown interrupts. Returns the seconds since the last complete run.
/// `called_at` is the start time of the last successful call.
async fn maintain(
    pool: &Pool,
    interval: Duration,
    called_at: &mut Option<Instant>,
    shutdown: &CancellationToken,
) -> Result<f64, sqlx::Error> {
    loop {
        if called_at.is_none_or(|it| it.elapsed() > interval + LONGEST_GAP) {
            extend_after_outage(pool, interval)
                .await
                .inspect_err(note)?;
        }
        let began_at = Instant::now();
        let answered = sqlx::query_as(MAINTAIN).fetch_one(OneTrip::Alone(pool));
        let (seconds_ago, is_any_left): (f64, bool) = answered.await.inspect_err(note)?;
        *called_at = Some(began_at);
        if !is_any_left || shutdown.is_cancelled() {
            return Ok(seconds_ago);
        }
    }
}

/// Prevents the next call from expiring leases and holds that could not be renewed in an outage.
async fn extend_after_outage(pool: &Pool, interval: Duration) -> Result<(), sqlx::Error> {
    let extend = sqlx::query_scalar::<_, i32>("select devart_private.extend_after_outage($1)");
    let extend = extend.bind(interval.as_secs_f64());
    match extend.fetch_one(OneTrip::Alone(pool)).await {
        Ok(0) => (),
        Ok(count) => tracing::info!("extended {count} leases and holds after an outage"),
        // A statement that always times out must not stop maintenance forever.
        Err(sqlx::Error::Database(error)) if error.code().as_deref() == Some("57014") => {
            tracing::error!(%error, "cannot extend leases after an outage: {error}");
        }
        Err(error) => return Err(error),
    }
    Ok(())
}

fn note(error: &sqlx::Error) {
    let database = error.as_database_error();
    if let Some(code) = database.and_then(|error| error.code()) {
        health::note_refusal(&code);
    }
}

fn report(result: &Result<f64, sqlx::Error>, worked_before: bool) {
    match result {
        Err(error) if worked_before => {
            tracing::warn!(%error, "maintenance cannot run, retrying at every interval: {error}");
        }
        Ok(_) if !worked_before => tracing::info!("maintenance is running again"),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overdue_maintenance_is_reported_as_stalled() {
        let maintenance = Maintenance::new(Duration::from_secs(1));
        assert!(maintenance.stands_still().is_none(), "a new process waits");
        maintenance.was_done(61.0);
        assert!(maintenance.stands_still().is_some());
        maintenance.was_done(5.0);
        assert!(maintenance.stands_still().is_none());
    }

    #[test]
    fn process_with_maintenance_off_reports_no_stall() {
        let maintenance = Maintenance::new(Duration::ZERO);
        maintenance.was_done(3600.0);
        assert!(maintenance.stands_still().is_none());
        let seldom = Maintenance::new(Duration::from_secs(600));
        seldom.was_done(900.0);
        assert!(seldom.stands_still().is_none(), "it is called that seldom");
    }
}
