//! Fills in the derived columns of a new, requeued or edited task, before it is written.
//!
//! This is native because it runs for every task. In PL/pgSQL it would cost more than the insert.

use devart_core::moment;
use devart_core::runnable::{Check, check};
use devart_core::status::{TaskPriority, TaskStatus};
use pgrx::AllocatedByPostgres;
use pgrx::datum::{TimestampWithTimeZone, Uuid};
use pgrx::heap_tuple::PgHeapTuple;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use super::{
    concurrency_keys, customers, estimate, lanes, project, request_digest, runnable, trust, waits,
};
use crate::error::Error;
use crate::pg::clock;
use crate::pg::labels::Label;
use crate::pg::new_row::NewRow;
use crate::pg::spi::{self, statement};
use crate::{caller, direct_writes, projects};

/// The lane of the default project's tasks that require nothing.
const GENERAL_LANE: i32 = 1;

statement!(
    PARENTS_PRIORITY,
    "select p.priority from devart.tasks p where p.id operator(pg_catalog.=) $1",
    [UUIDOID]
);
statement!(
    WAITS_FOR_MONEY,
    "select exists (
         select from devart_private.budget_waits w where w.task_id operator(pg_catalog.=) $1)",
    [UUIDOID]
);
statement!(
    LANE,
    "select c, devart_private.lane_of(c, p_project_id => $2)
     from devart_private.canonical_capabilities($1) c",
    [TEXTARRAYOID, UUIDOID]
);

#[pg_schema]
mod devart_private {
    use super::*;

    /// Before insert on devart.tasks, for each row: sets the project, priority, lane, status,
    /// creator and trust, and rounds the estimate up.
    ///
    /// Errors: 22023 a timestamp out of range, 55000 status WAITING, or IN_PROGRESS without a
    /// lease.
    #[pg_trigger]
    fn before_task_insert<'a>(
        trigger: &'a PgTrigger<'a>,
    ) -> Result<Option<PgHeapTuple<'a, AllocatedByPostgres>>, ErrorReport> {
        let mut row = NewRow::of(trigger);
        let is_turn = customers::assign(trigger, &mut row);
        check_run_at(&row);
        direct_writes::check(trigger);
        request_digest::fill_in(&mut row);
        estimate::round_up(&mut row);
        let project = project::assign(trigger, &mut row);
        set_priority(trigger, &mut row);
        let has_key = is_turn || concurrency_keys::prepare(&mut row);
        set_lane(trigger, &mut row, project, has_key);
        set_status(trigger, &mut row);
        set_creator(&mut row);
        trust::inherit(trigger, &mut row);
        Ok(Some(row.finish()))
    }
}

/// Queues a task that becomes runnable, or gives it the waiting status that applies. Claims and
/// completions call this too, so do not add work for them.
///
/// Errors: 55000 IN_PROGRESS without a lease, or WAITING without a wait.
pub fn change_status(trigger: &PgTrigger, old: &NewRow, row: &mut NewRow) {
    let (from, to) = (status_of(old), status_of(row));
    if to == TaskStatus::InProgress && from != to {
        refuse_without_lease(row);
    }
    let check = check(from, to);
    match check {
        Check::Question => ask_something(trigger, row, from),
        Check::Wait if !was_left(trigger, row, from) => refuse_without_wait(),
        Check::Wait => (),
        Check::Nothing => (),
        Check::Place | Check::PlaceAgain => {
            requeue(trigger, row, check == Check::Place);
            concurrency_keys::park(row);
        }
        Check::Votes | Check::VotesAgain => {
            let may_be_approved = check == Check::Votes;
            if runnable::needs_votes(trigger, row, may_be_approved) {
                runnable::await_votes(row);
            }
        }
    }
}

/// Recomputes the lane and status of an edited task, and rounds its estimate up.
///
/// Errors: 22023 `run_at` is out of range, 55000 `needs_approval` is turned off.
pub fn edit(trigger: &PgTrigger, old: &NewRow, row: &mut NewRow) {
    if run_at(row) != run_at(old) {
        check_run_at(row);
    }
    let needs_approval = |row: &NewRow| row.get::<bool>(c"needs_approval").unwrap_or(false);
    if needs_approval(old) && !needs_approval(row) {
        Error::wrong_state("needs_approval", "cannot be turned off once it is set").raise();
    }
    estimate::round_up(row);
    project::check_edit(trigger, row, old);
    let required = |row: &NewRow| row.get::<Vec<String>>(c"required_capabilities");
    let changes_lane = required(row) != required(old);
    if changes_lane {
        let is_parked = concurrency_keys::is_parked(old);
        set_lane(trigger, row, project::of(old), is_parked);
    }
    if waits_for_a_worker(status_of(row)) {
        let place = |row: &NewRow| {
            let run_at = row.get::<TimestampWithTimeZone>(c"run_at").map(i64::from);
            (row.get::<pg_sys::Oid>(c"priority"), run_at)
        };
        if changes_lane || place(row) != place(old) {
            requeue(trigger, row, true);
        } else {
            runnable::settle(trigger, row, true);
        }
    }
}

/// Rejects IN_PROGRESS without a lease. Such a task could never be completed or requeued.
fn refuse_without_lease(row: &NewRow) {
    let has_lease = row.get::<Uuid>(c"lease_token").is_some()
        && row
            .get::<TimestampWithTimeZone>(c"lease_expires_at")
            .is_some();
    if !has_lease {
        let problem =
            "A task cannot be set to IN_PROGRESS directly. Use claim_tasks or start_task.";
        Error::wrong_state("status", problem).raise();
    }
}

/// Rejects WAITING without a wait. Such a task would never be woken.
fn refuse_without_wait() -> ! {
    let problem = "A task cannot be set to WAITING directly. Use await_event, sleep_until or \
         await_children.";
    Error::wrong_state("status", problem).raise()
}

/// Sets `needs_approval` on a task that enters AWAITING_APPROVAL without a budget wait or a request
/// from its agent. Otherwise no approval would be requested, and the task would wait forever.
fn ask_something(trigger: &PgTrigger, row: &mut NewRow, from: TaskStatus) {
    let task_id: Uuid = row.required(c"id");
    if !row.get::<bool>(c"needs_approval").unwrap_or(false)
        && !waits_for_money(trigger, task_id)
        && !was_left(trigger, row, from)
    {
        row.set(c"needs_approval", true);
    }
}

/// Whether the agent is suspending the task and has registered a wait. A wait from an earlier
/// status does not count, because it ends with this change, unless it was moved along.
fn was_left(trigger: &PgTrigger, row: &NewRow, from: TaskStatus) -> bool {
    if matches!(from, TaskStatus::Waiting | TaskStatus::AwaitingApproval) {
        let is_for_approval = from == TaskStatus::Waiting;
        return spi::as_owner(trigger, || {
            spi::connect(|session| waits::has_moved(session, row.required(c"id"), is_for_approval))
        });
    }
    from == TaskStatus::InProgress
        && spi::connect(|session| waits::any(session, row.required(c"id")))
}

fn waits_for_money(trigger: &PgTrigger, task_id: Uuid) -> bool {
    spi::as_owner(trigger, || {
        spi::connect(|session| {
            WAITS_FOR_MONEY.with(|statement| {
                let rows = statement.rows(session, &[task_id.into()]);
                rows.first().is_some_and(|row| row.required(1))
            })
        })
    })
}

fn requeue(trigger: &PgTrigger, row: &mut NewRow, may_be_approved: bool) {
    runnable::settle(trigger, row, may_be_approved);
    row.set(c"ready_at", clock::now());
}

fn check_run_at(row: &NewRow) {
    if run_at(row).is_some_and(|at| !moment::is_sensible_in_postgres(at)) {
        Error::invalid("run_at", moment::OUT_OF_RANGE).raise();
    }
}

/// Returns `run_at` in microseconds since 2000. The infinities are the largest and smallest values.
fn run_at(row: &NewRow) -> Option<i64> {
    row.get::<TimestampWithTimeZone>(c"run_at").map(i64::from)
}

fn set_priority(trigger: &PgTrigger, row: &mut NewRow) {
    if row.get::<pg_sys::Oid>(c"priority").is_some() {
        return;
    }
    let parent: Option<Uuid> = row.get(c"parent_task_id");
    match parent.and_then(|parent| priority_of(trigger, parent)) {
        Some(inherited) => row.set(c"priority", inherited),
        None => row.set_label(c"priority", TaskPriority::Medium.as_c_str()),
    }
}

fn priority_of(trigger: &PgTrigger, task_id: Uuid) -> Option<pg_sys::Oid> {
    spi::as_owner(trigger, || {
        spi::connect(|session| {
            PARENTS_PRIORITY.with(|statement| {
                let rows = statement.rows(session, &[task_id.into()]);
                rows.first().map(|row| row.required(1))
            })
        })
    })
}

/// Sets the task's lane. Also sorts its capabilities, so that each set of them has one lane.
fn set_lane(trigger: &PgTrigger, row: &mut NewRow, project: Uuid, is_parked: bool) {
    let sign: i32 = if is_parked { -1 } else { 1 };
    let required: Vec<String> = row.get(c"required_capabilities").unwrap_or_default();
    if required.is_empty()
        && let Some(lane) = general_lane(project)
    {
        row.set(c"lane_id", sign * lane);
        return;
    }
    let (sorted, lane) = lanes::resolve(project, required, |required| {
        spi::as_owner(trigger, || lane_of(required, project))
    });
    row.set(c"required_capabilities", sorted);
    row.set(c"lane_id", sign * lane);
}

fn general_lane(project: Uuid) -> Option<i32> {
    if project == projects::default() {
        return Some(GENERAL_LANE);
    }
    let lanes = spi::connect(|session| lanes::of(session, project));
    let general = lanes.iter().find(|lane| lane.required.is_empty());
    general.map(|lane| lane.id)
}

fn lane_of(required: Vec<String>, project: Uuid) -> (Vec<String>, i32) {
    spi::connect(|session| {
        let rows = LANE.with(|it| it.rows(session, &[required.into(), project.into()]));
        let row = rows.first().expect("a function in FROM gives one row");
        (row.required(1), row.required(2))
    })
}

/// Sets the status of a new task. A task inserted as AWAITING_APPROVAL gets `needs_approval`. One
/// inserted as BLOCKED gets its dependencies later in the same transaction.
fn set_status(trigger: &PgTrigger, row: &mut NewRow) {
    let status = row.get::<Label>(c"status").map(Label::parse);
    if status == Some(TaskStatus::AwaitingApproval) {
        row.set(c"needs_approval", true);
    }
    match status {
        Some(TaskStatus::InProgress) => refuse_without_lease(row),
        Some(TaskStatus::Waiting) => refuse_without_wait(),
        _ => (),
    }
    match status {
        None | Some(TaskStatus::Todo | TaskStatus::Scheduled) => {
            runnable::settle(trigger, row, false);
        }
        Some(TaskStatus::Blocked | TaskStatus::InProgress)
            if runnable::needs_votes(trigger, row, false) =>
        {
            runnable::await_votes(row);
        }
        _ => (),
    }
}

fn waits_for_a_worker(status: TaskStatus) -> bool {
    matches!(
        status,
        TaskStatus::Todo | TaskStatus::Scheduled | TaskStatus::Blocked
    )
}

pub fn status_of(row: &NewRow) -> TaskStatus {
    row.required::<Label>(c"status").parse()
}

fn set_creator(row: &mut NewRow) {
    if row.get::<Uuid>(c"created_by").is_none()
        && let Some(creator) = caller::id()
    {
        row.set(c"created_by", creator);
    }
}
