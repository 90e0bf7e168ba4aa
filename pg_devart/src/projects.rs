//! The project of an agent, a task or a run.

use pgrx::datum::Uuid;

use crate::pg::index::{Found, Index, Key};
use crate::pg::spi::Session;

/// The id of the project `default`.
pub fn default() -> Uuid {
    Uuid::from_bytes(1_u128.to_be_bytes())
}

/// The lanes by project.
pub const LANES: Index = Index {
    schema: c"devart_private",
    table: c"lanes",
    name: c"lanes_project_idx",
};
const AGENTS: Index = Index {
    schema: c"devart",
    table: c"agents",
    name: c"agents_pkey",
};
const TASKS: Index = Index {
    schema: c"devart",
    table: c"tasks",
    name: c"tasks_pkey",
};
const RUNS: Index = Index {
    schema: c"devart",
    table: c"workflow_runs",
    name: c"workflow_runs_pkey",
};

/// The project of a row that a scan has found.
pub fn of_found(row: &Found) -> Uuid {
    row.required(c"project_id")
}

pub fn of_agent(session: &Session, agent_id: Uuid) -> Option<Uuid> {
    AGENTS.first_by_now(session, &[Key::equals(agent_id)], of_found)
}

pub fn of_task(session: &Session, task_id: Uuid) -> Option<Uuid> {
    TASKS.first(session, &[Key::equals(task_id)], of_found)
}

pub fn of_run(session: &Session, run_id: Uuid) -> Option<Uuid> {
    RUNS.first(session, &[Key::equals(run_id)], of_found)
}
