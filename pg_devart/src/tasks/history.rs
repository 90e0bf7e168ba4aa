//! Writes the history of tasks, and applies the side effects of an insert or a status change in the
//! same transaction.
//!
//! This is native because it runs three times for every task. In PL/pgSQL it would cost more than
//! the claim and the completion together.

use devart_core::status::{TaskKind, TaskStatus};
use devart_core::status_change::{Asking, Consequences, Dependents, Message, consequences};
use pgrx::AllocatedByRust;
use pgrx::datum::Uuid;
use pgrx::heap_tuple::PgHeapTuple;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use super::events::{self, Event};
use super::{
    batch, concurrency_keys, customers, dependents, descendants, finished, next_mover, reports,
    runs, sandboxes, trust, update, waits,
};
use crate::direct_writes;
use crate::money::retried;
use crate::pg::labels::Label;
use crate::pg::new_row::NewRow;
use crate::pg::spi::{self, Session, statement};
use crate::pg::transition;
use crate::{settings, wake};

statement!(
    INVITE_NEW,
    "select devart_private.send_task_messages('invite', array(
         select t.id from new_tasks t
         where t.status operator(pg_catalog.=) 'TODO'::devart.task_status order by t.ready_at))",
    []
);
statement!(
    BEGIN_LINES,
    "select devart_private.begin_task_lines($1)",
    [UUIDARRAYOID]
);
statement!(
    REQUEST_APPROVAL,
    "select devart_private.request_task_approval($1)",
    [UUIDOID]
);
statement!(
    ASK,
    "select devart_private.ask_about_task($1, $2)",
    [UUIDOID, BOOLOID]
);
statement!(
    CANCEL_IF_HOPELESS,
    "select devart_private.cancel_if_hopeless($1)",
    [UUIDOID]
);
statement!(
    END_HOLDS,
    "select devart_private.end_holds_of_task($1)",
    [UUIDOID]
);
statement!(
    END_WAIT,
    "select devart_private.end_budget_wait($1), devart_private.end_asking($1)",
    [UUIDOID]
);
statement!(
    REOPEN_TOTAL,
    "insert into devart_private.retried_tasks (task_id) values ($1)",
    [UUIDOID]
);
statement!(
    SEND,
    "select devart_private.send_task_messages($1, array[$2])",
    [TEXTOID, UUIDOID]
);

#[pg_schema]
mod devart_private {
    use super::*;

    /// After insert on devart.tasks, once per statement so that bulk inserts stay fast. Writes the
    /// first history events, requests approvals, wakes workers and writes push messages.
    ///
    /// Errors: 23514 a task could never make progress.
    #[pg_trigger]
    fn tasks_after_insert<'a>(
        trigger: &'a PgTrigger<'a>,
    ) -> Result<Option<PgHeapTuple<'a, AllocatedByRust>>, ErrorReport> {
        spi::as_owner(trigger, || {
            let mut of_customers = customers::NewTasks::default();
            let (tasks, children, with_key) = begin_history(trigger, &mut of_customers);
            spi::connect(|session| {
                of_customers.record(session);
                begin_lines(session, children);
                follow_up_on_new(session, trigger, &tasks);
                concurrency_keys::enter(session, with_key);
                of_customers.create_budgets(session);
            });
        });
        Ok(None)
    }
}

/// If the status changed, appends to the history and applies the side effects. It wakes workers,
/// unblocks dependents, advances the workflow run, requests approval, writes push messages, ends
/// sandboxes, releases holds and updates the pull request's check run, as needed.
pub fn follow_update(
    trigger: &PgTrigger,
    old: &NewRow,
    new: &NewRow,
    (from, to): (TaskStatus, TaskStatus),
) {
    direct_writes::check(trigger);
    let lease = || new.get(c"lease_token").zip(new.get(c"lease_expires_at"));
    let may_wait = || {
        update::kind_of(new) == TaskKind::Assignment
            || spi::connect(|session| waits::any(session, new.required(c"id")))
    };
    next_mover::require(to, lease, || new.get(c"run_at"), may_wait);
    if batch::takes(new, from, to) {
        batch::add(event_of(old, new, to));
    } else if from != to {
        // Run as the owner, because a role that may update a task may lack privileges for the side
        // effects.
        spi::as_owner(trigger, || {
            spi::connect(|session| follow_up(session, old, new, (from, to)));
        });
    }
    follow_key(trigger, old, new, (from, to));
}

/// Updates the queue of the task's concurrency key, and announces a task that this queue offers.
fn follow_key(trigger: &PgTrigger, old: &NewRow, new: &NewRow, change: (TaskStatus, TaskStatus)) {
    let is_direct = !new.is_written_by_owner();
    if is_direct {
        concurrency_keys::check_direct_update(old, new);
    } else if change.1 == TaskStatus::InProgress {
        // The claim has taken the slot.
        return;
    }
    if !concurrency_keys::has_key(new) {
        return;
    }
    let is_offered = concurrency_keys::is_parked(old) && !concurrency_keys::is_parked(new);
    spi::as_owner(trigger, || {
        spi::connect(|session| {
            if is_offered {
                wake::wake("tasks");
                send(session, Message::Invite, new.required(c"id"));
            }
            concurrency_keys::follow(session, old, new, change, is_direct);
        });
    });
}

/// Writes the first history event of each new task. Returns the events, the ids of tasks with a
/// parent, and the ids of tasks with a concurrency key.
fn begin_history(
    trigger: &PgTrigger,
    of_customers: &mut customers::NewTasks,
) -> (Vec<Event>, Vec<Uuid>, Vec<Uuid>) {
    let (mut children, mut with_key) = (Vec::new(), Vec::new());
    let tasks = transition::read_new(trigger, |row| {
        of_customers.add(row);
        if row.get::<Uuid>(c"parent_task_id").is_some() {
            children.push(row.required(c"id"));
        }
        if row.get::<String>(c"concurrency_key").is_some() {
            with_key.push(row.required(c"id"));
        }
        let status: Label = row.required(c"status");
        let lease = || row.get(c"lease_token").zip(row.get(c"lease_expires_at"));
        next_mover::require(status.parse(), lease, || row.get(c"run_at"), || false);
        Event {
            task_id: row.required(c"id"),
            project_id: row.required(c"project_id"),
            from: None,
            to: status.0,
            agent_id: row.get(c"agent_id"),
            attempt: row.required(c"attempt"),
            error: None,
        }
    });
    events::append(&tasks);
    (tasks, children, with_key)
}

/// Records the ancestors of new tasks, whose budgets also apply to them
/// (sql/idempotent/money/money_scopes.sql).
fn begin_lines(session: &Session, children: Vec<Uuid>) {
    if !children.is_empty() {
        BEGIN_LINES.with(|statement| statement.rows(session, &[children.into()]).len());
    }
}

fn follow_up_on_new(session: &Session, trigger: &PgTrigger, tasks: &[Event]) {
    let mut any_to_do = false;
    for task in tasks {
        match Label(task.to).parse() {
            TaskStatus::Todo => any_to_do = true,
            TaskStatus::AwaitingApproval => request_approval(session, task.task_id),
            _ => (),
        }
    }
    if any_to_do {
        wake::wake("tasks");
        invite_new(session, trigger);
    }
}

fn invite_new(session: &Session, trigger: &PgTrigger) {
    if settings::current(session).task_messages {
        spi::register_transition_tables(session, trigger);
        INVITE_NEW.with(|statement| statement.rows(session, &[]).len());
    }
}

fn request_approval(session: &Session, task_id: Uuid) {
    REQUEST_APPROVAL.with(|statement| statement.rows(session, &[task_id.into()]).len());
}

/// Applies the side effects of a status change. `batch.rs` must do the same for batched tasks.
fn follow_up(session: &Session, old: &NewRow, new: &NewRow, (from, to): (TaskStatus, TaskStatus)) {
    events::append(&[event_of(old, new, to)]);
    if from == TaskStatus::InProgress {
        trust::remember(session, old, to);
        sandboxes::end(session, new.required(c"id"));
    }
    // Tasks come first in the lock order, so this precedes the run and the holds.
    if to == TaskStatus::Cancelled {
        descendants::cancel(session, new.required(c"id"));
    }
    let has_service = new.get::<Uuid>(c"service_id").is_some();
    apply(
        session,
        new,
        &consequences(from, to, has_service),
        (from, to),
    );
    if from == TaskStatus::Cancelled
        && !to.is_final()
        && let Some(cancelled_at) = old.get(c"finished_at")
    {
        descendants::restore(session, new.required(c"id"), cancelled_at);
    }
    reports::tell(session, new);
}

fn event_of(old: &NewRow, new: &NewRow, to: TaskStatus) -> Event {
    let new_error: Option<String> = new.get(c"last_error");
    // An attempt that fails like the one before it has its error recorded too.
    let has_failed = || {
        new.required::<i32>(c"retry_count") > old.required::<i32>(c"retry_count")
            || to == TaskStatus::Failed
    };
    Event {
        task_id: new.required(c"id"),
        project_id: new.required(c"project_id"),
        from: Some(old.required::<Label>(c"status").0),
        to: new.required::<Label>(c"status").0,
        agent_id: new.get(c"agent_id").or_else(|| old.get(c"agent_id")),
        attempt: new.required(c"attempt"),
        error: new_error
            .filter(|error| has_failed() || old.get(c"last_error").as_ref() != Some(error)),
    }
}

fn apply(
    session: &Session,
    task: &NewRow,
    consequences: &Consequences,
    (from, to): (TaskStatus, TaskStatus),
) {
    let task_id: Uuid = task.required(c"id");
    if consequences.wakes_workers {
        wake::wake("tasks");
    }
    if let Some(message) = consequences.message {
        send(session, message, task_id);
    }
    if consequences.ends {
        finished::announce(session, &[task_id]);
    }
    if consequences.blocks_dependents {
        dependents::block(session, task_id);
    }
    match consequences.dependents {
        Some(Dependents::Unblock) => dependents::unblock(session, task_id),
        Some(Dependents::Cancel) => dependents::cancel(session, task_id),
        None => (),
    }
    // Update the run before the holds. A transaction that ends a run locks it first, and then
    // releases its tasks' money.
    runs::tell(session, task, from, to);
    if consequences.ends_holds {
        END_HOLDS.with(|statement| statement.rows(session, &[task_id.into()]).len());
    }
    if consequences.ends_budget_wait {
        END_WAIT.with(|statement| statement.rows(session, &[task_id.into()]).len());
    }
    if consequences.reopens_total {
        REOPEN_TOTAL.with(|statement| statement.rows(session, &[task_id.into()]).len());
        retried::note();
    }
    if consequences.ends_agents_wait {
        waits::end(session, task_id);
    }
    if consequences.ends
        && let Some(parent) = task.get(c"parent_task_id")
    {
        waits::child_ended(session, parent, task_id);
    }
    if let Some(asking) = consequences.asks
        && task.required(c"needs_approval")
    {
        let again = asking == Asking::Again;
        ASK.with(|statement| {
            statement
                .rows(session, &[task_id.into(), again.into()])
                .len()
        });
    }
    if consequences.may_be_hopeless {
        CANCEL_IF_HOPELESS.with(|statement| statement.rows(session, &[task_id.into()]).len());
    }
}

/// Writes a message about the task, if a bridge delivers task messages
/// (sql/idempotent/rabbitmq/bridge_rabbitmq.sql).
fn send(session: &Session, message: Message, task_id: Uuid) {
    if settings::current(session).task_messages {
        let arguments = [message.as_str().into(), task_id.into()];
        SEND.with(|statement| statement.rows(session, &arguments));
    }
}
