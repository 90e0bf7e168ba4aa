//! Adds the project to a deleted task's row. The WAL has only the task's ID, but row security
//! policies need its project. Outside the default project, a trigger writes the project as a
//! logical message just before the deletion.

use axum::body::Bytes;
use axum::extract::ws::Utf8Bytes;

use crate::backlog::Told;
use crate::pgoutput::{Change, Value};

const PREFIX: &str = "devart.deleted_task";
const DEFAULT_PROJECT: &str = "00000000-0000-0000-0000-000000000001";

/// The project of the task that the next change deletes.
#[derive(Default)]
pub struct DeletedTask(Option<Utf8Bytes>);

impl DeletedTask {
    pub fn note(&mut self, prefix: &str, content: Bytes) {
        if prefix == PREFIX {
            self.0 = Utf8Bytes::try_from(content).ok();
        }
    }

    /// Adds the project to the old row, if this change deletes a task.
    pub fn complete(&mut self, told: &mut Told) {
        let project = self.0.take();
        if let Change::Delete(old) = &mut told.change
            && told.table.is_tasks()
            && let Some(place) = told.table.place("project_id")
            && old.get(place) == Some(&Value::Unknown)
        {
            old[place] = Value::Text(project.unwrap_or_else(|| DEFAULT_PROJECT.into()));
        }
    }
}
