//! Identifies the caller from the current role and the request's JWT claims.
//!
//! The API, PostgREST and Supabase set both for each transaction (docs/operations/access.md).
//! Security definer functions still see the caller here, because the outer user is the role that
//! SET ROLE chose.
//!
//! Read `acting` first. Functions that work on tasks call it, and then `Acting::on` for each task.
//! It uses the files in `caller/`:
//!
//! - `kind.rs` classifies the role, and `claims.rs` parses the claims.
//! - `agent_status.rs` checks `devart.agents` and the tables of agent and service account keys.
//! - `task_token.rs` checks the lease in `devart.tasks`, and `sandbox_token.rs` checks
//!   `devart.agent_sandboxes`.
//!
//! `session.rs` checks a user's session in `devart_private.sessions`. `as_person.rs` and
//! `as_devart.rs` let trusted functions run a statement as a user or as the owner.
//!
//! Invariants:
//!
//! - The role decides the kind of caller. Claims only say which agent or user it is.
//! - Credential checks read the latest committed state, so a revocation also applies to an open
//!   REPEATABLE READ transaction.
//! - A task token is valid only for its own task, and only during its lease.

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

/// A caller that may work on tasks: an agent or an operator.
#[derive(Debug, Clone, Copy)]
pub struct Acting {
    /// `None` for an operator, who has the privileges of every agent.
    agent: Option<Uuid>,
    /// The only task that the caller may work on, if it has a task token.
    only_task: Option<Uuid>,
}

impl Acting {
    const ANYBODY: Self = Acting {
        agent: None,
        only_task: None,
    };

    /// Authorizes work on this task, or on no particular task if `task_id` is `None`. Returns the
    /// agent, or `None` for an operator.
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

    /// Authorizes work on each of these tasks.
    ///
    /// # Errors
    /// As [`Acting::on`].
    pub fn on_each(self, task_ids: &[Uuid]) -> Result<Option<Uuid>, Error> {
        for task_id in task_ids {
            self.on(Some(*task_id))?;
        }
        Ok(self.agent)
    }

    /// Returns the agent, unless it calls with a task token.
    pub fn whole_agent(self) -> Option<Uuid> {
        self.agent.filter(|_| self.only_task.is_none())
    }

    /// Returns the owner of the caller's idempotency keys, or `None` for an operator. A task token
    /// uses the task's namespace, so that it cannot occupy its agent's keys.
    pub fn key_owner(self) -> Option<Uuid> {
        self.only_task.or(self.agent)
    }

    /// Requires the agent's full privileges. Returns the agent, or `None` for an operator.
    ///
    /// # Errors
    /// [`Error::Forbidden`] when its token is for one task.
    fn on_all(self) -> Result<Option<Uuid>, Error> {
        self.on(None)
    }
}

/// Authenticates a caller that works on tasks. Call [`Acting::on`] before acting on a specific
/// task.
///
/// # Errors
/// [`Error::Forbidden`] if the caller is neither an agent nor an operator, the claims identify no
/// agent, the agent may not act, or the token's lease or sandbox has ended.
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

/// Returns the agent that the caller acts for.
///
/// An agent acts for itself, so `requested` is optional and must not name another agent. An
/// operator acts for the agent in `requested`.
///
/// # Errors
/// [`Error::Forbidden`] for an agent that names another, may not act, has invalid claims or has a
/// task token. [`Error::InvalidArgument`] for an operator without `requested`.
pub fn acting_agent(requested: Option<Uuid>) -> Result<Uuid, Error> {
    itself_or(acting()?.on_all()?, requested)
}

/// Like [`acting_agent`], but also accepts a deactivated agent, which learns of its deactivation
/// from the heartbeat response.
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

/// Authenticates a caller that reports a cost. Like [`acting`], but also accepts a deactivated
/// agent, because the money was spent regardless. A task token is still rejected once its lease has
/// ended.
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

/// Authenticates a caller that releases a hold. Like [`acting`], but also accepts a user with write
/// access to money, who may release any hold.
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

/// Returns the calling agent's claims, or `None` for an operator.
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

/// Returns the user, service account or agent in the claims, or `None` for other callers. Use it
/// for attribution, not authorization.
pub fn id() -> Option<Uuid> {
    let is_somebody = matches!(kind(), Kind::Person | Kind::Agent);
    let claims = is_somebody.then(Claims::of_request)?;
    claims.map(|claims| claims.subject)
}

/// Returns the calling agent if it has its full privileges. `None` for a task token and for all
/// other callers.
pub fn whole_agent() -> Option<Uuid> {
    if kind() != Kind::Agent {
        return None;
    }
    acting().ok()?.on_all().ok()?
}

/// Whether the caller has a valid task token.
pub fn is_on_one_task() -> bool {
    acting().is_ok_and(|caller| caller.only_task.is_some())
}

/// Whether the caller is one of the operators of the database, or devart itself.
pub fn is_operator() -> bool {
    kind() == Kind::Operator
}

/// Returns the caller's name for the history and the audit log: `agent:<uuid>`, `user:<uuid>`,
/// `service:<uuid>` or `role:<name>`.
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

/// Returns the calling user, service account or agent, for attribution. Null for other callers.
#[pg_extern(stable, parallel_safe)]
fn my_id() -> Option<Uuid> {
    id()
}

/// Returns the calling agent, or null. Also null for an agent that may not act, and for a task
/// token (see `my_task_id`).
#[pg_extern(stable, parallel_restricted)]
fn my_agent_id() -> Option<Uuid> {
    whole_agent()
}

/// Returns the task of a valid task token, or null for other callers.
#[pg_extern(stable, parallel_restricted)]
fn my_task_id() -> Option<Uuid> {
    if kind() != Kind::Agent {
        return None;
    }
    acting().ok()?.only_task
}

/// Returns the calling user, or null. Every permission check for users calls this, so a token whose
/// session has ended is rejected on every interface.
#[pg_extern(stable, parallel_restricted)]
fn my_user_id() -> Result<Option<Uuid>, ErrorReport> {
    let claims = (kind() == Kind::Person).then(Claims::of_request).flatten();
    let Some(claims) = claims.filter(|claims| claims.service_key_id().is_none()) else {
        return Ok(None);
    };
    session::check(claims.session_id())?;
    Ok(Some(claims.subject))
}

/// Returns the calling service account, or null. Also null if its key is revoked or expired.
#[pg_extern(stable, parallel_restricted)]
fn my_account_id() -> Option<Uuid> {
    let claims = (kind() == Kind::Person).then(Claims::of_request)??;
    let key_id = claims.service_key_id()?;
    agent_status::is_live_service_key(claims.subject, key_id).then_some(claims.subject)
}

#[pg_schema]
mod devart_private {
    use super::*;

    /// Returns the caller's name for the history and the audit log.
    #[pg_extern(stable, parallel_safe)]
    fn actor() -> String {
        super::actor()
    }

    /// Whether the caller is not a database operator.
    #[pg_extern(stable, parallel_safe)]
    fn is_api_caller() -> bool {
        !is_operator()
    }
}
