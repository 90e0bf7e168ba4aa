//! The rounds of one claim. Each round picks tasks, leases them and reserves their money.

use std::collections::{HashMap, HashSet};

use devart_core::claim_round::{Start, Tally};
use devart_core::cursor::{Position, Queue};
use pgrx::datum::Uuid;

use super::claimed::{Claimed, ClaimedTask, claimed_columns};
use super::fail_unclaimable::{self, Handed};
use super::queue::{self, Picked, Search};
use super::suspects::Suspects;
use super::worker::Worker;
use super::{batch, concurrency_keys};
use crate::money::deferrals;
use crate::pg::spi::{Session, statement};
use crate::row_reader::RowReader;
use crate::stops::Lines;

statement!(
    DEFER,
    "select devart_private.defer_tasks($1)",
    [UUIDARRAYOID]
);
statement!(
    CLAIM,
    concat!(include_str!("claim.sql"), claimed_columns!()),
    [TIDARRAYOID, UUIDOID, FLOAT8OID, UUIDOID]
);

/// The parameters of a claim.
pub struct Wanted {
    pub max_tasks: usize,
    pub claim_key: Option<Uuid>,
    /// The tasks that this agent recently declined.
    pub declined: HashSet<Uuid>,
}

/// The progress of a claim.
pub struct Round<'a> {
    wanted: &'a Wanted,
    pub claimed: Vec<ClaimedTask>,
    /// The queues and positions of the tasks that left their queues.
    pub taken: Vec<(Queue, Position)>,
    tally: Tally<Uuid>,
    stopped_lines: Lines,
}

impl<'a> Round<'a> {
    pub fn new(wanted: &'a Wanted) -> Self {
        Round {
            wanted,
            claimed: Vec::new(),
            taken: Vec::new(),
            tally: Tally::new(wanted.max_tasks),
            stopped_lines: Lines::default(),
        }
    }

    /// Runs one round for the tasks that are still missing. Returns whether to run another.
    pub fn next(
        &mut self,
        session: &Session,
        worker: &Worker,
        start: &dyn Fn(Queue) -> Position,
    ) -> bool {
        let deferrals = deferrals::current();
        let mut picks = queue::pick(
            session,
            &Search {
                lanes: &worker.lanes,
                start,
                wanted: self.tally.missing(),
                unwanted_services: self.tally.unwanted(),
                declined: &self.wanted.declined,
                suspects: &Suspects::new(session, worker),
                deferrals: &deferrals,
                aging_us: worker.aging_us,
                stops: &worker.stops,
                stopped_lines: &self.stopped_lines,
            },
        );
        let is_overtaken = picks.overtaken && picks.tasks.is_empty();
        // Take the slots first, so that a key's queue cannot park a task that was picked.
        picks.tasks.retain(|pick| self.admit(session, pick));
        self.defer(session, &picks.deferred);
        if is_overtaken {
            return self.tally.after_overtaken();
        }
        self.hand_out(session, worker, &picks.tasks);
        self.tally.after_look()
    }

    /// Whether the task has no concurrency key, or has now taken a slot of it.
    fn admit(&mut self, session: &Session, pick: &Picked) -> bool {
        let may_start =
            !pick.has_concurrency_key || concurrency_keys::take_slot(session, pick.task_id);
        if !may_start {
            self.tally.set_aside();
        }
        may_start
    }

    /// Removes tasks from their queues until the deferral of their services ends.
    fn defer(&mut self, session: &Session, picks: &[Picked]) {
        if picks.is_empty() {
            return;
        }
        let ids: Vec<Uuid> = picks.iter().map(|pick| pick.task_id).collect();
        DEFER.with(|statement| statement.rows(session, &[ids.into()]).len());
        self.taken
            .extend(picks.iter().map(|pick| (pick.queue, pick.ready_at)));
    }

    fn hand_out(&mut self, session: &Session, worker: &Worker, picks: &[Picked]) {
        if picks.is_empty() {
            return;
        }
        let turns: HashMap<Uuid, usize> = picks.iter().map(|pick| pick.task_id).zip(0..).collect();
        CLAIM.with(|statement| {
            let arguments = [
                picks
                    .iter()
                    .map(|pick| pick.place)
                    .collect::<Vec<_>>()
                    .into(),
                worker.agent_id.into(),
                worker.lease_seconds.into(),
                self.wanted.claim_key.into(),
            ];
            let rows = batch::gather(session, picks.len(), || statement.rows(session, &arguments));
            // An update returns rows in no particular order, so restore the order of the picks.
            let mut by_turn: Vec<(usize, Claimed)> = rows
                .iter()
                .map(|row| Claimed::read(&mut RowReader::of(&row)))
                .map(|task| (turns[&task.task_id], task))
                .collect();
            by_turn.sort_by_key(|(turn, _)| *turn);
            for (turn, task) in by_turn {
                self.add(session, worker, task, &picks[turn]);
            }
        });
    }

    fn add(&mut self, session: &Session, worker: &Worker, task: Claimed, pick: &Picked) {
        let may_wait = self.tally.may_wait();
        let handed = fail_unclaimable::hand_out(session, &task, worker.agent_id, may_wait);
        if !matches!(handed, Handed::Back) {
            self.taken.push((pick.queue, pick.ready_at));
        } else if pick.has_concurrency_key {
            concurrency_keys::return_slot(session, pick.task_id, may_wait);
        }
        self.count(&task, &handed);
        if let Handed::Out(hold_id) = handed {
            self.claimed.push(task.handed_out(pick.trust, hold_id));
        }
    }

    fn count(&mut self, task: &Claimed, handed: &Handed) {
        let start = match handed {
            Handed::Out(None) => None,
            Handed::Out(Some(_)) => Some(Start::Started),
            Handed::Parked => Some(Start::Parked),
            Handed::Back => Some(Start::GivenBack),
            Handed::Aside => return self.tally.set_aside(),
        };
        if let (Some(start), Some((service_id, _))) = (start, task.cost()) {
            self.tally.tried(service_id, start);
        }
        if matches!(handed, Handed::Out(_)) {
            self.tally.claimed();
        }
    }
}
