//! A retry revokes the task's approved holds at commit (money/money_grants.sql). If the same
//! transaction then spends for a task, this module revokes them early so that they cannot be used.

use std::cell::Cell;

use crate::pg::clock;
use crate::pg::spi::{Session, statement};

statement!(VOID, "select devart_private.void_due_grants()", []);

thread_local! {
    /// The start time of this session's last transaction that retried a task.
    static RETRIED_IN: Cell<Option<i64>> = const { Cell::new(None) };
}

/// Notes that this transaction has retried a task.
pub fn note() {
    RETRIED_IN.set(Some(clock::transaction_start_us()));
}

/// Voids the grants of the tasks that this transaction has retried, if any.
pub fn void_grants(session: &Session) {
    if RETRIED_IN.get() == Some(clock::transaction_start_us()) {
        VOID.with(|statement| statement.rows(session, &[]).len());
    }
}
