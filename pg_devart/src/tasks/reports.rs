//! Reports task progress to pull requests as check runs (sql/idempotent/github/github_checks.sql).
//! Most tasks have no pull request, so the indexes are probed first.

use pgrx::datum::Uuid;

use crate::pg::index::{Index, Key};
use crate::pg::new_row::NewRow;
use crate::pg::spi::{Session, statement};
use crate::settings;

const TASKS: Index = Index {
    schema: c"devart_private",
    table: c"github_links",
    name: c"github_links_task_key",
};

const RUNS: Index = Index {
    schema: c"devart_private",
    table: c"github_links",
    name: c"github_links_run_key",
};

statement!(
    TELL,
    "select devart_private.tell_check_of_work($1)",
    [UUIDOID]
);

statement!(
    LEAVE_TO_MAINTAIN,
    "insert into devart_private.github_changed_runs (run_id) values ($1)",
    [UUIDOID]
);

/// Reports a change of the task's status. Does nothing unless a bridge writes check runs.
pub fn tell(session: &Session, task: &NewRow) {
    if !settings::current(session).check_runs {
        return;
    }
    let is_linked = |index: &Index, id: Uuid| index.any(session, &[Key::equals(id)]);
    match task.get::<Uuid>(c"workflow_run_id") {
        // Leave the update to maintain(), so that concurrent claims in this run do not wait for
        // each other.
        Some(run_id) if is_linked(&RUNS, run_id) => {
            LEAVE_TO_MAINTAIN.with(|statement| statement.rows(session, &[run_id.into()]).len());
        }
        Some(_) => (),
        None => {
            let id = task.required(c"id");
            if is_linked(&TASKS, id) {
                TELL.with(|statement| statement.rows(session, &[id.into()]).len());
            }
        }
    }
}

/// Like `tell`, for many tasks that belong to no run.
pub fn tell_of_each(session: &Session, task_ids: &[Uuid]) {
    if settings::current(session).check_runs {
        for id in TASKS.having(session, c"task_id", task_ids) {
            TELL.with(|statement| statement.rows(session, &[id.into()]).len());
        }
    }
}
