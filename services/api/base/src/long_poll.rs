//! Long polls: claims wait here for tasks, without a database connection (docs/design/fleet.md).
//!
//! One query finds the lanes that have tasks. When a lane changes, it calls (wakes) the
//! longest-waiting claim that can serve it. For each claim that finds a task, the lane wakes two
//! more, if it still has tasks.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use devart_core::capabilities;
use devart_kit::db::Pool;
use devart_kit::listener::Wakeups;
use tokio::sync::{Notify, oneshot};
use tokio::time::{Instant, MissedTickBehavior};

use crate::data::fleet::{self, Claimant, ReadyLane};

/// Wake-ups may be lost, so the lanes are read at least this often.
pub const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// How many more claims are woken for each one that found a task.
const FAN_OUT: i32 = 2;

/// How many unchanged lanes that were already retried once are retried again per interval.
const RETRIES_PER_INTERVAL: usize = 10;

/// A slower query is followed by a pause of its own length, so that it cannot occupy a core.
const QUICK_QUERY: Duration = Duration::from_millis(3);
const LONGEST_PAUSE: Duration = Duration::from_millis(100);

/// The waiting claims of this process.
#[derive(Default)]
pub struct LongPoll {
    room: Mutex<Room>,
    read_again: Notify,
    waiting: Arc<()>,
}

#[derive(Default)]
struct Room {
    seats: Seats,
    last_ticket: u64,
    lanes: HashMap<i32, Lane>,
    /// The lanes were not read because no claim was waiting.
    is_stale: bool,
}

/// The waiting claims by ticket, and so in order of arrival. Each is woken with the lane's id.
type Seats = BTreeMap<u64, (Claimant, oneshot::Sender<i32>)>;

#[derive(Default)]
struct Lane {
    ready: ReadyLane,
    /// Claims that found tasks since the lanes were last read.
    finds: i32,
    /// A wake-up found no waiting claim, and goes to the next claim that can serve the lane.
    is_calling: bool,
    /// The time of the last retry since the lane changed.
    retried_at: Option<Instant>,
}

impl LongPoll {
    /// How many claims wait.
    pub fn waiting(&self) -> usize {
        Arc::strong_count(&self.waiting) - 1
    }

    /// Counts a claim as waiting, whether or not it is queued, until the result is dropped.
    pub fn enter(&self) -> Arc<()> {
        Arc::clone(&self.waiting)
    }

    /// Queues a claim for one wake-up.
    pub fn take_seat(&self, claimant: Claimant) -> Seat<'_> {
        let (sender, call) = oneshot::channel();
        let room = &mut *self.room();
        room.last_ticket += 1;
        let mut lanes = room.lanes.values_mut();
        if let Some(lane) = lanes.find(|it| it.is_calling && it.is_served_by(&claimant)) {
            lane.is_calling = false;
            let _ = sender.send(lane.ready.id);
        } else {
            room.seats.insert(room.last_ticket, (claimant, sender));
        }
        if std::mem::take(&mut room.is_stale) {
            self.read_again.notify_one();
        }
        Seat {
            long_poll: self,
            ticket: room.last_ticket,
            call,
            called_by: None,
        }
    }

    /// Reads the lanes and wakes claims. Never returns.
    pub async fn serve(&self, pool: &Pool, mut wakeups: Wakeups) {
        let mut ticks = tokio::time::interval(POLL_INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut is_failing = false;
        loop {
            let is_tick = tokio::select! {
                _ = ticks.tick() => true,
                () = wakeups.next() => false,
                () = self.read_again.notified() => false,
            };
            if self.room().rest_if_empty() {
                continue;
            }
            let started = Instant::now();
            let lanes = fleet::ready_lanes(pool).await;
            let was_failing = std::mem::replace(&mut is_failing, lanes.is_err());
            match lanes {
                Ok(lanes) => self.room().update(lanes, is_tick),
                Err(_) if was_failing => {}
                Err(error) => tracing::warn!(%error, "cannot look for tasks, retrying: {error}"),
            }
            if started.elapsed() > QUICK_QUERY {
                tokio::time::sleep(started.elapsed().min(LONGEST_PAUSE)).await;
            }
        }
    }

    /// Ignores poisoning, because a panic cannot leave the state inconsistent.
    fn room(&self) -> MutexGuard<'_, Room> {
        self.room.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Room {
    fn rest_if_empty(&mut self) -> bool {
        self.is_stale = self.seats.is_empty();
        if self.is_stale {
            self.lanes.clear();
        }
        self.is_stale
    }

    fn update(&mut self, lanes: Vec<ReadyLane>, is_tick: bool) {
        let mut before = std::mem::take(&mut self.lanes);
        let mut unchanged = Vec::new();
        for ready in lanes {
            let mut lane = before.remove(&ready.id).unwrap_or_default();
            let has_changed = lane.ready.tasks == 0 || lane.ready.fingerprint != ready.fingerprint;
            let calls = (std::mem::take(&mut lane.finds) * FAN_OUT).min(ready.tasks);
            lane.ready = ready;
            if has_changed || calls > 0 {
                lane.retried_at = None;
                for _ in 0..calls.max(1) {
                    lane.call(&mut self.seats);
                }
            } else if is_tick && !lane.is_calling {
                unchanged.push((lane.retried_at, lane.ready.id));
            }
            self.lanes.insert(lane.ready.id, lane);
        }
        self.retry(unchanged);
    }

    /// A task may have been locked, so each unchanged lane is retried once. Further retries are
    /// round-robin.
    fn retry(&mut self, mut lanes: Vec<(Option<Instant>, i32)>) {
        lanes.sort_unstable();
        let first_retries = lanes.partition_point(|(retried_at, _)| retried_at.is_none());
        for (_, id) in lanes.iter().take(first_retries + RETRIES_PER_INTERVAL) {
            if let Some(lane) = self.lanes.get_mut(id) {
                lane.retried_at = Some(Instant::now());
                lane.call(&mut self.seats);
            }
        }
    }
}

impl Lane {
    fn is_served_by(&self, claimant: &Claimant) -> bool {
        claimant.project_id == self.ready.project_id
            && capabilities::serves(
                &claimant.capabilities,
                claimant.takes_general_tasks,
                &self.ready.required_capabilities,
            )
    }

    fn call(&mut self, seats: &mut Seats) {
        if self.is_calling {
            return;
        }
        let first = seats.iter().find(|(_, seat)| self.is_served_by(&seat.0));
        let ticket = first.map(|(ticket, _)| *ticket);
        match ticket.and_then(|ticket| seats.remove(&ticket)) {
            Some((_, sender)) => _ = sender.send(self.ready.id),
            None => self.is_calling = true,
        }
    }
}

/// A place in the queue. If it is dropped without an outcome, its wake-up passes to another claim.
pub struct Seat<'a> {
    long_poll: &'a LongPoll,
    ticket: u64,
    call: oneshot::Receiver<i32>,
    called_by: Option<i32>,
}

impl Seat<'_> {
    /// Waits for the wake-up.
    pub async fn called(&mut self) {
        self.called_by = (&mut self.call).await.ok();
    }

    /// Reports that the claim found tasks. The lane may still have some, because the claim may not
    /// have taken all of them, or took them from another lane.
    pub fn found_tasks(mut self) {
        let mut room = self.long_poll.room();
        if let Some(lane) = self.called_by.take().and_then(|id| room.lanes.get_mut(&id)) {
            lane.finds += 1;
            self.long_poll.read_again.notify_one();
        }
    }

    /// Reports that the claim found nothing. Other claims would not either, so the wake-up is
    /// dropped.
    pub fn found_nothing(mut self) {
        self.called_by = None;
    }
}

impl Drop for Seat<'_> {
    fn drop(&mut self) {
        let room = &mut *self.long_poll.room();
        room.seats.remove(&self.ticket);
        let called_by = self.called_by.or(self.call.try_recv().ok());
        if let Some(lane) = called_by.and_then(|id| room.lanes.get_mut(&id)) {
            lane.call(&mut room.seats);
        }
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    fn seat<'a>(poll: &'a LongPoll, capability: &str) -> Seat<'a> {
        poll.take_seat(Claimant {
            capabilities: vec![capability.to_owned()],
            takes_general_tasks: true,
            ..Claimant::default()
        })
    }

    fn lane(id: i32, required: Option<&str>) -> ReadyLane {
        ReadyLane {
            id,
            required_capabilities: required.into_iter().map(str::to_owned).collect(),
            tasks: 5,
            ..ReadyLane::default()
        }
    }

    fn uncalled(poll: &LongPoll) -> Vec<u64> {
        poll.room().seats.keys().copied().collect()
    }

    #[test]
    fn lane_wakes_the_first_matching_claim_of_its_project() {
        let poll = LongPoll::default();
        let _seats = ["a", "b", "b", "c"].map(|it| seat(&poll, it));
        let mut foreign = lane(1, None);
        foreign.project_id = Uuid::max();
        poll.room().update(vec![foreign, lane(2, Some("b"))], false);
        assert_eq!(uncalled(&poll), [1, 3, 4]);
        poll.room().update(vec![lane(3, None)], false);
        assert_eq!(uncalled(&poll), [3, 4]);
    }

    #[test]
    fn general_lane_skips_an_agent_that_takes_no_general_tasks() {
        let poll = LongPoll::default();
        let _seats = [poll.take_seat(Claimant::default()), seat(&poll, "a")];
        poll.room().update(vec![lane(1, None)], false);
        assert_eq!(uncalled(&poll), [1]);
    }

    #[tokio::test]
    async fn hit_wakes_two_more_claims_and_a_miss_wakes_none() {
        let poll = LongPoll::default();
        let [mut first, mut second, _third, _fourth] = ["a"; 4].map(|it| seat(&poll, it));
        poll.room().update(vec![lane(1, None)], false);
        first.called().await;
        first.found_tasks();
        poll.room().update(vec![lane(1, None)], false);
        second.called().await;
        second.found_nothing();
        poll.room().update(vec![lane(1, None)], false);
        assert_eq!(uncalled(&poll), [4]);
    }

    #[tokio::test]
    async fn unused_wakeup_passes_to_another_claim_even_a_later_one() {
        let poll = LongPoll::default();
        let [gone, mut full] = ["a"; 2].map(|it| seat(&poll, it));
        poll.room().update(vec![lane(1, Some("a"))], false);
        drop(gone);
        full.called().await;
        drop(full);
        let _later = ["b", "a", "a"].map(|it| seat(&poll, it));
        assert_eq!(uncalled(&poll), [3, 5]);
    }

    #[test]
    fn lanes_that_nobody_can_empty_are_retried_once_and_then_a_few_at_a_time() {
        let poll = LongPoll::default();
        let _seats = ["a"; 200].map(|it| seat(&poll, it));
        for left in [150, 100, 90, 80] {
            let lanes = (0..50).map(|id| lane(id, None)).collect();
            poll.room().update(lanes, true);
            assert_eq!(uncalled(&poll).len(), left);
        }
    }
}
