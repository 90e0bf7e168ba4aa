//! Lets one row trigger do the work of several: it learns which columns a statement sets, and calls
//! trigger functions that are written in SQL.

use std::ffi::CStr;

use pgrx::prelude::*;

use crate::pg::new_row::NewRow;
use crate::pg::{columns, relations};

/// The columns in the SET clause of an update.
pub struct SetColumns<'t>(Vec<&'t CStr>);

impl<'t> SetColumns<'t> {
    /// Reads them in a BEFORE UPDATE trigger.
    pub fn of(trigger: &'t PgTrigger) -> Self {
        let data = trigger.trigger_data();
        let (mut names, mut member) = (Vec::new(), -1);
        // SAFETY: the set has numbers of this table's columns, offset so that none is negative. The
        // table is open while the trigger runs.
        unsafe {
            loop {
                member = pg_sys::bms_next_member(data.tg_updatedcols, member);
                if member < 0 {
                    return SetColumns(names);
                }
                let number = member + pg_sys::FirstLowInvalidHeapAttributeNumber;
                let column = columns::attribute((*data.tg_relation).rd_att, number);
                names.push(CStr::from_ptr((*column).attname.data.as_ptr()));
            }
        }
    }

    pub fn has_any(&self, columns: &[&CStr]) -> bool {
        columns.iter().any(|it| self.0.contains(it))
    }
}

/// Passes the row through a BEFORE trigger function of `devart_private`, which must return a row.
pub fn before(trigger: &PgTrigger, function: &CStr, row: &mut NewRow) {
    row.apply();
    let returned = call(trigger, function, row.tuple());
    assert!(!returned.is_null(), "{function:?} returned no row");
    row.replace_tuple(returned);
}

/// Calls an AFTER trigger function of `devart_private`.
pub fn after(trigger: &PgTrigger, function: &CStr) {
    call(trigger, function, trigger.trigger_data().tg_newtuple);
}

fn call(trigger: &PgTrigger, function: &CStr, new: pg_sys::HeapTuple) -> pg_sys::HeapTuple {
    let mut data = *trigger.trigger_data();
    data.tg_newtuple = new;
    let mut info = pg_sys::FmgrInfo::default();
    // SAFETY: this is the calling convention of triggers: no arguments, and the trigger's data as
    // the context. All of it outlives the call, and the boundary turns an error into a panic.
    unsafe {
        pg_sys::fmgr_info(oid_of(function), &raw mut info);
        let address = info.fn_addr.expect("fmgr_info sets the address");
        let mut call = pg_sys::FunctionCallInfoBaseData {
            flinfo: &raw mut info,
            context: (&raw mut data).cast(),
            ..Default::default()
        };
        pg_sys::ffi::pg_guard_ffi_boundary(|| address(&raw mut call)).cast_mut_ptr()
    }
}

/// As for any trigger, the current user needs no privilege on the function or its schema.
fn oid_of(function: &CStr) -> pg_sys::Oid {
    // SAFETY: look-ups in the catalog's caches.
    let oid = unsafe {
        pg_sys::GetSysCacheOid(
            pg_sys::SysCacheIdentifier::PROCNAMEARGSNSP as _,
            pg_sys::Anum_pg_proc_oid as pg_sys::AttrNumber,
            function.as_ptr().into(),
            pg_sys::buildoidvector(std::ptr::null(), 0).into(),
            pg_sys::get_namespace_oid(c"devart_private".as_ptr(), false).into(),
            pg_sys::Datum::null(),
        )
    };
    if oid == pg_sys::InvalidOid {
        relations::refuse_older_schema(&format!("function {function:?} does not exist"));
    }
    oid
}
