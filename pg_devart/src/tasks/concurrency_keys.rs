//! Concurrency keys: enforces the limit when a task starts, and reports changes of tasks to the
//! queue of their key (docs/design/concurrency-keys.md).

use std::collections::HashSet;

use devart_core::status::TaskStatus;
use pgrx::datum::{TimestampWithTimeZone, Uuid};
use pgrx::prelude::*;

use crate::error::Error;
use crate::pg::index::{Found, Index, Key};
use crate::pg::new_row::NewRow;
use crate::pg::spi::{Session, statement};

const MAX_KEY_CHARS: usize = 200;
const MAX_LIMIT: i32 = 10_000;
/// The `lane_id` of a row of the queue whose task holds a slot.
const RUNNING: i32 = 0;

const QUEUE: Index = Index {
    schema: c"devart_private",
    table: c"key_queue",
    name: c"key_queue_order_idx",
};
const TASKS: Index = Index {
    schema: c"devart",
    table: c"tasks",
    name: c"tasks_pkey",
};

statement!(
    ENTER,
    "select devart_private.enter_key_queue($1)",
    [UUIDARRAYOID]
);
statement!(
    LEAVE,
    "delete from devart_private.key_queue q where q.task_id operator(pg_catalog.=) $1
     returning q.key_id",
    [UUIDOID]
);
statement!(
    KEEP,
    "select devart_private.keep_slot($1, $2, $3)",
    [UUIDOID, UUIDOID, TIMESTAMPTZOID]
);
statement!(OFFER, "select devart_private.offer_slots($1)", [UUIDOID]);
statement!(
    TAKE,
    "update devart_private.key_queue q
     set lane_id = 0, is_passed = false
     where q.task_id = $1 and not q.is_parked returning q.key_id, q.concurrency_limit",
    [UUIDOID]
);
statement!(
    RETURN,
    "select devart_private.return_slot($1, $2)",
    [UUIDOID, TEXTOID]
);
statement!(
    LOCK_OFFERED,
    "select t.status = 'TODO' from devart.tasks t
     where t.id = $1 and t.lane_id = any ($2) for no key update",
    [UUIDOID, INT4ARRAYOID]
);

fn key_of(row: &NewRow) -> Option<String> {
    row.get(c"concurrency_key")
}

pub fn has_key(row: &NewRow) -> bool {
    key_of(row).is_some()
}

pub fn found_has_key(task: &Found) -> bool {
    task.get::<String>(c"concurrency_key").is_some()
}

pub fn task_has_key(session: &Session, task_id: Uuid) -> bool {
    TASKS.first(session, &[Key::equals(task_id)], found_has_key) == Some(true)
}

/// Checks the key and the limit of a new task, and fills in the default limit. Returns whether it
/// has a key.
pub fn prepare(row: &mut NewRow) -> bool {
    let has_key = check(row);
    if has_key && row.get::<i32>(c"concurrency_limit").is_none() {
        row.set(c"concurrency_limit", 1_i32);
    }
    has_key
}

/// Checks an update that did not come from devart's functions. Only the limit may change.
pub fn check_direct_update(old: &NewRow, new: &NewRow) {
    if key_of(old) != key_of(new) {
        Error::wrong_state("concurrency_key", "cannot be changed").raise();
    }
    check(new);
}

/// Returns whether the task has a key. Raises 22023.
fn check(row: &NewRow) -> bool {
    let limit: Option<i32> = row.get(c"concurrency_limit");
    let Some(key) = row.get::<String>(c"concurrency_key") else {
        if limit.is_some() {
            Error::invalid("concurrency_limit", "requires a concurrency_key").raise();
        }
        return false;
    };
    if !(1..=MAX_KEY_CHARS).contains(&key.chars().count()) {
        let problem = format!("must be 1 to {MAX_KEY_CHARS} characters long");
        Error::invalid("concurrency_key", problem).raise();
    }
    if limit.is_some_and(|limit| !(1..=MAX_LIMIT).contains(&limit)) {
        let problem = format!("must be from 1 to {MAX_LIMIT}");
        Error::invalid("concurrency_limit", problem).raise();
    }
    true
}

/// A parked task has its lane's id negated, which no claim reads.
pub fn is_parked(row: &NewRow) -> bool {
    row.get::<i32>(c"lane_id").is_some_and(i32::is_negative)
}

/// Parks a task with a key that returns to the queue. Its key's queue decides when it is offered.
pub fn park(row: &mut NewRow) {
    if has_key(row)
        && let Some(lane) = row.get::<i32>(c"lane_id").filter(|lane| *lane > 0)
    {
        row.set(c"lane_id", -lane);
    }
}

/// Records new or changed tasks in the queues of their keys.
pub fn enter(session: &Session, task_ids: Vec<Uuid>) {
    if !task_ids.is_empty() {
        ENTER.with(|statement| statement.rows(session, &[task_ids.into()]).len());
    }
}

/// Updates the queue after a task with a key has changed. `is_direct` means that the update did not
/// come from devart's functions.
pub fn follow(
    session: &Session,
    old: &NewRow,
    new: &NewRow,
    change: (TaskStatus, TaskStatus),
    is_direct: bool,
) {
    use TaskStatus::{Cancelled, Done, InProgress, Todo};

    let place = |row: &NewRow| {
        let lane = row.required::<i32>(c"lane_id").unsigned_abs();
        (lane, row.get::<pg_sys::Oid>(c"priority"))
    };
    let task_id: Uuid = new.required(c"id");
    if change.0 == InProgress && (change.1 == Cancelled || is_direct && change.1 != InProgress) {
        keep_slot(session, old);
    }
    match change {
        (Todo, Todo) if !is_direct && place(old) == place(new) => (),
        (_, Todo | InProgress) => enter(session, vec![task_id]),
        (Todo | InProgress, Done) => leave(session, task_id),
        (Todo | InProgress, _) => {
            leave(session, task_id);
            // A side effect of the change may already have requeued the task.
            enter(session, vec![task_id]);
        }
        _ => (),
    }
}

/// Keeps the slot of an attempt whose agent does not know yet that it has ended.
fn keep_slot(session: &Session, running: &NewRow) {
    let task_id: Uuid = running.required(c"id");
    let token: Option<Uuid> = running.get(c"lease_token");
    let until: Option<TimestampWithTimeZone> = running.get(c"lease_expires_at");
    if let Some((token, until)) = token.zip(until) {
        let arguments = [task_id.into(), token.into(), until.into()];
        KEEP.with(|statement| statement.rows(session, &arguments).len());
    }
}

fn leave(session: &Session, task_id: Uuid) {
    let key_id: Option<Uuid> = LEAVE.with(|statement| {
        let rows = statement.rows(session, &[task_id.into()]);
        rows.first().map(|row| row.required(1))
    });
    OFFER.with(|statement| statement.rows(session, &[key_id.into()]).len());
}

/// Locks a task, and returns whether it can be claimed from one of the lanes.
pub fn lock_offered(session: &Session, task_id: Uuid, lanes: &[i32]) -> bool {
    LOCK_OFFERED.with(|statement| {
        let rows = statement.rows(session, &[task_id.into(), lanes.to_vec().into()]);
        rows.first().is_some_and(|row| row.required(1))
    })
}

/// Takes a slot for a locked task, or parks the task if its key is full.
///
/// The slot is written first and then counted with those of open transactions. Of two concurrent
/// claims at least one therefore sees the other, and neither needs a lock on the key.
pub fn take_slot(session: &Session, task_id: Uuid) -> bool {
    let taken: Option<(Uuid, i32)> = TAKE.with(|statement| {
        let rows = statement.rows(session, &[task_id.into()]);
        rows.first().map(|row| (row.required(1), row.required(2)))
    });
    let Some((key_id, limit)) = taken else {
        // The task was written with triggers disabled.
        enter(session, vec![task_id]);
        return false;
    };
    let fits = slots_taken(session, key_id) <= limit as usize;
    if !fits {
        give_back(session, task_id, "full");
    }
    fits
}

fn slots_taken(session: &Session, key_id: Uuid) -> usize {
    let mut holders: HashSet<Uuid> = HashSet::new();
    QUEUE.scan_uncommitted(session, 3, |scan| {
        scan.seek(&[
            Key::equals(false),
            Key::equals(key_id),
            Key::equals(RUNNING),
        ]);
        while let Some(found) = scan.next() {
            holders.insert(found.required(c"task_id"));
        }
    });
    holders.len()
}

/// Frees the slot of a task that a claim left in the queue. If the agent cannot pay for the task
/// (`was_refused`), later tasks of its key may overtake it.
pub fn return_slot(session: &Session, task_id: Uuid, was_refused: bool) {
    let reason = if was_refused { "refused" } else { "busy" };
    give_back(session, task_id, reason);
}

fn give_back(session: &Session, task_id: Uuid, reason: &str) {
    let arguments = [task_id.into(), reason.into()];
    RETURN.with(|statement| statement.rows(session, &arguments).len());
}
