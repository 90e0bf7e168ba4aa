//! Stop and pause: the one gate that everything asks which begins work or sets money aside.
//!
//! What is in force is kept in memory (`in_force`), so asking costs next to nothing. What was let
//! pass is looked at again when its transaction commits (`begun`), so that nothing begins after the
//! commit of a stop (docs/design/claiming.md).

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

/// What is about to begin, as far as it is known.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Work {
    /// `None`: that of the agent, the task or the run.
    pub project: Option<Uuid>,
    pub agent: Option<Uuid>,
    /// Whose money is asked for, or that the task names. An agent with a service and no task spends
    /// for all tasks that it has in hand.
    pub service: Option<Uuid>,
    pub run: Option<Uuid>,
    pub task: Option<Uuid>,
    /// People set money aside for later: nothing is begun with it yet.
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

/// Why this may not begin. `None`: it may, unless a stop commits before this transaction does.
pub fn refusal(work: Work) -> Option<Stop> {
    let in_force = current();
    let stop = in_force.refuses(&work).cloned();
    if stop.is_none() {
        began(work, &in_force);
    }
    stop
}

/// The same as an error, for what answers with no row that could say so.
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

/// The same for what nobody can take back, done for a task: nor may a service be paused that the
/// task is about, as its agent is told (stops_of_agent in tasks/stops.sql).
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

/// This begins in the transaction; `in_force` did not refuse it.
pub fn began(work: Work, in_force: &Rc<InForce>) {
    begun::remember(work, Some(in_force));
}

/// This begins in the transaction, and nobody has asked yet whether it may.
pub fn began_unasked(work: Work) {
    begun::remember(work, None);
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// What this transaction has let begin so far, for `begin_work` in a later one.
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

    /// Somebody is told again that this may begin. Refuses it where it is stopped or paused by now,
    /// also if that comes before this transaction's end.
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
