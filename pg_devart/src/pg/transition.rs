//! Reads a trigger's transition table without an SQL statement.

use std::ffi::CStr;

use pgrx::prelude::*;

use crate::pg::columns;

/// The rows may be read again.
const REWIND: i32 = pg_sys::EXEC_FLAG_REWIND as i32;

/// Applies `read` to each row of a statement trigger's NEW transition table.
pub fn read_new<T>(trigger: &PgTrigger, mut read: impl FnMut(&NewTableRow) -> T) -> Vec<T> {
    let data = trigger.trigger_data();
    let rows = data.tg_newtable;
    assert!(!rows.is_null(), "the trigger has no table of new rows");
    // SAFETY: the table and the tuplestore are open while the trigger runs. Other readers use their
    // own read pointers.
    unsafe {
        let pointer = pg_sys::tuplestore_alloc_read_pointer(rows, REWIND);
        pg_sys::tuplestore_select_read_pointer(rows, pointer);
        pg_sys::tuplestore_rescan(rows);
        let slot = pg_sys::MakeSingleTupleTableSlot(
            (*data.tg_relation).rd_att,
            &raw const pg_sys::TTSOpsMinimalTuple,
        );
        let mut all = Vec::new();
        while pg_sys::tuplestore_gettupleslot(rows, true, false, slot) {
            all.push(read(&NewTableRow { slot }));
        }
        pg_sys::ExecDropSingleTupleTableSlot(slot);
        all
    }
}

/// A row of a transition table.
pub struct NewTableRow {
    slot: *mut pg_sys::TupleTableSlot,
}

impl NewTableRow {
    /// The value of a column, `None` for SQL null. Raises 42804 for a column of another type.
    pub fn get<T: FromDatum + IntoDatum>(&self, column: &'static CStr) -> Option<T> {
        // SAFETY: the slot holds a row of the trigger's table.
        unsafe { columns::get(self.slot, column) }
    }

    /// The value of a column that is never null.
    pub fn required<T: FromDatum + IntoDatum>(&self, column: &'static CStr) -> T {
        self.get(column)
            .unwrap_or_else(|| panic!("{column:?} is null"))
    }
}
