//! Limits how much one agent may hold, so that it cannot block a service for other agents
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

/// Locks the agent's share across all services. Returns false if another of its requests has the
/// lock and `may_wait` is false.
pub fn lock(session: &Session, agent_id: Uuid, may_wait: bool) -> bool {
    LOCK.with(|statement| {
        let rows = statement.rows(session, &[agent_id.into(), may_wait.into()]);
        rows.first().is_some_and(|row| row.required(1))
    })
}

/// Returns the agent's share of the service, or `None` if it is unlimited.
pub fn of(session: &Session, service_id: Uuid, agent_id: Uuid) -> Option<Share> {
    SHARE.with(|statement| {
        let rows = statement.rows(session, &[service_id.into(), agent_id.into()]);
        let row = rows.first()?;
        let mut columns = RowReader::of(&row);
        let (most, room) = (usd::optional(&mut columns), usd::optional(&mut columns));
        most.zip(room).map(|(most, room)| Share { most, room })
    })
}
