//! Who calls: the role that was taken, and the person, service account or agent that the request's
//! claims name.
//!
//! The API, PostgREST and Supabase set both for each transaction (docs/operations/access.md).
//! Functions that run with their owner's rights still see the caller here, since the outer user is
//! the one that SET ROLE chose.

pub mod agent_status;
mod as_devart;
mod as_person;
mod claims;
mod kind;
mod sandbox_token;
mod session;
mod task_token;

use pgrx::datum::Uuid;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use self::claims::Claims;
use self::kind::{Kind, kind};
use crate::error::Error;
use crate::pg::session_user;
use crate::pg::spi::{self, statement};

statement!(MANAGES_MONEY, "select devart.may_write('money')", []);

/// Who works on tasks: an agent, or an operator in its place.
#[derive(Debug, Clone, Copy)]
pub struct Acting {
    /// `None` for an operator, who may do what any agent may.
    agent: Option<Uuid>,
    /// The one task that the agent's token is for, if it is for one.
    only_task: Option<Uuid>,
}

impl Acting {
    const ANYBODY: Self = Acting {
        agent: None,
        only_task: None,
    };

    /// The agent, for what it does for this task (`None`: for none in particular); `None` for an
    /// operator.
    ///
    /// # Errors
    /// [`Error::Forbidden`] when its token is for another task.
    pub fn on(self, task_id: Option<Uuid>) -> Result<Option<Uuid>, Error> {
        match self.only_task {
            Some(only) if task_id != Some(only) => Err(Error::Forbidden(
                "the token is for one task, and this request is outside that task",
            )),
            _ => Ok(self.agent),
        }
    }

    /// The same for what it does for each of these tasks.
    ///
    /// # Errors
    /// As [`Acting::on`].
    pub fn on_each(self, task_ids: &[Uuid]) -> Result<Option<Uuid>, Error> {
        for task_id in task_ids {
            self.on(Some(*task_id))?;
        }
        Ok(self.agent)
    }

    /// The agent, if it calls with all that it may.
    pub fn whole_agent(self) -> Option<Uuid> {
        self.agent.filter(|_| self.only_task.is_none())
    }

    /// Whose idempotency keys the caller uses: with a token for one task the task's, so that it takes
    /// none of its agent's; `None` for an operator.
    pub fn key_owner(self) -> Option<Uuid> {
        self.only_task.or(self.agent)
    }

    /// The agent with all that it may; `None` for an operator.
    ///
    /// # Errors
    /// [`Error::Forbidden`] when its token is for one task.
    fn on_all(self) -> Result<Option<Uuid>, Error> {
        self.on(None)
    }
}

/// Who works on tasks by this call. What is done for a task, [`Acting::on`] has to be asked about.
///
/// # Errors
/// [`Error::Forbidden`] for people and strangers, when the role is the agents' and the claims name
/// none, and for an agent that may not act now, or whose token is for a lease or sandbox that is
/// over.
pub fn acting() -> Result<Acting, Error> {
    let Some(claims) = agents_claims()? else {
        return Ok(Acting::ANYBODY);
    };
    agent_status::check(claims.subject, claims.key_id())?;
    let lease = claims.task_lease()?;
    if let Some(lease) = &lease {
        task_token::check(claims.subject, lease)?;
    }
    if let Some(sandbox_id) = claims.sandbox_id()? {
        sandbox_token::check(sandbox_id)?;
    }
    Ok(Acting {
        agent: Some(claims.subject),
        only_task: lease.map(|lease| lease.task_id),
    })
}

/// The agent that the caller acts for.
///
/// An agent acts for itself: `requested` may be left out and must not name another. Operators
/// act for whom they name.
///
/// # Errors
/// [`Error::Forbidden`] for an agent that names another, may not act now, has no valid claims or
/// a token for one task, [`Error::InvalidArgument`] for an operator that names nobody.
pub fn acting_agent(requested: Option<Uuid>) -> Result<Uuid, Error> {
    itself_or(acting()?.on_all()?, requested)
}

/// The agent that the caller tells of: as [`acting_agent`], and also one that is deactivated, which
/// is how it learns of that.
///
/// # Errors
/// As [`acting_agent`].
pub fn reporting_agent(requested: Option<Uuid>) -> Result<Uuid, Error> {
    let Some(claims) = agents_claims()? else {
        return itself_or(None, requested);
    };
    agent_status::check_key(claims.subject, claims.key_id())?;
    if claims.task_lease()?.is_some() {
        return Err(Error::Forbidden("the token is for one task"));
    }
    itself_or(Some(claims.subject), requested)
}

/// Who says what was spent: as [`acting`], and also an agent that is deactivated by now, since the
/// money is gone all the same. That holds for the agent itself: its token for one task says nothing
/// once the lease is over.
///
/// # Errors
/// As [`acting`].
pub fn settling() -> Result<Acting, Error> {
    let Some(claims) = agents_claims()? else {
        return Ok(Acting::ANYBODY);
    };
    if claims.task_lease()?.is_some() {
        return acting();
    }
    agent_status::check_key(claims.subject, claims.key_id())?;
    Ok(Acting {
        agent: Some(claims.subject),
        only_task: None,
    })
}

fn itself_or(own: Option<Uuid>, requested: Option<Uuid>) -> Result<Uuid, Error> {
    match (own, requested) {
        (Some(own), Some(other)) if own != other => {
            Err(Error::Forbidden("an agent can only act for itself"))
        }
        (Some(own), _) => Ok(own),
        (None, Some(requested)) => Ok(requested),
        (None, None) => Err(Error::invalid(
            "agent_id",
            "must be given by callers who are not agents",
        )),
    }
}

/// Who gives money back: as [`acting`], and also who manages money, who may do so with anybody's.
///
/// # Errors
/// As [`acting`].
pub fn releasing() -> Result<Acting, Error> {
    if kind() == Kind::Person && manages_money() {
        return Ok(Acting::ANYBODY);
    }
    acting()
}

fn manages_money() -> bool {
    spi::connect(|session| {
        MANAGES_MONEY.with(|statement| {
            let rows = statement.rows(session, &[]);
            rows.first().is_some_and(|row| row.required(1))
        })
    })
}

/// The claims of the agent that calls; `None` for an operator.
fn agents_claims() -> Result<Option<Claims>, Error> {
    match kind() {
        Kind::Operator => Ok(None),
        Kind::Agent => {
            let claims = Claims::of_request().map(Some);
            claims.ok_or(Error::Forbidden(
                "the request's claims do not identify an agent",
            ))
        }
        Kind::Person | Kind::Anonymous | Kind::Stranger => {
            Err(Error::Forbidden("only agents may do this"))
        }
    }
}

/// The person, service account or agent that the claims name; `None` for anonymous callers and
/// operators. In whose name something is done, not whether it may.
pub fn id() -> Option<Uuid> {
    let is_somebody = matches!(kind(), Kind::Person | Kind::Agent);
    let claims = is_somebody.then(Claims::of_request)?;
    claims.map(|claims| claims.subject)
}

/// The agent that calls with all that it may; `None` for everybody else, also for its token for one
/// task.
pub fn whole_agent() -> Option<Uuid> {
    if kind() != Kind::Agent {
        return None;
    }
    acting().ok()?.on_all().ok()?
}

/// Whether an agent's token for one task is shown.
pub fn is_on_one_task() -> bool {
    acting().is_ok_and(|caller| caller.only_task.is_some())
}

/// Whether the caller is one of the operators of the database, or devart itself.
pub fn is_operator() -> bool {
    kind() == Kind::Operator
}

/// How history and the audit log name the caller: `agent:<uuid>`, `user:<uuid>`, `service:<uuid>` or
/// `role:<name>`.
pub fn actor() -> String {
    let kind = match kind() {
        Kind::Agent => "agent",
        Kind::Person => "user",
        Kind::Anonymous | Kind::Operator | Kind::Stranger => {
            let name = session_user::outer_name();
            return format!("role:{}", name.as_deref().unwrap_or("unknown"));
        }
    };
    match Claims::of_request() {
        Some(claims) if kind == "user" && claims.service_key_id().is_some() => {
            format!("service:{}", claims.subject)
        }
        Some(claims) => format!("{kind}:{}", claims.subject),
        None => format!("{kind}:unknown"),
    }
}

/// The person, service account or agent that calls, in whose name things are written down; null for
/// anybody else.
#[pg_extern(stable, parallel_safe)]
fn my_id() -> Option<Uuid> {
    id()
}

/// The agent that calls, or null; null also for one that may not act now, and for a token that is
/// for one task (`my_task_id`).
#[pg_extern(stable, parallel_restricted)]
fn my_agent_id() -> Option<Uuid> {
    whole_agent()
}

/// The task that the agent's token is for, as long as the token counts; null for everybody else.
#[pg_extern(stable, parallel_restricted)]
fn my_task_id() -> Option<Uuid> {
    if kind() != Kind::Agent {
        return None;
    }
    acting().ok()?.only_task
}

/// The person who calls, or null. Everything that people may do asks this, so a token whose session
/// has ended is refused at every door.
#[pg_extern(stable, parallel_restricted)]
fn my_user_id() -> Result<Option<Uuid>, ErrorReport> {
    let claims = (kind() == Kind::Person).then(Claims::of_request).flatten();
    let Some(claims) = claims.filter(|claims| claims.service_key_id().is_none()) else {
        return Ok(None);
    };
    session::check(claims.session_id())?;
    Ok(Some(claims.subject))
}

/// The service account that calls, or null; null also when its key does not count any more.
#[pg_extern(stable, parallel_restricted)]
fn my_account_id() -> Option<Uuid> {
    let claims = (kind() == Kind::Person).then(Claims::of_request)??;
    let key_id = claims.service_key_id()?;
    agent_status::is_live_service_key(claims.subject, key_id).then_some(claims.subject)
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// How history and the audit log name the caller.
    #[pg_extern(stable, parallel_safe)]
    fn actor() -> String {
        super::actor()
    }

    /// Whether the caller is anybody but one of the operators of the database.
    #[pg_extern(stable, parallel_safe)]
    fn is_api_caller() -> bool {
        !is_operator()
    }
}
