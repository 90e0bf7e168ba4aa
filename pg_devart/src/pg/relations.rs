//! Tables, indexes and sequences by name. A session keeps what it found until any relation changes.

use std::cell::Cell;
use std::ffi::{CStr, c_char};

use pgrx::prelude::*;

use crate::pg::cached;
use crate::pg::memo::Memo;

thread_local! {
    /// By the addresses of the schema's name and the relation's.
    static FOUND: Memo<[*const c_char; 2], pg_sys::Oid> = const { Memo::new() };
    /// [`cached::changes`] when they were found.
    static AS_OF: Cell<u64> = const { Cell::new(0) };
}

/// The relation's OID, if there is one of this name.
pub fn find(schema: &'static CStr, name: &'static CStr) -> Option<pg_sys::Oid> {
    let changes = cached::changes();
    if AS_OF.replace(changes) != changes {
        FOUND.with(Memo::clear);
    }
    let key = [schema.as_ptr(), name.as_ptr()];
    FOUND.with(|found| found.get(&key)).or_else(|| {
        // A change that is announced during the look-up clears this at the next call.
        let oid = look_up(schema, name)?;
        FOUND.with(|found| found.keep(key, oid));
        Some(oid)
    })
}

/// The same of one that must be there. Raises 42P01.
pub fn oid(schema: &'static CStr, name: &'static CStr) -> pg_sys::Oid {
    find(schema, name).unwrap_or_else(|| {
        let message = format!("relation {name:?} does not exist in {schema:?}");
        ereport!(ERROR, PgSqlErrorCode::ERRCODE_UNDEFINED_TABLE, message);
    })
}

fn look_up(schema: &CStr, name: &CStr) -> Option<pg_sys::Oid> {
    // SAFETY: look-ups in the catalog's caches.
    let oid = unsafe {
        let namespace = pg_sys::get_namespace_oid(schema.as_ptr(), false);
        pg_sys::get_relname_relid(name.as_ptr(), namespace)
    };
    (oid != pg_sys::InvalidOid).then_some(oid)
}
