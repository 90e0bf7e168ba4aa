//! Takes money from a service, either by a conditional update or under a lock.

use devart_core::status::ServiceState;
use pgrx::datum::Uuid;
use rust_decimal::Decimal;

use super::payer::Payer;
use super::usd;
use crate::pg::spi::{Session, statement};
use crate::row_reader::RowReader;

statement!(
    TAKE,
    include_str!("take.sql"),
    [
        UUIDOID, NUMERICOID, NUMERICOID, UUIDOID, UUIDOID, BOOLOID, BOOLOID, NUMERICOID, UUIDOID
    ]
);
statement!(
    TAKE_LOCKED,
    include_str!("take_locked.sql"),
    [UUIDOID, NUMERICOID, NUMERICOID]
);
statement!(
    REACHED,
    "select devart_private.service_reached($1)",
    [UUIDOID]
);
statement!(
    STATUS,
    "select s.status::text from devart.service_registry s where s.id = $1",
    [UUIDOID]
);

/// The increases of the spent and held amounts, in US dollars.
#[derive(Debug, Clone, Copy)]
pub struct Deltas {
    pub spent: Decimal,
    pub held: Decimal,
}

/// The state of a service after money was taken.
pub struct Taken {
    pub window_id: Uuid,
    pub spent: Decimal,
    /// The amount left under the hard limit.
    pub room: Option<Decimal>,
    pub suspended: bool,
}

impl Taken {
    /// The first columns of take.sql and take_locked.sql.
    fn read(columns: &mut RowReader) -> Self {
        Taken {
            window_id: columns.required(),
            spent: usd::required(columns),
            room: usd::optional(columns),
            suspended: columns.required(),
        }
    }
}

/// The conditions of the conditional update.
#[derive(Debug, Clone, Copy)]
pub struct Conditions {
    /// The caller has already checked budgets and fallbacks.
    pub looked: bool,
    /// Fail if the service is deferred.
    pub waits: bool,
    /// Fail if the total held would exceed this fraction of the service's limit.
    pub share: Option<Decimal>,
}

/// Takes the money if the limit has room and no alert is due.
pub fn on_condition(
    session: &Session,
    service_id: Uuid,
    deltas: Deltas,
    payer: &Payer,
    conditions: Conditions,
) -> Option<Taken> {
    TAKE.with(|statement| {
        let arguments = [
            service_id.into(),
            usd::datum(deltas.spent).into(),
            usd::datum(deltas.held).into(),
            payer.id().into(),
            payer.subject_id().into(),
            conditions.looked.into(),
            conditions.waits.into(),
            conditions.share.map(usd::datum).into(),
            payer.project_id.into(),
        ];
        let rows = statement.rows(session, &arguments);
        let row = rows.first()?;
        Some(Taken::read(&mut RowReader::of(&row)))
    })
}

/// Takes the money from a locked service without checking its limit. Sends alerts and suspends the
/// service as needed.
pub fn for_sure(session: &Session, service_id: Uuid, deltas: Deltas) -> Taken {
    let (taken, is_reached): (Taken, bool) = TAKE_LOCKED.with(|statement| {
        let arguments = [
            service_id.into(),
            usd::datum(deltas.spent).into(),
            usd::datum(deltas.held).into(),
        ];
        let rows = statement.rows(session, &arguments);
        let row = rows.first().expect("the service is locked");
        let mut columns = RowReader::of(&row);
        (Taken::read(&mut columns), columns.required())
    });
    let suspended = taken.suspended || is_reached && reached(session, service_id);
    Taken { suspended, ..taken }
}

/// Sends alerts for the threshold or limit that the locked service has reached. Returns whether the
/// service is suspended.
pub fn reached(session: &Session, service_id: Uuid) -> bool {
    REACHED.with(|statement| statement.rows(session, &[service_id.into()]).len());
    STATUS.with(|statement| {
        let rows = statement.rows(session, &[service_id.into()]);
        let status = rows.first().map(|row| RowReader::of(&row).label());
        status == Some(ServiceState::Suspended)
    })
}
