//! Work from outside: what a task inherits when it is made, and what an agent that had such work in
//! hand makes of its other tasks (docs/operations/access.md, "Untrusted input").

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

const TASKS: Index = Index {
    schema: c"devart",
    table: c"tasks",
    name: c"tasks_pkey",
};
/// The tasks from outside, by the task above them. The tables of an older devart, which is just
/// being migrated, have no such index and know nothing of trust.
const CHILDREN: Index = Index {
    schema: c"devart",
    table: c"tasks",
    name: c"tasks_external_children_idx",
};
/// When agents had such work in hand that they have no more.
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

/// The trust of a task that is there already.
pub fn of(session: &Session, task_id: Uuid) -> TaskTrust {
    let trust = TASKS.first(session, &[Key::equals(task_id)], of_found);
    trust.unwrap_or(TaskTrust::Internal)
}

/// The same of a task that a scan has found.
pub fn of_found(task: &Found) -> TaskTrust {
    match CHILDREN.exists() {
        true => task.required::<Label>(c"trust").parse(),
        false => TaskTrust::Internal,
    }
}

/// Whether the task in a trigger is from outside.
pub fn is_external(task: &NewRow) -> bool {
    CHILDREN.exists()
        && task.required::<Label>(c"trust").parse::<TaskTrust>() == TaskTrust::External
}

/// A new task is from outside if its parent is; and if an agent makes it that may have read
/// anything from outside since it took the parent, since nobody knows what it wrote into the new
/// one. Only people make tasks without a parent.
pub fn inherit(trigger: &PgTrigger, row: &mut NewRow) {
    let parent: Option<Uuid> = row.get(c"parent_task_id");
    let Some(parent) = parent.filter(|_| CHILDREN.exists()) else {
        return;
    };
    let is_agent = |caller: &Acting| matches!(caller.on(Some(parent)), Ok(Some(_)));
    let maker = caller::acting().ok().filter(is_agent);
    let inherited = spi::as_owner(trigger, || {
        spi::connect(|session| {
            // It locks the parent, so it comes first.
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

/// Of what is from outside, the one repository that it comes from, if there is one.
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

/// Whether an agent may have read anything from outside that it writes into these tasks; `None`:
/// with its token for one task, which sees nothing else. Mostly there is no such thing, as a few
/// looks tell.
pub fn reads_outside(session: &Session, agent: Option<Uuid>, task_ids: &[Uuid]) -> bool {
    let has_any = |agent| {
        concurrency_limit::any_external(session, agent) || PAST.any(session, &[Key::equals(agent)])
    };
    agent.is_some_and(has_any)
        || (CHILDREN.any(session, &[]) && any_below(session, agent, task_ids))
}

/// Whether any task that it has in hand has such children, whose results it may read.
fn any_below(session: &Session, agent: Option<Uuid>, task_ids: &[Uuid]) -> bool {
    let in_hand = agent.map_or_else(
        || task_ids.to_vec(),
        |agent| concurrency_limit::of(session, agent),
    );
    !CHILDREN
        .having(session, c"parent_task_id", &in_hand)
        .is_empty()
}

/// Runs what ends attempts at these tasks with a result or an error of the caller. If that is an
/// agent that may have read anything from outside since it took them, then so are these, and what
/// reads the result.
pub fn writing<R>(
    session: &Session,
    caller: Acting,
    task_ids: &[Uuid],
    end: impl FnOnce() -> R,
) -> R {
    // What operators write is their own.
    let Ok(Some(worker)) = caller.on_each(task_ids) else {
        return end();
    };
    let marked = mark_written(session, caller.whole_agent(), task_ids);
    let outcome = end();
    if !marked.is_empty() {
        // They were not when the agent worked on them: else a busy agent's work would be so for ever.
        let arguments = [marked.into(), worker.into()];
        FORGET.with(|statement| statement.rows(session, &arguments).len());
    }
    outcome
}

/// Gives those that are from outside only now.
fn mark_written(session: &Session, agent: Option<Uuid>, task_ids: &[Uuid]) -> Vec<Uuid> {
    // An older devart knows nothing of it.
    if !CHILDREN.exists() || !reads_outside(session, agent, task_ids) {
        return Vec::new();
    }
    MARK_WRITTEN.with(|statement| {
        let rows = statement.rows(session, &[task_ids.to_vec().into(), agent.into()]);
        rows.iter().map(|row| row.required(1)).collect()
    })
}

/// An agent does not have this task in hand any more, whoever ended that: what it read there, or in
/// the results of its children, it may still write into its other tasks. Also when its token for
/// this one ended it: what was read is the same.
pub fn remember(session: &Session, task: &NewRow, to: TaskStatus) {
    if !CHILDREN.exists() {
        return;
    }
    let task_id: Uuid = task.required(c"id");
    // With such children a task that its agent completed is from outside by now.
    let has_children = || CHILDREN.any(session, &[Key::equals(task_id)]);
    if is_external(task) || (to != TaskStatus::Done && has_children()) {
        let arguments = [task_id.into(), task.get::<Uuid>(c"agent_id").into()];
        REMEMBER.with(|statement| statement.rows(session, &arguments).len());
    }
}
