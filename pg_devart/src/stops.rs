//! Enforces stops and pauses. Every function that starts work or reserves money checks here.
//!
//! Table: `devart.stops`. Read `refusal` first. It matches a `Work` against the session's cache of
//! that table (`stops/in_force.rs`), so a check is cheap. Admitted work is recorded, and checked
//! again at commit (`stops/begun.rs`).
//!
//! Invariants (docs/design/claiming.md):
//!
//! - No work starts after a stop has committed, at any isolation level. A transaction that loses
//!   this race fails with 40001.
//! - A transaction that stops work locks `devart.stops` first. One that starts work locks it last,
//!   at commit.
//! - A stop on a task or run also applies to its descendants.
//! - A transaction that starts work cannot be prepared, because the check at commit would not run.

mod begun;
mod in_force;

use std::rc::Rc;

use pgrx::datum::Uuid;
use pgrx::prelude::*;

pub use in_force::{InForce, Lines, Stop, current};

use crate::error::Error;
use crate::pg::spi::{self, statement};
use crate::projects;

statement!(
    SERVICES,
    "select t.service_id from devart.tasks t where t.id = $1 and t.service_id is not null
     union
     select h.service_id from devart.holds h where h.task_id = $1 and h.status = 'HELD'",
    [UUIDOID]
);

/// The work that is about to start. Unknown parts are `None`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Work {
    /// If `None`, the project of the agent, the task or the run is used.
    pub project: Option<Uuid>,
    pub agent: Option<Uuid>,
    /// The service that is billed, or that the task names. An agent that spends without naming a
    /// task spends for all of its running tasks.
    pub service: Option<Uuid>,
    pub run: Option<Uuid>,
    pub task: Option<Uuid>,
    /// The money is approved for a later claim, so no work starts yet.
    pub is_promise: bool,
}

impl Work {
    fn find_project(&self) -> Option<Uuid> {
        self.project.or_else(|| {
            spi::connect(|session| {
                let of_agent = self.agent.and_then(|id| projects::of_agent(session, id));
                of_agent
                    .or_else(|| projects::of_task(session, self.task?))
                    .or_else(|| projects::of_run(session, self.run?))
            })
        })
    }
}

/// Returns the stop that blocks this work. If there is none, records the work to be checked again
/// at commit.
pub fn refusal(work: Work) -> Option<Stop> {
    let in_force = current();
    let stop = in_force.refuses(&work).cloned();
    if stop.is_none() {
        began(work, &in_force);
    }
    stop
}

/// Like `refusal`, but returns an error, for functions whose result cannot report a refusal.
///
/// # Errors
/// [`Error::Stopped`].
pub fn require_none(work: Work) -> Result<(), Error> {
    refusal(work).map_or(Ok(()), |stop| {
        Err(Error::Stopped {
            text: stop.text(),
            code: stop.code(),
        })
    })
}

/// Like `require_none`, for an irreversible action of a task. Also fails if the task's service, or
/// a service on which it has a hold, is paused. This matches what the agent's heartbeat reports
/// (stops_of_agent in tasks/stops.sql).
///
/// # Errors
/// [`Error::Stopped`].
pub fn require_none_about(agent: Option<Uuid>, task: Option<Uuid>) -> Result<(), Error> {
    let work = Work {
        agent,
        task,
        ..Work::default()
    };
    require_none(work)?;
    services_of(task).into_iter().try_for_each(|service| {
        require_none(Work {
            service: Some(service),
            ..work
        })
    })
}

fn services_of(task: Option<Uuid>) -> Vec<Uuid> {
    spi::connect(|session| {
        SERVICES.with(|statement| {
            let rows = statement.rows(session, &[task.into()]);
            rows.iter().map(|row| row.required(1)).collect()
        })
    })
}

/// Records work that this transaction starts, and that `in_force` allowed.
pub fn began(work: Work, in_force: &Rc<InForce>) {
    begun::remember(work, Some(in_force));
}

/// Records work that this transaction starts, and that has not been checked yet.
pub fn began_unasked(work: Work) {
    begun::remember(work, None);
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// Returns the work that this transaction has started, to pass to `begin_work` in a later one.
    #[expect(clippy::type_complexity, reason = "one name for each column")]
    #[pg_extern(volatile, parallel_unsafe)]
    fn begun_work() -> TableIterator<
        'static,
        (
            name!(agent_id, Option<Uuid>),
            name!(service_id, Option<Uuid>),
            name!(run_id, Option<Uuid>),
            name!(task_id, Option<Uuid>),
        ),
    > {
        let begun = begun::so_far().into_iter().filter(|it| !it.is_promise);
        TableIterator::new(begun.map(|it| (it.agent, it.service, it.run, it.task)))
    }

    /// Checks work again before a stored response tells a caller to start it. Raises if it is
    /// stopped or paused, either now or before this transaction commits.
    ///
    /// Errors: 55000 with the code stopped or paused.
    #[pg_extern(volatile, parallel_unsafe)]
    fn begin_work(
        agent_id: Option<Uuid>,
        service_id: Option<Uuid>,
        run_id: Option<Uuid>,
        task_id: Option<Uuid>,
    ) {
        let work = Work {
            agent: agent_id,
            service: service_id,
            run: run_id,
            task: task_id,
            ..Work::default()
        };
        if let Err(error) = require_none(work) {
            error.raise();
        }
    }
}
