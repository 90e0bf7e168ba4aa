//! The customer, the conversation and the default budgets of new tasks. Most tasks have none, and
//! triggers of their own would cost each insert more than these checks.

use std::collections::BTreeMap;

use pgrx::datum::Uuid;
use pgrx::prelude::*;

use crate::pg::index::{Found, Index, Key};
use crate::pg::new_row::NewRow;
use crate::pg::spi::{self, Session, statement};
use crate::pg::transition::NewTableRow;

const PROJECTS: Index = Index {
    schema: c"devart",
    table: c"projects",
    name: c"projects_pkey",
};

statement!(
    ASSIGN,
    "select c.customer, c.concurrency_key
     from devart_private.customer_of_new_task($1, $2, $3, $4, $5, $6) c",
    [TEXTOID, TEXTOID, UUIDOID, UUIDOID, TEXTOID, INT4OID]
);
statement!(
    RECORD,
    "select devart_private.record_customer_task($1)",
    [UUIDOID]
);
statement!(
    CREATE_BUDGETS,
    "select devart_private.create_default_budgets($1)",
    [UUIDARRAYOID]
);

/// Gives a task the customer of its run or its parent, and the concurrency key of its
/// conversation. Returns whether it has a conversation.
pub fn assign(trigger: &PgTrigger, row: &mut NewRow) -> bool {
    let names = [c"customer", c"conversation"].map(|it| row.get::<String>(it));
    let above = [c"parent_task_id", c"workflow_run_id"].map(|it| row.get::<Uuid>(it));
    if names == [None, None] && above == [None, None] {
        return false;
    }
    let ([customer, conversation], [parent, run]) = (names, above);
    let arguments = [
        customer.into(),
        conversation.into(),
        parent.into(),
        run.into(),
        row.get::<String>(c"concurrency_key").into(),
        row.get::<i32>(c"concurrency_limit").into(),
    ];
    let (customer, key): (Option<String>, Option<String>) = spi::as_owner(trigger, || {
        spi::connect(|session| {
            let rows = ASSIGN.with(|statement| statement.rows(session, &arguments));
            let found = rows.first().expect("a function in FROM gives one row");
            (found.get(1), found.get(2))
        })
    });
    if let Some(customer) = customer {
        row.set(c"customer", customer);
    }
    let Some(key) = key else {
        return false;
    };
    row.set(c"concurrency_key", key);
    row.set(c"concurrency_limit", 1_i32);
    true
}

/// The tasks of one insert that have a customer or may need a budget.
#[derive(Default)]
pub struct NewTasks {
    with_customer: Vec<Uuid>,
    with_budget: Vec<Uuid>,
    /// The other tasks without a parent, by project.
    plain: BTreeMap<Uuid, Vec<Uuid>>,
}

impl NewTasks {
    pub fn add(&mut self, row: &NewTableRow) {
        let id: Uuid = row.required(c"id");
        let has_customer = row.get::<String>(c"customer").is_some();
        if has_customer || row.get::<String>(c"conversation").is_some() {
            self.with_customer.push(id);
        }
        if row.get::<Uuid>(c"parent_task_id").is_some() {
            return;
        }
        if has_customer || row.get::<Uuid>(c"replay_of").is_some() {
            self.with_budget.push(id);
        } else {
            let project = row.required(c"project_id");
            self.plain.entry(project).or_default().push(id);
        }
    }

    /// Records the tasks under their customers and conversations, in insertion order.
    pub fn record(&self, session: &Session) {
        for id in &self.with_customer {
            RECORD.with(|statement| statement.rows(session, &[(*id).into()]).len());
        }
    }

    pub fn create_budgets(mut self, session: &Session) {
        let has_default = |it: &Found| it.get::<AnyNumeric>(c"task_budget_usd").is_some();
        for (project, ids) in self.plain {
            if PROJECTS.first(session, &[Key::equals(project)], has_default) == Some(true) {
                self.with_budget.extend(ids);
            }
        }
        if !self.with_budget.is_empty() {
            CREATE_BUDGETS.with(|it| it.rows(session, &[self.with_budget.into()]).len());
        }
    }
}
