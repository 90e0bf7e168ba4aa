//! Checks that an index is usable for a direct scan. The planner makes the same checks and falls
//! back to another plan. A direct scan has no fallback, so it raises an error.

use std::ffi::CStr;

use pgrx::prelude::*;

use crate::pg::snapshot;

/// Raises 55000 if the index might not return all rows in order, and 40001 if it is too new for
/// this transaction's snapshot.
///
/// # Safety
/// The table and the index must be open.
pub unsafe fn check(table: pg_sys::Relation, index: pg_sys::Relation, keys: usize) {
    // SAFETY: the caller keeps both open, and the index's arrays have an entry for each key column.
    unsafe {
        let about = &*(*index).rd_index;
        if about.indrelid != (*table).rd_id {
            refuse(index, "belongs to another table");
        }
        if (*(*index).rd_rel).relkind != pg_sys::RELKIND_INDEX as i8
            || (*(*index).rd_rel).relam != pg_sys::BTREE_AM_OID
        {
            refuse(index, "is not a B-tree of one table");
        }
        if !(about.indisvalid && about.indisready && about.indislive) {
            refuse(index, "is not valid");
        }
        if (about.indnkeyatts as usize) < keys {
            refuse(index, "has too few columns");
        }
        for column in 0..keys {
            check_order(index, column);
        }
        if about.indcheckxmin {
            check_age(index);
        }
    }
}

unsafe fn check_order(index: pg_sys::Relation, column: usize) {
    // SAFETY: the index is open and has this column (see `check`).
    unsafe {
        if *(*index).rd_indoption.add(column) as u32 & pg_sys::INDOPTION_DESC != 0 {
            refuse(index, "is in descending order");
        }
        let collation = *(*index).rd_indcollation.add(column);
        if collation != pg_sys::InvalidOid && !pg_sys::get_collation_isdeterministic(collation) {
            refuse(index, "has a nondeterministic collation");
        }
    }
}

/// Rejects an index that is newer than the snapshot. It may lack row versions that were replaced
/// before it was built.
unsafe fn check_age(index: pg_sys::Relation) {
    // SAFETY: the index is open (see `check`).
    unsafe {
        let header = (*(*index).rd_indextuple).t_data;
        let made_by = pg_sys::HeapTupleHeaderGetXmin!(header).get().into();
        if snapshot::is_for_the_whole_transaction()
            && !pg_sys::TransactionIdPrecedes(made_by, pg_sys::TransactionXmin)
        {
            snapshot::refuse("could not serialize access due to a new index");
        }
    }
}

/// Raises 55000.
///
/// # Safety
/// The index must be open.
pub unsafe fn refuse(index: pg_sys::Relation, what: &str) -> ! {
    // SAFETY: the name is zero-terminated, within the open index.
    let name = unsafe { CStr::from_ptr((*(*index).rd_rel).relname.data.as_ptr()) };
    ereport!(
        ERROR,
        PgSqlErrorCode::ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE,
        format!("index {} {what}", name.to_string_lossy()),
        "Rebuild it: REINDEX, or drop it and create it as devart's SQL does."
    );
}
