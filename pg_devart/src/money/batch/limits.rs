//! The budgets and services of a batch: locked together, changed in memory, and written once.

use std::collections::BTreeMap;

use devart_core::candidate::Budget;
use devart_core::status::BudgetScope;
use pgrx::datum::Uuid;
use rust_decimal::Decimal;

use crate::money::candidate::{self, Candidate};
use crate::money::take::Deltas;
use crate::money::usd;
use crate::pg::spi::{Row, Session, statement};
use crate::row_reader::RowReader;

statement!(
    LOCK_BUDGETS,
    include_str!("lock_budgets.sql"),
    [UUIDARRAYOID]
);
statement!(
    LOCK_SERVICES,
    include_str!("lock_services.sql"),
    [UUIDARRAYOID]
);
statement!(
    WRITE_BUDGETS,
    "update devart.budgets b
     set spent_usd = $2[array_position($1, b.id)], held_usd = $3[array_position($1, b.id)]
     where b.id = any ($1)",
    [UUIDARRAYOID, NUMERICARRAYOID, NUMERICARRAYOID]
);
statement!(
    WRITE_SERVICES,
    "update devart.service_registry s
     set spent_usd = $2[array_position($1, s.id)], held_usd = $3[array_position($1, s.id)]
     where s.id = any ($1)",
    [UUIDARRAYOID, NUMERICARRAYOID, NUMERICARRAYOID]
);

/// A locked budget or service.
pub struct Limit {
    /// The limit's state, including the amounts that the batch has added so far.
    pub standing: Candidate,
    scope: BudgetScope,
    pub window_id: Uuid,
    /// Whether an approver has raised the limit for a task.
    pub is_raised: bool,
    is_changed: bool,
}

impl Limit {
    fn read(row: &Row) -> Self {
        let mut columns = RowReader::of(row);
        Limit {
            standing: candidate::read(&mut columns),
            scope: columns.label(),
            window_id: columns.required(),
            is_raised: columns.required(),
            is_changed: false,
        }
    }

    pub fn as_budget(&self) -> Budget<Uuid> {
        Budget {
            id: self.standing.id,
            scope: self.scope,
            hard_limit: self.standing.limit.is_some(),
            limit: self.standing.limit.unwrap_or_default(),
            used: self.standing.spent + self.standing.held,
        }
    }
}

/// All limits of a batch, by id. Deleted limits are omitted.
pub struct Limits {
    pub budgets: BTreeMap<Uuid, Limit>,
    pub services: BTreeMap<Uuid, Limit>,
}

impl Limits {
    /// Locks the budgets and then the services. Ids may repeat.
    pub fn lock(session: &Session, budget_ids: Vec<Uuid>, service_ids: Vec<Uuid>) -> Self {
        let wanted = [(&LOCK_BUDGETS, budget_ids), (&LOCK_SERVICES, service_ids)];
        let [budgets, services] = wanted.map(|(lock, ids)| {
            if ids.is_empty() {
                return BTreeMap::new();
            }
            let rows = lock.with(|statement| statement.rows(session, &[ids.into()]));
            let limits = rows.iter().map(|row| Limit::read(&row));
            limits.map(|limit| (limit.standing.id, limit)).collect()
        });
        Limits { budgets, services }
    }

    /// Adds to a service and to budgets, in memory.
    pub fn add(&mut self, service_id: Uuid, budget_ids: &[Uuid], deltas: Deltas) {
        let add = |limit: Option<&mut Limit>| {
            let limit = limit.expect("the limit was checked");
            limit.standing.spent += deltas.spent;
            limit.standing.held += deltas.held;
            limit.is_changed = true;
        };
        add(self.services.get_mut(&service_id));
        for id in budget_ids {
            add(self.budgets.get_mut(id));
        }
    }

    /// Writes the limits that have changed, and returns them. Nothing else in the transaction may
    /// have changed them since they were locked.
    pub fn write(self, session: &Session) -> Vec<Limit> {
        let mut written = Vec::new();
        for (write, limits) in [
            (&WRITE_BUDGETS, self.budgets),
            (&WRITE_SERVICES, self.services),
        ] {
            let changed: Vec<Limit> = limits.into_values().filter(|it| it.is_changed).collect();
            if changed.is_empty() {
                continue;
            }
            let ids: Vec<Uuid> = changed.iter().map(|it| it.standing.id).collect();
            let amounts = |of: fn(&Candidate) -> Decimal| -> Vec<_> {
                let standings = changed.iter().map(|it| &it.standing);
                standings.map(of).map(usd::datum).collect()
            };
            let (spent, held) = (amounts(|it| it.spent), amounts(|it| it.held));
            write.with(|it| it.rows(session, &[ids.into(), spent.into(), held.into()]));
            written.extend(changed);
        }
        written
    }
}
