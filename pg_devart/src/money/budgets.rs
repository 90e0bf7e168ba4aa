//! Budgets other than the service's own: those of the agent, task, run, user, key, customer and
//! project, and the total budget.

use devart_core::candidate::Budget;
use pgrx::datum::Uuid;
use rust_decimal::Decimal;

use super::payer::Payer;
use super::take::Deltas;
use super::usd;
use crate::pg::spi::{Row, Session, statement};
use crate::row_reader::RowReader;

statement!(
    APPLICABLE,
    "select devart_private.budgets_of($1, $2)",
    [UUIDOID, UUIDOID]
);
statement!(
    LOCK,
    include_str!("lock_budgets.sql"),
    [UUIDARRAYOID, BOOLOID]
);
statement!(
    TAKE,
    include_str!("take_budgets.sql"),
    [UUIDARRAYOID, NUMERICOID, NUMERICOID]
);
statement!(
    REACHED,
    "select devart_private.budget_reached($1)",
    [UUIDOID]
);

/// The limits that apply to a payer, locked in the order of their ids.
#[derive(Debug, Clone, Default)]
pub struct Budgets {
    pub limits: Vec<Budget<Uuid>>,
    /// Their open windows.
    pub window_ids: Vec<Uuid>,
}

impl Budgets {
    /// Locks the limits that apply. Returns `None` if `may_wait` is false and another transaction
    /// has locked one of them.
    pub fn lock(session: &Session, payer: &Payer, may_wait: bool) -> Option<Self> {
        let ids = applicable(session, payer);
        let locked = Self::lock_these(session, &ids, may_wait);
        (locked.limits.len() == ids.len() || may_wait).then_some(locked)
    }

    /// Rereads the limits, which are already locked.
    pub fn again(&self, session: &Session) -> Self {
        Self::lock_these(session, &self.ids(), true)
    }

    fn lock_these(session: &Session, ids: &[Uuid], may_wait: bool) -> Self {
        if ids.is_empty() {
            return Budgets::default();
        }
        LOCK.with(|statement| {
            let rows = statement.rows(session, &[ids.to_vec().into(), may_wait.into()]);
            let (limits, window_ids) = rows.iter().map(|row| read(&row)).unzip();
            Budgets { limits, window_ids }
        })
    }

    pub fn ids(&self) -> Vec<Uuid> {
        self.limits.iter().map(|budget| budget.id).collect()
    }

    /// Adds `amount` to each limit's used total, in memory only.
    pub fn after(mut self, amount: Decimal) -> Self {
        for budget in &mut self.limits {
            budget.used += amount;
        }
        self
    }

    /// Adds to the spent and held amounts, and sends alerts for any thresholds crossed.
    pub fn take(&self, session: &Session, deltas: Deltas) {
        if self.limits.is_empty() {
            return;
        }
        let reached: Vec<Uuid> = TAKE.with(|statement| {
            let arguments = [
                self.ids().into(),
                usd::datum(deltas.spent).into(),
                usd::datum(deltas.held).into(),
            ];
            let rows = statement.rows(session, &arguments);
            rows.iter()
                .filter(|row| row.required(2))
                .map(|row| row.required(1))
                .collect()
        });
        reached
            .into_iter()
            .for_each(|id| self::reached(session, id));
    }
}

/// Sends alerts for the thresholds that the budget has reached. The budget must be locked.
pub fn reached(session: &Session, budget_id: Uuid) {
    REACHED.with(|statement| statement.rows(session, &[budget_id.into()]));
}

/// Reads a limit and its open window, in the column order of lock_budgets.sql.
fn read(row: &Row) -> (Budget<Uuid>, Uuid) {
    let mut columns = RowReader::of(row);
    let limit = Budget {
        id: columns.required(),
        scope: columns.label(),
        hard_limit: columns.required(),
        limit: usd::required(&mut columns),
        used: usd::required(&mut columns),
    };
    (limit, columns.required())
}

fn applicable(session: &Session, payer: &Payer) -> Vec<Uuid> {
    APPLICABLE.with(|statement| {
        let rows = statement.rows(session, &[payer.id().into(), payer.subject_id().into()]);
        rows.first().expect("a function gives a row").required(1)
    })
}
