//! Replays a claim whose response was lost.
//!
//! The lease tokens of a claim are derived from its claim key, so the tasks themselves identify the
//! claim. Nothing else is stored, and tasks that have since ended are not returned.

use pgrx::datum::Uuid;

use super::claimed::{Claimed, ClaimedTask, claimed_columns};
use super::trust;
use crate::pg::spi::{Row, Session, statement};
use crate::row_reader::RowReader;

statement!(
    LOCK,
    "select devart_private.take_lock(hashtextextended('devart claim ' || $1::text, 0))",
    [UUIDOID]
);
statement!(
    REPLAY,
    concat!(
        "select\n",
        claimed_columns!(),
        ",\n",
        include_str!("claim_replay.sql")
    ),
    [UUIDOID, UUIDOID]
);

/// Returns the tasks that `agent_id` still holds from an earlier claim with this key, or none
/// without a key. Waits for a concurrent claim with the same key.
pub fn replay(session: &Session, agent_id: Uuid, key: Option<Uuid>) -> Vec<ClaimedTask> {
    let Some(key) = key else {
        return Vec::new();
    };
    LOCK.with(|statement| statement.rows(session, &[key.into()]).len());
    REPLAY.with(|statement| {
        let rows = statement.rows(session, &[agent_id.into(), key.into()]);
        rows.iter().map(|row| read(session, &row)).collect()
    })
}

fn read(session: &Session, row: &Row) -> ClaimedTask {
    let mut columns = RowReader::of(row);
    let claimed = Claimed::read(&mut columns);
    let trust = trust::of(session, claimed.task_id);
    claimed.handed_out(trust, columns.optional())
}
