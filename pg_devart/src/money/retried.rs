//! What people granted a task is void at the commit of its retry (352_money_grants.sql). A
//! transaction that goes on to spend for a task must not have that money meanwhile.

use std::cell::Cell;

use pgrx::pg_sys::{self, TransactionId};

use crate::pg::spi::{Session, statement};

statement!(VOID, "select devart_private.void_due_grants()", []);

thread_local! {
    /// The last transaction of this session that retried a task.
    static RETRIED_IN: Cell<Option<TransactionId>> = const { Cell::new(None) };
}

/// Notes that this transaction has retried a task.
pub fn note() {
    RETRIED_IN.set(Some(transaction()));
}

/// Voids the grants of the tasks that this transaction has retried, if any.
pub fn void_grants(session: &Session) {
    if RETRIED_IN.get() == Some(transaction()) {
        VOID.with(|statement| statement.rows(session, &[]).len());
    }
}

fn transaction() -> TransactionId {
    // SAFETY: reads a variable of this backend.
    unsafe { pg_sys::GetTopTransactionIdIfAny() }
}
