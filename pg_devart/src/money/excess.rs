//! Costs that a project reports beyond its own budget (sql/idempotent/money/excess_reports.sql).

use pgrx::datum::Uuid;
use rust_decimal::Decimal;

use super::ledger::Place;
use super::payer::Payer;
use super::usd;
use crate::caller;
use crate::pg::spi::{Session, statement};

statement!(
    EXCEEDS,
    "select where $2 > devart_private.room_to_report($1)",
    [UUIDOID, NUMERICOID]
);
statement!(
    COUNT,
    "select * from devart_private.count_excess($1, $2, $3, $4, $5)",
    [UUIDOID, UUIDOID, UUIDARRAYOID, UUIDOID, NUMERICOID]
);

/// Whether the project's budget, which is locked, has no room for an amount that the caller reports.
pub fn is_excess(session: &Session, payer: &Payer, amount: Decimal) -> bool {
    let arguments = [payer.project_id.into(), usd::datum(amount).into()];
    !caller::is_operator()
        && EXCEEDS.with(|statement| !statement.rows(session, &arguments).is_empty())
}

/// Counts the amount against the project's own limits. Returns the service's window and the
/// budgets' windows for its ledger entry.
pub fn count(session: &Session, place: &Place, amount: Decimal) -> (Uuid, Vec<Uuid>) {
    let arguments = [
        place.service_id.into(),
        place.window_id.into(),
        place.budget_window_ids.to_vec().into(),
        place.payer.task_id.into(),
        usd::datum(amount).into(),
    ];
    COUNT.with(|statement| {
        let rows = statement.rows(session, &arguments);
        let row = rows.first().expect("a function gives a row");
        (row.required(1), row.required(2))
    })
}
