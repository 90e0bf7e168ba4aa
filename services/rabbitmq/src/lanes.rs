//! Ensures that every lane has a queue, and every waiting task has a notification.
//!
//! Notifications can be missing if the bridge was enabled after tasks were created, the broker lost
//! its queues, an agent consumed a lane that it cannot serve, or a message expired. So the
//! database's lanes are compared with the queues on each connection and periodically. A lane whose
//! queue is deleted is checked immediately.

use std::collections::HashSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::Context;
use devart_kit::db::{self, OneTrip, Pool};
use devart_kit::outbox::{OutboxHandler, register_topic};
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until, timeout};
use tokio_util::task::AbortOnDropHandle;

use crate::connection::{Broker, BrokerWatch};
use crate::deletions::Deletions;
use crate::failure::{Harm, harm};
use crate::handler::TaskMessages;
use crate::route::Route;
use crate::topology::Found;

/// A task that has waited this long while its queue is empty has lost its notification.
const WAITING_SECONDS: f64 = 60.0;

/// The timeout for a check. It is long, because republishing for a million waiting tasks is slow.
const CHECK_TIMEOUT: Duration = Duration::from_secs(300);

/// Lanes are republished in batches of this size, so that the first does not wait for the last.
const LANES_AT_ONCE: usize = 100;

/// The delay after a failed check, for example while the database is unavailable.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The lanes whose queues were lost and need their notifications republished.
#[derive(Clone, Default)]
pub struct LostLanes(Arc<Lost>);

#[derive(Default)]
struct Lost {
    lanes: Mutex<HashSet<String>>,
    /// Whether messages of any lane may have been lost.
    all: AtomicBool,
    reported: Notify,
}

impl LostLanes {
    /// Marks a lane for republishing.
    pub fn report(&self, lane: String) {
        self.with(|lanes| lanes.insert(lane));
        self.0.reported.notify_one();
    }

    /// Marks all lanes, for when it is unknown which ones lost messages.
    pub fn report_all(&self) {
        self.0.all.store(true, Ordering::Relaxed);
        self.0.reported.notify_one();
    }

    /// Reconciles the marks with the current `lanes`. Drops the `reported` lanes that do not exist,
    /// and expands a report of all lanes.
    fn settle(&self, lanes: &[Lane], reported: &HashSet<String>) {
        let there: HashSet<&str> = lanes.iter().map(|it| it.routing_key.as_str()).collect();
        let is_all = self.0.all.swap(false, Ordering::Relaxed);
        self.with(|lost| {
            lost.retain(|it| there.contains(it.as_str()) || !reported.contains(it));
            if is_all {
                lost.extend(there.iter().map(|it| (*it).to_owned()));
            }
        });
    }

    fn with<T>(&self, action: impl FnOnce(&mut HashSet<String>) -> T) -> T {
        action(&mut self.0.lanes.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// Reconciles lanes and queues until it is dropped.
pub struct LaneKeeper {
    lost: LostLanes,
    _task: AbortOnDropHandle<()>,
}

impl LaneKeeper {
    /// A handle for reporting lost lanes.
    pub fn lost(&self) -> LostLanes {
        self.lost.clone()
    }
}

/// Compares lanes and queues on each connection and then every `interval`.
pub fn keep(pool: Pool, brokers: BrokerWatch, interval: Duration) -> LaneKeeper {
    let lost = LostLanes::default();
    let keeper = Lanes {
        pool,
        lost: lost.clone(),
        compared: None,
    };
    LaneKeeper {
        lost,
        _task: AbortOnDropHandle::new(tokio::spawn(keeper.run(brokers, interval))),
    }
}

struct Lanes {
    pool: Pool,
    lost: LostLanes,
    /// The lanes at the last comparison on this connection. A newer lane's first notifications are
    /// still in flight, so its missing queue was never lost.
    compared: Option<HashSet<String>>,
}

/// The event that ended the wait between two full comparisons.
enum Waited {
    /// The next comparison is due.
    Enough,
    /// The connection was replaced or lost.
    Connected,
    /// Queues of these lanes were deleted.
    Deleted(HashSet<String>),
}

#[derive(sqlx::FromRow)]
struct Lane {
    routing_key: String,
    has_waiting: bool,
}

impl Lanes {
    async fn run(mut self, mut brokers: BrokerWatch, interval: Duration) {
        // Until the topic is enabled, the first check could not notify agents of waiting tasks.
        register_topic(&self.pool, TaskMessages::TOPIC).await;
        let mut deletions = Deletions::default();
        loop {
            let broker = brokers.borrow_and_update().clone();
            let pause = match &broker {
                None => interval,
                Some(broker) => {
                    // Subscribe before comparing, so that a concurrent deletion is noticed.
                    deletions.follow(broker).await;
                    self.look(broker, interval, None).await
                }
            };
            let mut look_at = Instant::now() + pause;
            loop {
                match self.wait(&mut brokers, &mut deletions, look_at).await {
                    Waited::Enough => break,
                    Waited::Connected => {
                        self.compared = None;
                        break;
                    }
                    Waited::Deleted(lanes) => {
                        if let Some(broker) = &broker {
                            let again = self.look(broker, interval, Some(&lanes)).await;
                            look_at = look_at.min(Instant::now() + again);
                        }
                    }
                }
            }
            if brokers.has_changed().is_err() {
                return;
            }
        }
    }

    async fn wait(
        &self,
        brokers: &mut BrokerWatch,
        deletions: &mut Deletions,
        look_at: Instant,
    ) -> Waited {
        tokio::select! {
            // A connection change takes priority over the other events.
            biased;
            // This also fires when the sender is dropped.
            _ = brokers.changed() => Waited::Connected,
            () = self.lost.0.reported.notified() => Waited::Enough,
            () = sleep_until(look_at) => Waited::Enough,
            lanes = deletions.next() => Waited::Deleted(lanes),
        }
    }

    /// Compares all lanes, or the given ones, with their queues. Returns the delay until the next
    /// comparison.
    async fn look(
        &mut self,
        broker: &Broker,
        interval: Duration,
        lanes: Option<&HashSet<String>>,
    ) -> Duration {
        match self.check_in_time(broker, lanes).await {
            Ok(()) => interval,
            Err(error) => {
                tracing::warn!(%error, "cannot compare lanes and queues: {error}");
                RETRY_INTERVAL
            }
        }
    }

    /// Adds a timeout, because a broker does not respond during a memory or disk alarm.
    async fn check_in_time(
        &mut self,
        broker: &Broker,
        lanes: Option<&HashSet<String>>,
    ) -> anyhow::Result<()> {
        timeout(CHECK_TIMEOUT, self.check(broker, lanes))
            .await
            .context("no answer")?
    }

    async fn check(
        &mut self,
        broker: &Broker,
        only: Option<&HashSet<String>>,
    ) -> anyhow::Result<()> {
        // Snapshot the reports first, because a lane created and lost after the query is not in
        // `lanes`.
        let reported = self.lost.with(|lost| lost.clone());
        let lanes = self.lanes().await?;
        match only {
            None => {
                self.lost.settle(&lanes, &reported);
                let keys = lanes.iter().map(|lane| lane.routing_key.clone()).collect();
                let count = lanes.len();
                let mut unusable = self.compare(broker, lanes).await?;
                self.compared = Some(keys);
                metrics::gauge!("devart_rabbitmq_unusable_queues").set(unusable.len() as f64);
                let is_all = unusable.len() == count;
                broker.set_lane_error(unusable.pop().filter(|_| is_all));
                self.remove_retired(broker).await
            }
            Some(only) => {
                // These lanes had a queue, even if they are newer than the last comparison.
                if let Some(compared) = &mut self.compared {
                    compared.extend(only.iter().cloned());
                }
                let wanted = |lane: &Lane| only.contains(&lane.routing_key);
                let lanes = lanes.into_iter().filter(wanted).collect();
                self.compare(broker, lanes).await.map(drop)
            }
        }
    }

    async fn lanes(&self) -> sqlx::Result<Vec<Lane>> {
        sqlx::query_as("select routing_key, has_waiting from devart_private.task_lanes($1)")
            .bind(WAITING_SECONDS)
            .fetch_all(OneTrip::Alone(&self.pool))
            .await
    }

    /// Declares missing queues and republishes missing notifications. Returns the broker's error
    /// for each queue that cannot be used.
    async fn compare(&self, broker: &Broker, lanes: Vec<Lane>) -> anyhow::Result<Vec<String>> {
        let mut unusable = Vec::new();
        let mut uninvited = Vec::new();
        for lane in lanes {
            let route = Route::Lane(lane.routing_key.clone());
            let found = match broker.topology.look_at(&route).await {
                Ok(found) => found,
                // One bad queue must not block the other lanes.
                Err(error) if harm(&error, broker.is_connected()) != Harm::Connection => {
                    unusable.push(error.to_string());
                    let queue = route.queue();
                    tracing::warn!(queue, %error, "the queue {queue} cannot be used: {error}");
                    continue;
                }
                Err(error) => return Err(error.into()),
            };
            if found == Found::Missing && self.had_queue(&lane.routing_key) {
                // Mark the lane until it is republished, since the next check will find the queue.
                self.lost.with(|lost| lost.insert(lane.routing_key.clone()));
            }
            // Unmark before republishing, so that a concurrent report triggers another round.
            let is_lost = self.lost.with(|lost| lost.remove(&lane.routing_key));
            let is_empty = found == Found::Existing { messages: 0 };
            if is_lost || (is_empty && lane.has_waiting) {
                uninvited.push(lane.routing_key);
            }
            if uninvited.len() == LANES_AT_ONCE {
                self.invite(std::mem::take(&mut uninvited)).await?;
            }
        }
        self.invite(uninvited).await?;
        Ok(unusable)
    }

    /// Whether the lane had a queue before. On a new connection that is unknown, so it is assumed.
    fn had_queue(&self, lane: &str) -> bool {
        let compared = self.compared.as_ref();
        compared.is_none_or(|lanes| lanes.contains(lane))
    }

    /// Deletes the queues of retired lanes once they are empty and unused.
    async fn remove_retired(&self, broker: &Broker) -> anyhow::Result<()> {
        let retired: Vec<String> = sqlx::query_scalar("select devart_private.retired_lanes()")
            .fetch_all(OneTrip::Alone(&self.pool))
            .await?;
        let mut gone = Vec::new();
        for lane in retired {
            match broker.topology.remove_unused(&lane).await {
                Ok(true) => gone.push(lane),
                Ok(false) => {}
                Err(error) if harm(&error, broker.is_connected()) != Harm::Connection => {
                    tracing::warn!(lane, %error, "cannot delete the queue of lane {lane}: {error}");
                }
                Err(error) => return Err(error.into()),
            }
        }
        if !gone.is_empty() {
            sqlx::query("select devart_private.forget_retired_lanes($1)")
                .bind(&gone)
                .execute(OneTrip::Alone(&self.pool))
                .await?;
        }
        // A lane that came back during the deletion may have lost a message with its queue.
        for lane in gone {
            self.lost.report(lane);
        }
        Ok(())
    }

    /// Republishes notifications for these lanes. On an error they are marked as lost for a retry.
    async fn invite(&self, lanes: Vec<String>) -> anyhow::Result<()> {
        if lanes.is_empty() {
            return Ok(());
        }
        let invited = self.invite_now(&lanes).await;
        match invited {
            Ok(0) => {}
            Ok(count) => tracing::info!(
                count,
                "republished notifications for {count} waiting tasks of {} lanes",
                lanes.len()
            ),
            Err(error) => {
                self.lost.with(|lost| lost.extend(lanes));
                return Err(error);
            }
        }
        Ok(())
    }

    async fn invite_now(&self, lanes: &[String]) -> anyhow::Result<i64> {
        let mut transaction = db::begin(&self.pool).await?;
        // Match CHECK_TIMEOUT, so that an abandoned query does not overlap with the next one.
        sqlx::query("set local statement_timeout = '300s'")
            .execute(&mut *transaction)
            .await?;
        let count = sqlx::query_scalar("select devart_private.invite_waiting_tasks($1)")
            .bind(lanes)
            .fetch_one(&mut *transaction)
            .await?;
        transaction.commit().await?;
        Ok(count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lanes(keys: &[&str]) -> Vec<Lane> {
        let lane = |key: &&str| Lane {
            routing_key: (*key).to_owned(),
            has_waiting: false,
        };
        keys.iter().map(lane).collect()
    }

    fn lost(lost: &LostLanes) -> Vec<String> {
        let mut keys: Vec<_> = lost.with(|it| it.iter().cloned().collect());
        keys.sort();
        keys
    }

    #[test]
    fn deleted_lane_is_forgotten_and_a_new_lane_is_kept() {
        let reports = LostLanes::default();
        reports.report("todo.gone".to_owned());
        reports.report("todo.there".to_owned());
        let reported = reports.with(|it| it.clone());
        reports.report("todo.new".to_owned());
        reports.settle(&lanes(&["todo", "todo.there"]), &reported);
        assert_eq!(lost(&reports), ["todo.new", "todo.there"]);
    }

    #[test]
    fn loss_of_a_shared_queue_reports_every_lane_lost_once() {
        let reports = LostLanes::default();
        reports.report_all();
        let there = lanes(&["todo", "todo.a"]);
        reports.settle(&there, &HashSet::new());
        assert_eq!(lost(&reports), ["todo", "todo.a"]);
        reports.with(HashSet::clear);
        reports.settle(&there, &HashSet::new());
        assert_eq!(lost(&reports), [""; 0]);
    }
}
