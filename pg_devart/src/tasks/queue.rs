//! Scans the queues for an agent's next tasks, and locks them.

use std::cell::Cell;
use std::collections::HashSet;
use std::rc::Rc;

use devart_core::aging::{self, Head};
use devart_core::cursor::{Position, Queue};
use devart_core::status::{TaskPriority, TaskTrust};
use pgrx::datum::{TimestampWithTimeZone, Uuid};
use pgrx::prelude::*;

use super::passed_over::{self, DeferredWalk};
use super::runs::Over;
use super::suspects::Suspects;
use super::{concurrency_keys, trust};
use crate::money::deferrals::Deferrals;
use crate::pg::clock;
use crate::pg::index::{Found, Index, Key, Locked, Purpose, Scan};
use crate::pg::labels;
use crate::pg::spi::Session;
use crate::projects;
use crate::stops::{InForce, Lines, Work};

/// The waiting tasks by lane, priority and the time at which they became ready.
const WAITING: Index = Index {
    schema: c"devart",
    table: c"tasks",
    name: c"tasks_claim_idx",
};
/// The most tasks of deferred services that one scan removes from the queues. maintain() removes
/// the rest.
const MAX_DEFERRED: usize = 100;
/// The number of priorities. They are numbered from 1.
const PRIORITIES: usize = TaskPriority::ALL.len();

thread_local! {
    /// The queue that came first in this session's last claim, and probably will again.
    static LAST_FIRST: Cell<Option<Queue>> = const { Cell::new(None) };
}

/// The parameters of a search.
pub struct Search<'a> {
    /// The lanes that the agent can serve.
    pub lanes: &'a [i32],
    /// Returns the position at which to start scanning each queue.
    pub start: &'a dyn Fn(Queue) -> Position,
    /// How many tasks to take at most.
    pub wanted: usize,
    /// Services whose costly tasks are skipped.
    pub unwanted_services: &'a [Uuid],
    /// Tasks that the agent declined, which are skipped.
    pub declined: &'a HashSet<Uuid>,
    pub suspects: &'a Suspects<'a>,
    /// The deferred services.
    pub deferrals: &'a Rc<Deferrals>,
    /// The waiting time that raises a task by one priority level, in microseconds.
    pub aging_us: i64,
    /// The stops in force, whose tasks are skipped.
    pub stops: &'a Rc<InForce>,
    pub stopped_lines: &'a Lines,
}

/// A task that was found and locked.
pub struct Picked {
    pub task_id: Uuid,
    /// Its `ctid`.
    pub place: pg_sys::ItemPointerData,
    pub trust: TaskTrust,
    pub has_concurrency_key: bool,
    pub queue: Queue,
    pub ready_at: Position,
}

/// The result of a search.
#[derive(Default)]
pub struct Picks {
    /// The locked tasks, most urgent first.
    pub tasks: Vec<Picked>,
    /// Locked tasks to remove from their queues, because their services are deferred.
    pub deferred: Vec<Picked>,
    /// Another transaction changed a task during the scan, so a new scan may find more.
    pub overtaken: bool,
}

impl Picks {
    fn put(&mut self, is_deferred: bool, picked: Picked) {
        match is_deferred {
            true => self.deferred.push(picked),
            false => self.tasks.push(picked),
        }
    }
}

/// Locks the most urgent tasks, skipping those that other transactions have locked.
pub fn pick(session: &Session, search: &Search) -> Picks {
    WAITING.scan(session, Purpose::Lock, 3, |scan| {
        let priorities = priority_values(scan);
        let queues = queues(search.lanes);
        let head = |queue: &Queue| head_of(scan, search, &priorities, *queue);
        let mut heads: Vec<Head> = queues.iter().filter_map(head).collect();
        // Sort first, so that ties do not depend on the previous claim.
        heads.sort_by_key(|head| head.queue);
        aging::sort(&mut heads, clock::transaction_start_us(), search.aging_us);
        LAST_FIRST.set(heads.first().map(|head| head.queue));
        // The scan is already positioned at the head of the last queue that it probed.
        let mut stands_at = queues.last().copied();
        let mut picks = Picks::default();
        let mut over = Over::new(session);
        for head in heads {
            if picks.tasks.len() >= search.wanted {
                break;
            }
            if stands_at.take() != Some(head.queue) {
                scan.seek(&keys(&priorities, head.queue, head.ready_at));
            }
            take_from_queue(scan, search, head.queue, &mut over, &mut picks);
        }
        picks
    })
}

fn priority_values(scan: &Scan) -> [pg_sys::Oid; PRIORITIES] {
    let sql_type = scan.enumeration_of(c"priority");
    std::array::from_fn(|index| labels::oid(sql_type, TaskPriority::ALL[index].as_c_str()))
}

fn keys(
    priorities: &[pg_sys::Oid; PRIORITIES],
    (lane, priority): Queue,
    from: Position,
) -> [Key; 3] {
    let from: TimestampWithTimeZone = from
        .try_into()
        .expect("positions come from timestamps or are minus infinity");
    [
        Key::equals(lane),
        Key::equals(priorities[priority as usize - 1]),
        Key::at_least(from),
    ]
}

/// Returns the queues of these lanes. The most likely one comes last, which saves a seek.
fn queues(lanes: &[i32]) -> Vec<Queue> {
    let of_lane = |&lane| (1..=PRIORITIES as i16).map(move |priority| (lane, priority));
    let mut queues: Vec<Queue> = lanes.iter().flat_map(of_lane).collect();
    let likely = LAST_FIRST.get();
    queues.sort_by_key(|queue| Some(*queue) == likely);
    queues
}

/// Returns the oldest task of a queue that is not stopped, even if it is locked. This is used only
/// to rank the queues. Leaves the scan positioned at that task.
fn head_of(
    scan: &mut Scan,
    search: &Search,
    priorities: &[pg_sys::Oid; PRIORITIES],
    queue: Queue,
) -> Option<Head> {
    let behind = passed_over::position_behind_deferred(search.deferrals, queue);
    let start = (search.start)(queue).max(behind);
    let ready_at = match search.stops.is_empty() {
        true => {
            scan.seek(&keys(priorities, queue, start));
            peek(scan.next()?)
        }
        false => first_not_stopped(scan, search, priorities, (queue, start))?,
    };
    Some(Head { queue, ready_at })
}

fn peek(found: Found) -> Position {
    let ready_at = ready_at(&found);
    found.put_back();
    ready_at
}

fn first_not_stopped(
    scan: &mut Scan,
    search: &Search,
    priorities: &[pg_sys::Oid; PRIORITIES],
    (queue, start): (Queue, Position),
) -> Option<Position> {
    let began_us = clock::now_us();
    let start = start.max(passed_over::position(search.stops, queue));
    scan.seek(&keys(priorities, queue, start));
    let mut last_stopped = None;
    let first = loop {
        match scan.next() {
            Some(found) if is_stopped(&found, search) => last_stopped = Some(ready_at(&found)),
            found => break found.map(peek),
        }
    };
    if let Some(last) = last_stopped {
        passed_over::walked(queue, last, first, began_us);
    }
    first
}

fn take_from_queue(
    scan: &mut Scan,
    search: &Search,
    queue: Queue,
    over: &mut Over,
    picks: &mut Picks,
) {
    let mut walk = (!search.deferrals.is_empty()).then(|| DeferredWalk::begin(queue));
    while picks.tasks.len() < search.wanted {
        let Some(found) = scan.next() else {
            if let Some(walk) = &mut walk {
                walk.end(None);
            }
            return;
        };
        let is_deferred = is_deferred(&found, search);
        if let Some(walk) = &mut walk {
            walk.meet(ready_at(&found), is_deferred);
        }
        if is_unwanted(&found, search) || over.has(&found) {
            continue;
        }
        if is_deferred && picks.deferred.len() >= MAX_DEFERRED {
            continue;
        }
        match found.try_lock() {
            Locked::Yes => {
                search.suspects.picked(&found);
                let picked = Picked {
                    task_id: found.required(c"id"),
                    place: found.place(),
                    trust: trust::of_found(&found),
                    has_concurrency_key: concurrency_keys::found_has_key(&found),
                    queue,
                    ready_at: ready_at(&found),
                };
                picks.put(is_deferred, picked);
            }
            Locked::Busy => (),
            Locked::Overtaken => picks.overtaken = true,
        }
    }
}

fn is_unwanted(found: &Found, search: &Search) -> bool {
    if is_stopped(found, search) || is_declined(found, search) || search.suspects.must_wait(found) {
        return true;
    }
    if search.unwanted_services.is_empty() {
        return false;
    }
    let service: Option<Uuid> = found.get(c"service_id");
    let costs_money = found.get::<AnyNumeric>(c"estimated_cost_usd").is_some();
    costs_money && service.is_some_and(|service| search.unwanted_services.contains(&service))
}

fn is_declined(found: &Found, search: &Search) -> bool {
    !search.declined.is_empty() && search.declined.contains(&found.required::<Uuid>(c"id"))
}

/// Whether the task or an ancestor is stopped. The agent was already checked. Siblings share one
/// check of their parent.
fn is_stopped(found: &Found, search: &Search) -> bool {
    if search.stops.is_empty() {
        return false;
    }
    let task: Uuid = found.required(c"id");
    let own = Work {
        project: Some(projects::of_found(found)),
        service: found.get(c"service_id"),
        run: found.get(c"workflow_run_id"),
        task: Some(task),
        ..Work::default()
    };
    if search.stops.names(&own) {
        return true;
    }
    let parent: Option<Uuid> = found.get(c"parent_task_id");
    search
        .stopped_lines
        .of(parent.unwrap_or(task), search.stops)
}

fn is_deferred(found: &Found, search: &Search) -> bool {
    if search.deferrals.is_empty() {
        return false;
    }
    let service: Option<Uuid> = found.get(c"service_id");
    let waits = |service| search.deferrals.waits_until(service, clock::now_us());
    service.and_then(waits).is_some()
}

fn ready_at(found: &Found) -> Position {
    found.required::<TimestampWithTimeZone>(c"ready_at").into()
}
