//! Tasks that an agent recently declined. That agent cannot claim them for a while, but other
//! agents can do so immediately (sql/idempotent/tasks/declined_tasks.sql).

use std::collections::HashSet;

use pgrx::datum::Uuid;

use crate::pg::clock;
use crate::pg::index::{Index, Key, Purpose};
use crate::pg::spi::Session;

const DECLINED: Index = Index {
    schema: c"devart_private",
    table: c"declined_tasks",
    name: c"declined_tasks_agent_idx",
};
/// An agent with this many declined tasks gets no tasks until some expire, because each of its
/// claims would have to skip them all.
pub const TOO_MANY: usize = 1_000;

/// Whether the agent has declined this task, or too many tasks.
pub fn keeps(session: &Session, agent_id: Uuid, task_id: Uuid) -> bool {
    let declined = by(session, agent_id);
    declined.len() >= TOO_MANY || declined.contains(&task_id)
}

/// Returns the agent's currently declined tasks, up to [`TOO_MANY`].
pub fn by(session: &Session, agent_id: Uuid) -> HashSet<Uuid> {
    DECLINED.scan(session, Purpose::Read, 2, |scan| {
        scan.seek(&[Key::equals(agent_id), Key::at_least(clock::now())]);
        let mut tasks = HashSet::new();
        while tasks.len() < TOO_MANY
            && let Some(found) = scan.next()
        {
            tasks.insert(found.required(c"task_id"));
        }
        tasks
    })
}
