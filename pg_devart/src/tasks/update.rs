//! The two triggers that own every update of a task. The order of their steps is the order here.
//!
//! Postgres compiles a trigger's WHEN clause again for each statement, so there are no others
//! (tests/check/sql_rules.py). A step that is written in SQL is called only if it applies, and never
//! for the claim or the completion of an ordinary task.

use std::ffi::CStr;

use devart_core::status::{TaskKind, TaskStatus};
use pgrx::datum::Uuid;
use pgrx::heap_tuple::PgHeapTuple;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use pgrx::{AllocatedByPostgres, AllocatedByRust};

use super::arrival::{self, status_of};
use super::history;
use crate::error::Error;
use crate::pg::labels::Label;
use crate::pg::new_row::NewRow;
use crate::pg::raw_json::RawJsonb;
use crate::pg::trigger_call::{self, SetColumns};

/// The columns that affect a task's queue or approval.
const EDITABLE: &[&CStr] = &[
    c"title",
    c"description",
    c"priority",
    c"payload",
    c"service_id",
    c"required_capabilities",
    c"run_at",
    c"estimated_cost_usd",
    c"needs_approval",
];

const PROTECTED: &[&CStr] = &[
    c"trust",
    c"repository",
    c"customer",
    c"conversation",
    c"project_id",
    c"kind",
];

#[pg_schema]
mod devart_private {
    use super::*;

    /// Before update on devart.tasks, for each row: decides the row that is stored.
    ///
    /// Errors: 22023 `run_at` is out of range, 42501 a change of the trust, 55000 a column that
    /// cannot change, or a status without what it needs.
    #[pg_trigger]
    fn before_task_update<'a>(
        trigger: &'a PgTrigger<'a>,
    ) -> Result<Option<PgHeapTuple<'a, AllocatedByPostgres>>, ErrorReport> {
        let (old, mut row) = (NewRow::replaced(trigger), NewRow::of(trigger));
        let set = SetColumns::of(trigger);
        let (is_edit, sets_status) = (set.has_any(EDITABLE), set.has_any(&[c"status"]));
        if is_edit {
            arrival::edit(trigger, &old, &mut row);
            row.apply();
        }
        if sets_status {
            arrival::change_status(trigger, &old, &mut row);
            row.apply();
        }
        if set.has_any(PROTECTED) {
            protect(&old, &row);
        }
        if (sets_status || set.has_any(&[c"lease_expires_at"])) && has_conversation(&old) {
            trigger_call::before(trigger, c"track_turn", &mut row);
        }
        match kind_of(&old) {
            TaskKind::Assignment if is_edit || sets_status => {
                trigger_call::before(trigger, c"follow_assignment", &mut row);
                // No agent may claim it.
                if status_of(&row) == TaskStatus::Todo {
                    row.set_label(c"status", TaskStatus::Waiting.as_c_str());
                }
            }
            TaskKind::Turn if set.has_any(&[c"last_error", c"result"]) => {
                trigger_call::before(trigger, c"withhold_outcome", &mut row);
            }
            _ => (),
        }
        Ok(Some(row.finish()))
    }

    /// After update on devart.tasks, for each row: applies the effects of an edit, then those of a
    /// new status, and then those that depend on the task's kind.
    ///
    /// Errors: 22023 a timestamp out of range, 23514 the task could never make progress.
    #[pg_trigger]
    fn after_task_update<'a>(
        trigger: &'a PgTrigger<'a>,
    ) -> Result<Option<PgHeapTuple<'a, AllocatedByRust>>, ErrorReport> {
        let (old, new) = (NewRow::replaced(trigger), NewRow::of(trigger));
        let (from, to) = (status_of(&old), status_of(&new));
        follow_edit(trigger, &old, &new, (from, to));
        history::follow_update(trigger, &old, &new, (from, to));
        match kind_of(&new) {
            TaskKind::Assignment if (from, to) == (TaskStatus::Waiting, TaskStatus::Cancelled) => {
                trigger_call::after(trigger, c"cancel_turns_of_assignment");
            }
            // A copy of a turn is in no conversation.
            TaskKind::Turn if from != to && has_conversation(&new) => {
                trigger_call::after(trigger, c"follow_issue_turn");
            }
            _ => (),
        }
        Ok(None)
    }
}

pub fn kind_of(task: &NewRow) -> TaskKind {
    task.required::<Label>(c"kind").parse()
}

fn has_conversation(task: &NewRow) -> bool {
    task.get::<&str>(c"conversation").is_some()
}

fn protect(old: &NewRow, new: &NewRow) {
    let text_differs = |column| old.get::<&str>(column) != new.get::<&str>(column);
    let label_differs = |column| old.get::<Label>(column) != new.get::<Label>(column);
    if (label_differs(c"trust") || text_differs(c"repository")) && !new.is_written_by_owner() {
        Error::Forbidden("the trust of a task can be changed only with devart.trust_task").raise();
    }
    if text_differs(c"customer") || text_differs(c"conversation") {
        Error::wrong_state("customer", "and conversation cannot be changed").raise();
    }
    if old.get::<Uuid>(c"project_id") != new.get::<Uuid>(c"project_id") {
        Error::wrong_state("project_id", "cannot be changed").raise();
    }
    if label_differs(c"kind") {
        Error::wrong_state("kind", "cannot be changed").raise();
    }
}

/// A value can be stored differently and still be equal, so each function compares again.
fn follow_edit(trigger: &PgTrigger, old: &NewRow, new: &NewRow, change: (TaskStatus, TaskStatus)) {
    let title = old.may_differ::<String>(new, c"title");
    let text = title
        || old.may_differ::<String>(new, c"description")
        || old.may_differ::<RawJsonb>(new, c"payload");
    let cost = old.may_differ::<Uuid>(new, c"service_id")
        || old.may_differ::<AnyNumeric>(new, c"estimated_cost_usd");
    let capabilities = old.may_differ::<Vec<String>>(new, c"required_capabilities");
    let queue = change == (TaskStatus::Todo, TaskStatus::Todo)
        && (capabilities || old.may_differ::<Label>(new, c"priority"));
    for (applies, function) in [
        (text || cost || capabilities, c"tasks_after_content_edit"),
        (cost, c"tasks_after_cost_edit"),
        (queue, c"tasks_after_edit_invite"),
        (text, c"tasks_after_edit_steps"),
        (title, c"tasks_after_title_change"),
    ] {
        if applies {
            trigger_call::after(trigger, function);
        }
    }
}
