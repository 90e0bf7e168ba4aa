//! The history of tasks (devart.task_events): one event for each change of a task's status.

use pgrx::datum::Uuid;
use pgrx::prelude::*;
use serde_json::json;

use crate::caller;
use crate::pg::append::Table;
use crate::pg::clock;

const TASK_EVENTS: Table = Table {
    schema: c"devart",
    name: c"task_events",
};
/// The sequence of the identity column.
const IDS: Table = Table {
    schema: c"devart",
    name: c"task_events_id_seq",
};

/// A change of a task's status. `append` adds the time and the caller.
pub struct Event {
    pub task_id: Uuid,
    pub project_id: Uuid,
    /// Values of devart.task_status. `from` is `None` for a new task.
    pub from: Option<pg_sys::Oid>,
    pub to: pg_sys::Oid,
    pub agent_id: Option<Uuid>,
    pub attempt: i32,
    pub error: Option<String>,
}

/// Appends to the history. The current user must own it.
pub fn append(events: &[Event]) {
    let actor = caller::actor();
    let now_us = clock::now_us();
    TASK_EVENTS.append(now_us, events, |event, row| {
        row.set(c"task_id", event.task_id);
        row.set(c"project_id", event.project_id);
        row.set_next(c"id", &IDS);
        row.set(c"from_status", event.from);
        row.set(c"to_status", event.to);
        row.set(c"actor", actor.as_str());
        row.set(c"agent_id", event.agent_id);
        row.set(c"attempt", event.attempt);
        row.set(c"at", clock::at(now_us));
        let detail = event.error.as_ref().map(|error| json!({"error": error}));
        row.set(c"detail", detail.map(pgrx::JsonB));
    });
}
