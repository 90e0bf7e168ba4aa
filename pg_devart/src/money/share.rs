//! How much one agent may have set aside, so that none blocks a service for the others
//! (sql/idempotent/money/money_shares.sql).

use devart_core::choice::Share;
use pgrx::datum::Uuid;

use super::usd;
use crate::pg::spi::{Session, statement};
use crate::row_reader::RowReader;

statement!(
    SHARE,
    "select s.most_usd, s.room_usd from devart_private.share_of_agent($1, $2) s",
    [UUIDOID, UUIDOID]
);

statement!(
    LOCK,
    "select devart_private.lock_share_of_agent($1, $2)",
    [UUIDOID, BOOLOID]
);

/// Locks what the agent may have set aside over all services; false when another request of its has
/// and `patient` is false.
pub fn lock(session: &Session, agent_id: Uuid, patient: bool) -> bool {
    LOCK.with(|statement| {
        let rows = statement.rows(session, &[agent_id.into(), patient.into()]);
        rows.first().is_some_and(|row| row.required(1))
    })
}

/// What the agent may have set aside of the service; `None`: as much as there is.
pub fn of(session: &Session, service_id: Uuid, agent_id: Uuid) -> Option<Share> {
    SHARE.with(|statement| {
        let rows = statement.rows(session, &[service_id.into(), agent_id.into()]);
        let row = rows.first()?;
        let mut columns = RowReader::of(&row);
        let (most, room) = (usd::optional(&mut columns), usd::optional(&mut columns));
        most.zip(room).map(|(most, room)| Share { most, room })
    })
}
