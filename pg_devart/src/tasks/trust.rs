//! Propagates the external mark for untrusted input: from a parent to a new task, and from an
//! agent's external tasks to its other tasks (docs/operations/access.md, "Untrusted input").

use std::thread::LocalKey;

use devart_core::status::{TaskStatus, TaskTrust};
use pgrx::datum::{DatumWithOid, Uuid};
use pgrx::prelude::*;

use super::concurrency_limit;
use crate::caller::{self, Acting};
use crate::pg::index::{Found, Index, Key};
use crate::pg::labels::Label;
use crate::pg::new_row::NewRow;
use crate::pg::spi::{self, Session, Statement, statement};

pub(super) const TASKS: Index = Index {
    schema: c"devart",
    table: c"tasks",
    name: c"tasks_pkey",
};
/// The external tasks, by parent.
const CHILDREN: Index = Index {
    schema: c"devart",
    table: c"tasks",
    name: c"tasks_external_children_idx",
};
/// The past periods in which an agent worked on external tasks.
const PAST: Index = Index {
    schema: c"devart_private",
    table: c"past_outside_work",
    name: c"past_outside_work_agent_idx",
};

statement!(INHERITED, include_str!("inherited_trust.sql"), [UUIDOID]);
statement!(
    REACHED,
    "select r.task_ids is not null, r.repository
     from devart_private.reached_from_outside($1, $2) r",
    [UUIDARRAYOID, UUIDOID]
);
statement!(
    MARK_WRITTEN,
    "select devart_private.mark_written($1, $2)",
    [UUIDARRAYOID, UUIDOID]
);
statement!(
    REMEMBER,
    "select devart_private.remember_outside_work($1, $2)",
    [UUIDOID, UUIDOID]
);
statement!(
    FORGET,
    "delete from devart_private.past_outside_work w where w.task_id = any ($1) and w.agent_id = $2",
    [UUIDARRAYOID, UUIDOID]
);

/// Returns the trust of an existing task.
pub fn of(session: &Session, task_id: Uuid) -> TaskTrust {
    let trust = TASKS.first(session, &[Key::equals(task_id)], of_found);
    trust.unwrap_or(TaskTrust::Internal)
}

/// Returns the trust of a task that a scan has found.
pub fn of_found(task: &Found) -> TaskTrust {
    task.required::<Label>(c"trust").parse()
}

/// Whether the task in a trigger is external.
pub fn is_external(task: &NewRow) -> bool {
    task.required::<Label>(c"trust").parse::<TaskTrust>() == TaskTrust::External
}

/// Marks a new task as external if its parent is. Also marks it if the agent that creates it may
/// have read untrusted input since claiming the parent, because it could have copied that input.
/// Agents cannot create tasks without a parent.
pub fn inherit(trigger: &PgTrigger, row: &mut NewRow) {
    let Some(parent) = row.get::<Uuid>(c"parent_task_id") else {
        return;
    };
    let is_agent = |caller: &Acting| matches!(caller.on(Some(parent)), Ok(Some(_)));
    let maker = caller::acting().ok().filter(is_agent);
    let inherited = spi::as_owner(trigger, || {
        spi::connect(|session| {
            // This locks the parent, so it must run first.
            let above = read(session, &INHERITED, &[parent.into()]);
            match maker.map(Acting::whole_agent) {
                Some(agent) if reads_outside(session, agent, &[parent]) => {
                    read(session, &REACHED, &[vec![parent].into(), agent.into()])
                }
                _ => above,
            }
        })
    });
    let Some(repository) = inherited else {
        return;
    };
    row.set_label(c"trust", TaskTrust::External.as_c_str());
    if let Some(repository) = repository {
        row.set(c"repository", repository);
    }
}

/// Runs a trust query. Returns `None` for internal work, and otherwise the source repository if
/// there is exactly one.
fn read(
    session: &Session,
    statement: &'static LocalKey<Statement>,
    arguments: &[DatumWithOid],
) -> Option<Option<String>> {
    statement.with(|statement| {
        let rows = statement.rows(session, arguments);
        let row = rows.first()?;
        row.required::<bool>(1).then(|| row.get::<String>(2))
    })
}

/// Whether the agent may have read untrusted input that it could write into these tasks. `agent` is
/// `None` for a task token, which sees only its own task. Usually a few index probes rule it out.
pub fn reads_outside(session: &Session, agent: Option<Uuid>, task_ids: &[Uuid]) -> bool {
    let has_any = |agent| {
        concurrency_limit::any_external(session, agent) || PAST.any(session, &[Key::equals(agent)])
    };
    agent.is_some_and(has_any)
        || (CHILDREN.any(session, &[]) && any_below(session, agent, task_ids))
}

/// Whether any of the caller's running tasks has external children, whose results it can read.
fn any_below(session: &Session, agent: Option<Uuid>, task_ids: &[Uuid]) -> bool {
    let in_hand = agent.map_or_else(
        || task_ids.to_vec(),
        |agent| concurrency_limit::of(session, agent),
    );
    !CHILDREN
        .having(session, c"parent_task_id", &in_hand)
        .is_empty()
}

/// Runs `end`, which ends attempts at these tasks with the caller's result or error. If the caller
/// is an agent that may have read untrusted input since claiming them, first marks them as
/// external, which extends to the readers of their results.
pub fn writing<R>(
    session: &Session,
    caller: Acting,
    task_ids: &[Uuid],
    end: impl FnOnce() -> R,
) -> R {
    // An operator's result is always trusted.
    let Ok(Some(worker)) = caller.on_each(task_ids) else {
        return end();
    };
    let marked = mark_written(session, caller.whole_agent(), task_ids);
    let outcome = end();
    if !marked.is_empty() {
        // These tasks were internal while the agent ran them, so do not count them as past
        // exposure. Otherwise a busy agent's tasks would stay external forever.
        let arguments = [marked.into(), worker.into()];
        FORGET.with(|statement| statement.rows(session, &arguments).len());
    }
    outcome
}

/// Marks the tasks as external if necessary, and returns the newly marked ones.
fn mark_written(session: &Session, agent: Option<Uuid>, task_ids: &[Uuid]) -> Vec<Uuid> {
    if !reads_outside(session, agent, task_ids) {
        return Vec::new();
    }
    MARK_WRITTEN.with(|statement| {
        let rows = statement.rows(session, &[task_ids.to_vec().into(), agent.into()]);
        rows.iter().map(|row| row.required(1)).collect()
    })
}

/// Records the agent's exposure to untrusted input when its attempt ends, for any reason. The agent
/// could still write what it read, in the task or in its children's results, into its other tasks.
/// This also applies if a task token ended the attempt.
pub fn remember(session: &Session, task: &NewRow, to: TaskStatus) {
    let task_id: Uuid = task.required(c"id");
    // If the agent completed a task with external children, the task is already marked as external.
    let has_children = || CHILDREN.any(session, &[Key::equals(task_id)]);
    if is_external(task) || (to != TaskStatus::Done && has_children()) {
        let arguments = [task_id.into(), task.get::<Uuid>(c"agent_id").into()];
        REMEMBER.with(|statement| statement.rows(session, &arguments).len());
    }
}
