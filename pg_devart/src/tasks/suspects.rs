//! Tasks that may be killing their workers, because half of `max_rescues` leases have expired.
//!
//! The tasks of one process lose their leases together. An agent runs one suspect at a time, so the
//! healthy ones finish, and only the task that kills the process reaches `max_rescues`.

use std::cell::Cell;

use pgrx::datum::Uuid;

use super::concurrency_limit::IN_PROGRESS;
use super::trust::TASKS;
use super::worker::Worker;
use crate::pg::index::{Found, Key, Purpose};
use crate::pg::spi::Session;

/// The suspects that one claim may take.
pub struct Suspects<'a> {
    session: &'a Session,
    worker: &'a Worker,
    /// Whether the agent runs or has picked one. `None` until the claim meets a suspect.
    has_one: Cell<Option<bool>>,
}

impl<'a> Suspects<'a> {
    pub fn new(session: &'a Session, worker: &'a Worker) -> Self {
        Suspects {
            session,
            worker,
            has_one: Cell::new(None),
        }
    }

    /// Whether the task must wait for another suspect of the agent.
    pub fn must_wait(&self, task: &Found) -> bool {
        self.is_suspect(task) && {
            let has_one = self.has_one.get().unwrap_or_else(|| self.runs_one());
            self.has_one.set(Some(has_one));
            has_one
        }
    }

    /// [`Suspects::must_wait`] for a task that is claimed by its id.
    pub fn keep(&self, task_id: Uuid) -> bool {
        let keys = [Key::equals(task_id)];
        TASKS.first(self.session, &keys, |task| self.must_wait(task)) == Some(true)
    }

    /// Notes that the claim has picked this task.
    pub fn picked(&self, task: &Found) {
        if self.is_suspect(task) {
            self.has_one.set(Some(true));
        }
    }

    fn is_suspect(&self, task: &Found) -> bool {
        task.required::<i32>(c"rescue_count") >= self.worker.suspect_rescues
    }

    fn runs_one(&self) -> bool {
        IN_PROGRESS.scan(self.session, Purpose::Read, 1, |scan| {
            scan.seek(&[Key::equals(self.worker.agent_id)]);
            while let Some(task) = scan.next() {
                if self.is_suspect(&task) {
                    return true;
                }
            }
            false
        })
    }
}
