//! A weak table lock that is cheap and does not conflict with itself.

use pgrx::prelude::*;

use crate::pg::index::Index;

/// Takes a ROW SHARE lock on the table of `index` until the transaction ends.
///
/// This waits for any holder of an EXCLUSIVE lock. That transaction's changes are then reflected in
/// the session's caches, because Postgres processes invalidation messages with each new lock.
pub fn row_share(index: &Index) {
    let table = index.table_oid();
    // SAFETY: a transaction is running. At worst, the call raises an error.
    unsafe { pg_sys::LockRelationOid(table, pg_sys::RowShareLock as i32) };
}
