//! Loads the claiming agent and the lanes that it can serve.

use std::ffi::CStr;
use std::rc::Rc;

use devart_core::capabilities;
use pgrx::datum::Uuid;

use super::lanes::{self, Lane};
use crate::caller::agent_status;
use crate::error::Error;
use crate::pg::index::{Index, Key};
use crate::pg::spi::Session;
use crate::stops::{self, InForce, Work};
use crate::{projects, settings};

const AGENTS: Index = Index {
    schema: c"devart",
    table: c"agents",
    name: c"agents_pkey",
};
const TAKES_GENERAL: &CStr = c"takes_general_tasks";

/// An agent that is not deactivated.
pub struct Worker {
    pub agent_id: Uuid,
    pub project_id: Uuid,
    /// Lanes whose required capabilities the agent has.
    pub lanes: Vec<i32>,
    /// The duration of a lease, in seconds.
    pub lease_seconds: f64,
    /// The waiting time that raises a task by one priority level, in microseconds.
    pub aging_us: i64,
    /// The number of expired leases that makes a task a suspect (`suspects.rs`).
    pub suspect_rescues: i32,
    /// The stops in force.
    pub stops: Rc<InForce>,
}

impl Worker {
    /// Whether a stop or pause blocks all work for this agent.
    pub fn is_stopped(&self) -> bool {
        self.stops.refuses(&self.work(None, None, None)).is_some()
    }

    /// Describes the work that claiming this task starts, for matching against stops.
    pub fn work(&self, task: Option<Uuid>, service: Option<Uuid>, run: Option<Uuid>) -> Work {
        Work {
            agent: Some(self.agent_id),
            project: Some(self.project_id),
            service,
            run,
            task,
            ..Work::default()
        }
    }
}

/// Looks the agent up.
///
/// # Errors
/// [`Error::NotFound`] for no such agent, [`Error::Forbidden`] for one that is deactivated.
pub fn load(session: &Session, agent_id: Uuid) -> Result<Worker, Error> {
    let agent = AGENTS.first_by_now(session, &[Key::equals(agent_id)], |found| {
        (!agent_status::is_deactivated(found)).then(|| {
            let capabilities: Vec<String> = found.required(c"capabilities");
            let takes_general = found.required::<bool>(TAKES_GENERAL);
            (projects::of_found(found), capabilities, takes_general)
        })
    });
    let (project_id, capabilities, takes_general) = agent
        .ok_or_else(|| Error::not_found("agent_id", format!("No agent has the id {agent_id}.")))?
        .ok_or(agent_status::DEACTIVATED)?;
    let settings = settings::current(session);
    Ok(Worker {
        agent_id,
        project_id,
        lanes: lanes_for(session, project_id, &capabilities, takes_general),
        lease_seconds: settings.lease_seconds,
        aging_us: settings.aging_us,
        suspect_rescues: (settings.max_rescues + 1) / 2,
        stops: stops::current(),
    })
}

fn lanes_for(
    session: &Session,
    project_id: Uuid,
    capabilities: &[String],
    takes_general: bool,
) -> Vec<i32> {
    let lanes = lanes::of(session, project_id);
    let can_serve =
        |lane: &&Lane| capabilities::serves(capabilities, takes_general, &lane.required);
    lanes.iter().filter(can_serve).map(|lane| lane.id).collect()
}
