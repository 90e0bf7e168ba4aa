//! The default estimate for a call, based on the recent costs that maintain() records
//! (sql/idempotent/money/money_estimates.sql).

use pgrx::datum::Uuid;
use rust_decimal::Decimal;

use super::usd;
use crate::pg::spi::{Session, statement};
use crate::row_reader::RowReader;

statement!(ESTIMATE, include_str!("estimate.sql"), [UUIDOID, UUIDOID]);

/// Returns the amount to hold for a call to the service, based on the task's kind if there is a
/// task. Returns `None` if the service has neither a history nor an estimate floor.
pub fn of(session: &Session, service_id: Uuid, task_id: Option<Uuid>) -> Option<Decimal> {
    ESTIMATE.with(|statement| {
        let rows = statement.rows(session, &[service_id.into(), task_id.into()]);
        usd::optional(&mut RowReader::of(&rows.first()?))
    })
}
