//! Identifies and authorizes the payer of a hold or charge.

use pgrx::datum::Uuid;
use rust_decimal::Decimal;

use super::{retried, usd};
use crate::error::Error;
use crate::isolation;
use crate::lease_token;
use crate::pg::spi::{Row, Session, statement};
use crate::projects;
use crate::row_reader::RowReader;
use crate::stops::Work;

statement!(
    TASK,
    "select t.agent_id, t.attempt, t.lease_token, t.status = 'IN_PROGRESS'
     from devart.tasks t
     where t.id = $1 and t.project_id = $2",
    [UUIDOID, UUIDOID]
);

statement!(
    PROJECT,
    "select devart_private.project_of_payer($1, $2)",
    [UUIDOID, UUIDOID]
);

statement!(
    REQUIRE_ACTIVE,
    "select devart_private.require_active_payer($1, $2)",
    [UUIDOID, UUIDOID]
);

/// Returns a task's current agent, lease and status.
const IN_HAND: &str =
    "select (t.agent_id, t.lease_token, t.status)::text from devart.tasks t where t.id = $1";

const BUDGETS: &str = "select devart_private.budgets_of($1, $2)::text";

statement!(
    EARLIER_ATTEMPT,
    "select max(e.attempt) from devart.task_events e
     where e.task_id = $1 and e.agent_id = $2 and e.to_status = 'IN_PROGRESS'",
    [UUIDOID, UUIDOID]
);

statement!(
    LEFT,
    "select devart_private.money_left($1, $2, $3)",
    [UUIDOID, UUIDOID, UUIDOID]
);

/// The agent, task and attempt that a charge is for. Each is optional.
#[derive(Debug, Clone, Copy)]
pub struct Payer {
    pub agent_id: Option<Uuid>,
    pub task_id: Option<Uuid>,
    pub attempt: Option<i32>,
    pub project_id: Uuid,
    /// The gateway key that pays in place of an agent.
    pub key_id: Option<Uuid>,
    /// The `scope_id` of the customer that a gateway key pays for.
    pub customer_id: Option<Uuid>,
}

impl Payer {
    /// Creates a payer. Its project is that of the agent or key, or else the task's, or else the
    /// request's.
    pub fn new(
        session: &Session,
        agent_id: Option<Uuid>,
        key_id: Option<Uuid>,
        task_id: Option<Uuid>,
        attempt: Option<i32>,
    ) -> Self {
        // An index lookup costs less than a statement.
        let of_agent = agent_id.and_then(|id| projects::of_agent(session, id));
        let project_id: Uuid = of_agent.unwrap_or_else(|| {
            PROJECT.with(|statement| {
                let rows = statement.rows(session, &[key_id.or(agent_id).into(), task_id.into()]);
                rows.first().expect("a function gives a row").required(1)
            })
        });
        Payer {
            agent_id,
            task_id,
            attempt,
            project_id,
            key_id,
            customer_id: None,
        }
    }

    /// Reads the columns task, agent, attempt, project and key of a hold.
    pub fn read(columns: &mut RowReader) -> Self {
        Payer {
            task_id: columns.optional(),
            agent_id: columns.optional(),
            attempt: columns.optional(),
            project_id: columns.required(),
            key_id: columns.optional(),
            customer_id: None,
        }
    }

    /// Returns the id of the paying gateway key or agent.
    pub fn id(&self) -> Option<Uuid> {
        self.key_id.or(self.agent_id)
    }

    /// Returns the task or the key's customer, for the second argument of `budgets_of`.
    pub fn subject_id(&self) -> Option<Uuid> {
        self.task_id.or(self.customer_id)
    }

    /// Describes the work that paying this service starts, for matching against stops.
    pub fn work(&self, service_id: Uuid) -> Work {
        Work {
            project: Some(self.project_id),
            agent: self.agent_id,
            service: Some(service_id),
            task: self.task_id,
            ..Work::default()
        }
    }

    /// Raises 55000 for new spending in an archived project, unless it is for a task.
    pub fn require_active(&self, session: &Session) {
        if self.task_id.is_none() && self.project_id != projects::default() {
            let arguments = [self.project_id.into(), self.agent_id.into()];
            REQUIRE_ACTIVE.with(|statement| statement.rows(session, &arguments).len());
        }
    }

    /// Raises 40001 if the applicable budgets have changed since this transaction's snapshot.
    pub fn require_known_budgets(&self) {
        isolation::require_same_by_now(BUDGETS, [self.id(), self.subject_id()]);
    }

    /// Returns the amount left to spend on the service, or `None` without a hard limit.
    pub fn left(&self, session: &Session, service_id: Uuid) -> Option<Decimal> {
        LEFT.with(|statement| {
            let arguments = [service_id.into(), self.id().into(), self.task_id.into()];
            let rows = statement.rows(session, &arguments);
            usd::optional(&mut RowReader::of(&rows.first()?))
        })
    }

    /// Checks that `agent` (`None` for an operator) may spend for the task. The agent must be
    /// running the task, and `lease_token`, if given, must be its current lease.
    ///
    /// # Errors
    /// [`Error::LeaseLost`] when the lease is not the current one, [`Error::Forbidden`] when the
    /// agent is not running the task, [`Error::InvalidArgument`] for a lease without a task.
    pub fn check(
        session: &Session,
        agent: Option<Uuid>,
        task_id: Option<Uuid>,
        lease_token: Option<Uuid>,
    ) -> Result<Self, Error> {
        let payer = Self::new(session, agent, None, task_id, None);
        let Some(task_id) = task_id else {
            return match lease_token {
                Some(_) => Err(Error::invalid("task_id", "must be given with lease_token")),
                None => Ok(payer),
            };
        };
        retried::void_grants(session);
        isolation::require_same_by_now(IN_HAND, [Some(task_id), None]);
        TASK.with(|statement| {
            let rows = statement.rows(session, &[task_id.into(), payer.project_id.into()]);
            let task = rows.first();
            check_lease(task.as_ref(), lease_token)?;
            check_agent(task.as_ref(), agent)?;
            let (agent_of_task, attempt) =
                task.map_or((None, None), |task| (task.get(1), task.get(2)));
            Ok(Payer {
                agent_id: agent.or(agent_of_task),
                attempt,
                ..payer
            })
        })
    }

    /// Like `check`, for money already spent. Also accepts a task that the agent claimed earlier
    /// and has since lost or finished.
    ///
    /// # Errors
    /// [`Error::Forbidden`] when the agent never worked on the task.
    pub fn of_spent(
        session: &Session,
        agent: Option<Uuid>,
        task_id: Option<Uuid>,
    ) -> Result<Self, Error> {
        let checked = Self::check(session, agent, task_id, None);
        if !matches!(checked, Err(Error::Forbidden(_))) {
            return checked;
        }
        let of_both = agent.zip(task_id);
        match of_both.and_then(|(agent, task_id)| earlier_attempt(session, agent, task_id)) {
            None => checked,
            attempt => Ok(Self::new(session, agent, None, task_id, attempt)),
        }
    }
}

/// Returns the last attempt of the task that this agent claimed, if any.
fn earlier_attempt(session: &Session, agent: Uuid, task_id: Uuid) -> Option<i32> {
    EARLIER_ATTEMPT.with(|statement| {
        let rows = statement.rows(session, &[task_id.into(), agent.into()]);
        rows.first()?.get(1)
    })
}

fn check_lease(task: Option<&Row>, lease_token: Option<Uuid>) -> Result<(), Error> {
    let Some(lease_token) = lease_token else {
        return Ok(());
    };
    let sealed = lease_token::seal(lease_token);
    let is_current = task.is_some_and(|task| task.required(4) && task.get(3) == Some(sealed));
    let lost = || Error::lease_lost("is not the current lease of the task");
    is_current.then_some(()).ok_or_else(lost)
}

fn check_agent(task: Option<&Row>, agent: Option<Uuid>) -> Result<(), Error> {
    let Some(agent) = agent else {
        return Ok(());
    };
    let works_on_it = task.is_some_and(|task| task.required(4) && task.get(1) == Some(agent));
    works_on_it.then_some(()).ok_or(Error::Forbidden(
        "an agent can charge only for a task that it has claimed",
    ))
}
