//! Looks up tables, indexes and sequences by name. A session caches the OIDs until any relation
//! changes.

use std::cell::Cell;
use std::ffi::{CStr, c_char};

use pgrx::prelude::*;

use crate::pg::cached;
use crate::pg::memo::Memo;

thread_local! {
    /// Keyed by the addresses of the schema name and the relation name.
    static FOUND: Memo<[*const c_char; 2], pg_sys::Oid> = const { Memo::new() };
    /// The value of [`cached::changes`] for which `FOUND` is valid.
    static AS_OF: Cell<u64> = const { Cell::new(0) };
}

/// The relation's OID, if there is one of this name.
fn find(schema: &'static CStr, name: &'static CStr) -> Option<pg_sys::Oid> {
    let changes = cached::changes();
    if AS_OF.replace(changes) != changes {
        FOUND.with(Memo::clear);
    }
    let key = [schema.as_ptr(), name.as_ptr()];
    FOUND.with(|found| found.get(&key)).or_else(|| {
        // If an invalidation arrives during the lookup, the next call clears this entry.
        let oid = look_up(schema, name)?;
        FOUND.with(|found| found.keep(key, oid));
        Some(oid)
    })
}

/// Like `find`, but raises 55000 if the relation does not exist.
pub fn oid(schema: &'static CStr, name: &'static CStr) -> pg_sys::Oid {
    find(schema, name).unwrap_or_else(|| {
        refuse_older_schema(&format!("relation {name:?} does not exist in {schema:?}"))
    })
}

/// Raises 55000 for something that `devart migrate` has yet to create.
pub fn refuse_older_schema(symptom: &str) -> ! {
    ereport!(
        ERROR,
        PgSqlErrorCode::ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE,
        format!("{symptom}: the schema is older than pg_devart's library. Run devart migrate")
    );
}

fn look_up(schema: &CStr, name: &CStr) -> Option<pg_sys::Oid> {
    // SAFETY: look-ups in the catalog's caches.
    let oid = unsafe {
        let namespace = pg_sys::get_namespace_oid(schema.as_ptr(), false);
        pg_sys::get_relname_relid(name.as_ptr(), namespace)
    };
    (oid != pg_sys::InvalidOid).then_some(oid)
}
