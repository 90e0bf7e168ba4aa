//! The stops in force. Each session caches them until `devart.stops` changes.

use std::cell::{LazyCell, RefCell};
use std::collections::HashMap;
use std::rc::Rc;

use devart_core::status::StopScope;
use pgrx::datum::Uuid;
use pgrx::prelude::*;

use super::Work;
use crate::pg::cached;
use crate::pg::index::{Found, Index};
use crate::pg::spi::{self, statement};
use crate::pg::{labels, table_lock};

const STOPS: Index = Index {
    schema: c"devart",
    table: c"stops",
    name: c"stops_pkey",
};

statement!(
    ABOVE,
    // Every name is qualified, because at commit no function pins the caller's search_path.
    "select coalesce(
         (select u from pg_catalog.unnest(l.task_ids) u
          where u operator(pg_catalog.=) any ($3) limit 1),
         (select u from pg_catalog.unnest(l.run_ids) u
          where u operator(pg_catalog.=) any ($4) limit 1))
     from devart_private.line_of_work($1, $2) l",
    [UUIDOID, UUIDOID, UUIDARRAYOID, UUIDARRAYOID]
);

/// A row of devart.stops.
#[derive(Debug, Clone)]
pub struct Stop {
    pub scope: StopScope,
    /// `None` for a stop of all work.
    pub scope_id: Option<Uuid>,
    /// `None` for all projects.
    project_id: Option<Uuid>,
    reason: Option<String>,
}

impl Stop {
    /// Returns a stable, machine-readable code.
    pub fn code(&self) -> &'static str {
        match self.scope {
            StopScope::All => "stopped",
            _ => "paused",
        }
    }

    /// Returns a human-readable message.
    pub fn text(&self) -> String {
        let what = match self.scope {
            StopScope::All => "stopped".to_owned(),
            scope => format!("paused: the {}", scope.as_str()),
        };
        match &self.reason {
            Some(reason) => format!("{what}: {reason}"),
            None => what,
        }
    }

    fn names(&self, work: &Work, project: impl Fn() -> Option<Uuid>) -> bool {
        let named = match self.scope {
            StopScope::All => return self.project_id.is_none() || self.project_id == project(),
            StopScope::Agent => work.agent,
            StopScope::Service => work.service,
            StopScope::Run => work.run,
            StopScope::Task => work.task,
        };
        named.is_some() && named == self.scope_id
    }
}

/// All stops in force.
#[derive(Default)]
pub struct InForce {
    stops: Vec<Stop>,
    /// The stopped tasks and runs, whose descendants are stopped too.
    task_ids: Vec<Uuid>,
    run_ids: Vec<Uuid>,
}

/// Returns the latest committed stops, even under REPEATABLE READ, so that an old snapshot cannot
/// start stopped work.
pub fn current() -> Rc<InForce> {
    cached::get_by(&STOPS, "stops", || {
        let stops = spi::connect(|session| STOPS.all_by_now(session, read));
        InForce::of(stops)
    })
}

/// Locks the table so that the stops cannot change until this transaction ends, and returns them.
pub fn at_commit() -> Rc<InForce> {
    table_lock::row_share(&STOPS);
    current()
}

fn read(found: &Found) -> Stop {
    Stop {
        scope: scope(found),
        scope_id: found.get(c"scope_id"),
        project_id: found.get(c"project_id"),
        reason: found.get(c"reason"),
    }
}

fn scope(found: &Found) -> StopScope {
    let label: pg_sys::Oid = found.required(c"scope");
    let sql_type = found.enumeration_of(c"scope");
    let is_it = |scope: &&StopScope| labels::oid(sql_type, scope.as_c_str()) == label;
    // To be safe, treat an unknown scope from a later version as a stop of all work.
    StopScope::ALL
        .iter()
        .find(is_it)
        .copied()
        .unwrap_or(StopScope::All)
}

impl InForce {
    fn of(stops: Vec<Stop>) -> Self {
        let ids = |scope| {
            let of_scope = stops.iter().filter(|stop| stop.scope == scope);
            of_scope.filter_map(|stop| stop.scope_id).collect()
        };
        InForce {
            task_ids: ids(StopScope::Task),
            run_ids: ids(StopScope::Run),
            stops,
        }
    }

    pub fn is_empty(&self) -> bool {
        self.stops.is_empty()
    }

    /// Returns the stop that blocks this work, if any.
    pub fn refuses(&self, work: &Work) -> Option<&Stop> {
        self.naming(work).or_else(|| self.above(work))
    }

    /// Whether a stop applies to this work directly, ignoring its ancestors.
    pub fn names(&self, work: &Work) -> bool {
        self.naming(work).is_some()
    }

    fn naming(&self, work: &Work) -> Option<&Stop> {
        let project = LazyCell::new(|| work.find_project());
        self.stops.iter().find(|stop| stop.names(work, || *project))
    }

    /// Returns the stop on a task or run that this work descends from.
    fn above(&self, work: &Work) -> Option<&Stop> {
        let none = self.task_ids.is_empty() && self.run_ids.is_empty();
        let spends_for_all = work.service.is_some() && work.agent.is_some();
        if none || (work.task.is_none() && !spends_for_all) {
            return None;
        }
        // Run as the owner, because at commit the current role may be an agent's.
        let id = spi::as_owner_of(&STOPS, || self.first_above(work))?;
        self.stops.iter().find(|stop| stop.scope_id == Some(id))
    }

    fn first_above(&self, work: &Work) -> Option<Uuid> {
        spi::connect(|session| {
            ABOVE.with(|statement| {
                let arguments = [
                    work.agent.into(),
                    work.task.into(),
                    self.task_ids.clone().into(),
                    self.run_ids.clone().into(),
                ];
                let rows = statement.rows(session, &arguments);
                rows.first().and_then(|row| row.get(1))
            })
        })
    }
}

/// Caches, by task, whether it or an ancestor is stopped. A run may have 100,000 waiting tasks.
#[derive(Default)]
pub struct Lines(RefCell<HashMap<Uuid, bool>>);

impl Lines {
    /// Whether this task, and therefore all of its descendants, is stopped.
    pub fn of(&self, task_id: Uuid, in_force: &InForce) -> bool {
        if let Some(known) = self.0.borrow().get(&task_id) {
            return *known;
        }
        let work = Work {
            task: Some(task_id),
            ..Work::default()
        };
        let is_stopped = in_force.refuses(&work).is_some();
        self.0.borrow_mut().insert(task_id, is_stopped);
        is_stopped
    }
}
