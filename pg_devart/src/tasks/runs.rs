//! Reports status changes of workflow tasks to their runs
//! (sql/idempotent/workflows/run_progress.sql).

use std::collections::HashMap;

use devart_core::status::TaskStatus;
use devart_core::status_change::{InRun, in_run};
use pgrx::datum::Uuid;

use crate::pg::index::{Found, Index, Key};
use crate::pg::new_row::NewRow;
use crate::pg::spi::{Session, statement};

/// The finished runs and failed fan-outs, whose remaining tasks must not start.
const OVER: Index = Index {
    schema: c"devart_private",
    table: c"ended_work",
    name: c"ended_work_pkey",
};

/// The runs that have not ended.
const OPEN: Index = Index {
    schema: c"devart",
    table: c"workflow_runs",
    name: c"workflow_runs_open_idx",
};

statement!(
    CHANGED,
    "select devart_private.task_of_run_changed($1, $2, $3, $4, $5, $6, $7, $8)",
    [
        UUIDOID, UUIDOID, INT4OID, BOOLOID, BOOLOID, TEXTOID, BOOLOID, UUIDOID
    ]
);

statement!(
    PASS_TURN_ON,
    "select devart_private.pass_turn_on($1)",
    [UUIDOID]
);
statement!(
    LOOK_AT_TURNS,
    "select devart_private.look_at_turns($1)",
    [UUIDOID]
);

/// Notifies the run of a task that finishes or reopens. Does nothing for a task outside a workflow.
pub fn tell(session: &Session, task: &NewRow, from: TaskStatus, to: TaskStatus) {
    let Some(template_id) = task.get::<Uuid>(c"template_id") else {
        return;
    };
    if task.get::<i32>(c"item_index").is_some() {
        follow_turns(session, task, from, to);
    }
    let (Some(run_id), Some(change)) = (task.get::<Uuid>(c"workflow_run_id"), in_run(from, to))
    else {
        return;
    };
    let (ends, went_well) = match change {
        InRun::Ends { well } => (true, well),
        InRun::RunsAgain { went_well } => (false, went_well),
    };
    let arguments = [
        run_id.into(),
        template_id.into(),
        task.get::<i32>(c"item_index").into(),
        ends.into(),
        went_well.into(),
        task.get::<String>(c"last_error").into(),
        (task.get::<i32>(c"open_dependencies") == Some(0)).into(),
        task.required::<Uuid>(c"id").into(),
    ];
    CHANGED.with(|statement| statement.rows(session, &arguments).len());
}

/// Passes a fan-out task's turn to the next task while it is deferred, and queues it for a new turn
/// afterward (sql/idempotent/workflows/run_turns.sql).
fn follow_turns(session: &Session, task: &NewRow, from: TaskStatus, to: TaskStatus) {
    let follow = match (from, to) {
        (TaskStatus::InProgress, TaskStatus::Scheduled) => &PASS_TURN_ON,
        (TaskStatus::Scheduled, TaskStatus::Blocked) => &LOOK_AT_TURNS,
        _ => return,
    };
    let task_id = task.required::<Uuid>(c"id");
    follow.with(|statement| statement.rows(session, &[task_id.into()]).len());
}

/// Whether any run is open, so that a task that ends could belong to one.
pub fn any_is_open(session: &Session) -> bool {
    OPEN.any(session, &[])
}

/// Caches, for one scan of the queues, which runs and fan-outs have ended. Siblings share one
/// lookup.
pub struct Over<'s> {
    session: &'s Session,
    known: HashMap<(Uuid, Uuid), bool>,
}

impl<'s> Over<'s> {
    pub fn new(session: &'s Session) -> Self {
        Over {
            session,
            known: HashMap::new(),
        }
    }

    /// Whether the task's run or fan-out has ended. Such a task must not start, and maintain() will
    /// cancel it.
    pub fn has(&mut self, task: &Found) -> bool {
        let (Some(run), Some(template)) = (task.get(c"workflow_run_id"), task.get(c"template_id"))
        else {
            return false;
        };
        let session = self.session;
        *self.known.entry((run, template)).or_insert_with(|| {
            // A template id of all zeros means the whole run.
            [Uuid::from_bytes([0; 16]), template]
                .iter()
                .any(|&part| OVER.any(session, &[Key::equals(run), Key::equals(part)]))
        })
    }
}
