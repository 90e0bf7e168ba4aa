//! The project of a task: its run's, its parent's, or the one that it is inserted into.

use pgrx::datum::Uuid;
use pgrx::prelude::*;

use crate::error::Error;
use crate::pg::new_row::NewRow;
use crate::pg::spi::{self, statement};
use crate::{caller, projects};

statement!(
    CHECK_NEW,
    "select devart_private.check_new_task($1, $2, $3)",
    [UUIDOID, UUIDOID, UUIDOID]
);
statement!(
    CHECK_SERVICE,
    "select devart_private.check_task_service($1, $2)",
    [UUIDOID, UUIDOID]
);

/// Returns the row's project, or the default one for a null, which the column's constraint rejects
/// later.
pub fn of(row: &NewRow) -> Uuid {
    row.get(c"project_id").unwrap_or_else(projects::default)
}

/// Sets and returns the project of a new task, and checks that the project accepts it.
pub fn assign(trigger: &PgTrigger, row: &mut NewRow) -> Uuid {
    let parent: Option<Uuid> = row.get(c"parent_task_id");
    let run: Option<Uuid> = row.get(c"workflow_run_id");
    let of_parent = parent.and_then(|id| spi::connect(|session| projects::of_task(session, id)));
    let of_run = run.and_then(|id| spi::connect(|session| projects::of_run(session, id)));
    // Only operators and devart's own functions can name a run.
    let inherited = of_run.or(of_parent.filter(|_| caller::is_operator()));
    if let Some(project) = inherited {
        row.set(c"project_id", project);
    }
    let project = inherited.unwrap_or_else(|| of(row));
    if parent.is_some() && of_parent != Some(project) {
        refuse_parent(row, of_parent.is_some());
    }
    let service: Option<Uuid> = row.get(c"service_id");
    if of_run.is_none() && (project != projects::default() || service.is_some()) {
        let arguments = [project.into(), parent.into(), service.into()];
        spi::as_owner(trigger, || {
            spi::connect(|session| CHECK_NEW.with(|it| it.rows(session, &arguments).len()))
        });
    }
    project
}

fn refuse_parent(row: &mut NewRow, exists: bool) {
    if !caller::is_operator() {
        // A parent in another project then gets the same error as one that does not exist.
        row.set(c"parent_task_id", Uuid::from_bytes([0; 16]));
    } else if exists {
        Error::invalid("parent_task_id", "must be in the project of the run").raise();
    }
}

/// Refuses an edit that names a service which the task's project cannot use.
pub fn check_edit(trigger: &PgTrigger, row: &NewRow, replaced: &NewRow) {
    let service: Option<Uuid> = row.get(c"service_id");
    if service != replaced.get::<Uuid>(c"service_id") {
        let arguments = [of(row).into(), service.into()];
        spi::as_owner(trigger, || {
            spi::connect(|session| CHECK_SERVICE.with(|it| it.rows(session, &arguments).len()))
        });
    }
}
