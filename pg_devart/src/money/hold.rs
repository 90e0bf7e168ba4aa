//! Holds: money that is reserved until it is settled, is released or expires.

use std::collections::BTreeMap;

use devart_core::price::{Prices, Usage};
use devart_core::settlement::Held;
use devart_core::status::HoldStatus;
use pgrx::JsonB;
use pgrx::datum::{TimestampWithTimeZone, Uuid};
use rust_decimal::Decimal;
use serde_json::Value;

use super::payer::Payer;
use super::{prices, usd};
use crate::caller::{self, Acting};
use crate::error::Error;
use crate::pg::spi::{Row, Session, statement};
use crate::row_reader::RowReader;
use crate::stops::Work;

statement!(
    LOCK,
    concat!(
        include_str!("read_holds.sql"),
        "where h.id = $1 for no key update"
    ),
    [UUIDOID]
);
statement!(
    LOCK_ALL,
    concat!(
        include_str!("read_holds.sql"),
        "where h.id = any ($1) order by h.id for no key update"
    ),
    [UUIDARRAYOID]
);
statement!(
    PAYER,
    "select h.task_id, h.agent_id, h.attempt, h.project_id, h.key_id, h.service_id
     from devart.holds h where h.id = $1",
    [UUIDOID]
);
statement!(
    IN_PROJECT,
    "select where devart_private.in_project($1)",
    [UUIDOID]
);

/// A hold, locked.
pub struct Hold {
    pub id: Uuid,
    pub service_id: Uuid,
    pub window_id: Uuid,
    pub budget_ids: Vec<Uuid>,
    pub budget_window_ids: Vec<Uuid>,
    pub amount: Decimal,
    status: HoldStatus,
    presumed: bool,
    pub payer: Payer,
    /// The prices pinned when the hold was created.
    pub prices: Option<Prices>,
    pub delegated_from: Option<Uuid>,
    /// The settled cost and its stored response, or a user's correction. `None` until then.
    pub settlement: Option<Value>,
    pub created_at: TimestampWithTimeZone,
    pub expires_at: TimestampWithTimeZone,
    /// The total usage that was reserved, including extensions. Empty if only dollars were given.
    pub usage: Usage,
    is_for_sandbox: bool,
    pub is_for_gateway: bool,
}

impl Hold {
    /// Locks a hold on behalf of its own agent or an operator. Only operators and devart itself may
    /// lock the hold of a sandbox or model call. An agent could otherwise settle or release it and
    /// leave the work unpaid.
    ///
    /// # Errors
    /// [`Error::NotFound`], [`Error::Forbidden`], [`Error::WrongState`] for the hold of a sandbox
    /// or a model call.
    pub fn lock(session: &Session, hold_id: Uuid, acting: Acting) -> Result<Self, Error> {
        let hold = Self::lock_unchecked(session, hold_id)?;
        check_owner(session, hold_id, &hold.payer, acting)?;
        if hold.is_for_gateway && !caller::is_operator() {
            let problem = "The hold belongs to a model call and is settled by the gateway.";
            return Err(Error::wrong_state("hold_id", problem));
        }
        match hold.is_for_sandbox && !caller::is_operator() {
            true => Err(of_sandbox()),
            false => Ok(hold),
        }
    }

    /// Locks a hold without checking the caller.
    ///
    /// # Errors
    /// [`Error::NotFound`].
    pub fn lock_unchecked(session: &Session, hold_id: Uuid) -> Result<Self, Error> {
        let hold = LOCK.with(|statement| {
            let rows = statement.rows(session, &[hold_id.into()]);
            rows.first().map(|row| Hold::read(&row))
        });
        hold.ok_or_else(|| unknown(hold_id))
    }

    /// Locks holds in id order, and returns them in the order of `ids`.
    ///
    /// # Errors
    /// [`Error::NotFound`], also for an id that is repeated.
    pub fn lock_all(session: &Session, ids: &[Uuid]) -> Result<Vec<Self>, Error> {
        let rows = LOCK_ALL.with(|statement| statement.rows(session, &[ids.to_vec().into()]));
        let holds = rows.iter().map(|row| Hold::read(&row));
        let mut holds: BTreeMap<Uuid, Hold> = holds.map(|hold| (hold.id, hold)).collect();
        let take = |id: &Uuid| holds.remove(id).ok_or_else(|| unknown(*id));
        ids.iter().map(take).collect()
    }

    /// Checks that the caller owns the hold, without locking it. Returns the agent (`None` for an
    /// operator) and the work that the hold pays for.
    ///
    /// # Errors
    /// [`Error::NotFound`], [`Error::Forbidden`].
    pub fn owner(
        session: &Session,
        hold_id: Uuid,
        acting: Acting,
    ) -> Result<(Option<Uuid>, Work), Error> {
        let found = PAYER.with(|statement| {
            let rows = statement.rows(session, &[hold_id.into()]);
            rows.first().map(|row| {
                let mut columns = RowReader::of(&row);
                (Payer::read(&mut columns), columns.required())
            })
        });
        let (payer, service_id) = found.ok_or_else(|| unknown(hold_id))?;
        Ok((
            check_owner(session, hold_id, &payer, acting)?,
            payer.work(service_id),
        ))
    }

    /// Reads the columns of read_holds.sql.
    fn read(row: &Row) -> Self {
        let mut columns = RowReader::of(row);
        Hold {
            id: columns.required(),
            service_id: columns.required(),
            window_id: columns.required(),
            budget_ids: columns.required(),
            budget_window_ids: columns.required(),
            amount: usd::required(&mut columns),
            status: columns.label(),
            payer: Payer::read(&mut columns),
            prices: columns
                .optional()
                .and_then(|JsonB(json)| Prices::from_json(&json)),
            delegated_from: columns.optional(),
            settlement: columns.optional().map(|JsonB(json)| json),
            created_at: columns.required(),
            presumed: columns.required(),
            expires_at: columns.required(),
            usage: columns
                .optional()
                .and_then(|JsonB(json)| Usage::from_json(&json).ok())
                .unwrap_or_default(),
            is_for_sandbox: columns.required(),
            is_for_gateway: columns.required(),
        }
    }

    /// Returns the hold's state for computing a settlement.
    pub fn held(&self) -> Held {
        match self.status {
            HoldStatus::Held => Held::Open(self.amount),
            HoldStatus::Settled if self.presumed => Held::Presumed(self.amount),
            _ => Held::GivenBack,
        }
    }

    /// Returns the pinned prices, or else the prices in force when the hold was created.
    pub fn prices_then(&self, session: &Session) -> Option<Prices> {
        let pinned = self.prices.clone();
        pinned.or_else(|| prices::then(session, self.service_id, self.created_at))
    }

    /// Whether the money is still reserved.
    pub fn is_open(&self) -> bool {
        self.status == HoldStatus::Held
    }
}

/// Checks that the caller owns the hold. Returns the agent, or `None` for an operator. A hold in
/// another project is reported as not found.
fn check_owner(
    session: &Session,
    hold_id: Uuid,
    payer: &Payer,
    acting: Acting,
) -> Result<Option<Uuid>, Error> {
    let agent = acting.on(payer.task_id);
    let is_own = matches!(&agent, Ok(Some(id)) if payer.agent_id == Some(*id));
    let is_foreign = || {
        IN_PROJECT.with(|statement| {
            statement
                .rows(session, &[payer.project_id.into()])
                .is_empty()
        })
    };
    if !is_own && is_foreign() {
        return Err(unknown(hold_id));
    }
    let agent = agent?;
    match agent.is_some() && agent != payer.agent_id {
        true => Err(Error::Forbidden("the hold belongs to another agent")),
        false => Ok(agent),
    }
}

fn of_sandbox() -> Error {
    let problem =
        "The hold belongs to a sandbox and is settled only when the sandbox ends or is suspended.";
    Error::wrong_state("hold_id", problem)
}

fn unknown(hold_id: Uuid) -> Error {
    Error::not_found("hold_id", format!("No hold has the id {hold_id}."))
}
