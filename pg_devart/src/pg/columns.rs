//! Type-checked access to columns by name, for rows that are read or written without SPI.

use std::cell::RefCell;
use std::ffi::{CStr, c_char};

use pgrx::prelude::*;

use crate::pg::labels::Label;

/// A cached column lookup.
struct Known {
    row_type: pg_sys::Oid,
    column: *const c_char,
    /// The type that the Rust code expects. `found` is compatible with it.
    wanted: pg_sys::Oid,
    found: pg_sys::Oid,
    number: i32,
}

const BUCKETS: usize = 61;

thread_local! {
    /// Hashed by the address of the column name. Comparing a name with forty others costs more than
    /// reading the value.
    static KNOWN: RefCell<[Vec<Known>; BUCKETS]> =
        const { RefCell::new([const { Vec::new() }; BUCKETS]) };
}

/// Returns the 1-based number of a column whose type must match `T`.
///
/// Raises 42804 for a column of another type, whose values would be misinterpreted. Raises 55000
/// for a missing column, which means that the schema has not been migrated to match the library.
///
/// # Safety
/// The descriptor must be that of an open table.
pub unsafe fn number<T: IntoDatum>(descriptor: pg_sys::TupleDesc, column: &'static CStr) -> i32 {
    // SAFETY: the caller passes the descriptor of an open table.
    unsafe {
        let (row_type, wanted) = ((*descriptor).tdtypeid, T::type_oid());
        let is_this = |one: &&Known| {
            one.row_type == row_type && one.column == column.as_ptr() && one.wanted == wanted
        };
        let bucket = column.as_ptr().addr() % BUCKETS;
        let known = KNOWN.with_borrow(|known| {
            let one = known[bucket].iter().find(is_this);
            one.map(|one| (one.number, one.found))
        });
        // Recheck the cached entry, because the column may have been recreated or its type changed.
        if let Some((number, found)) = known
            && is_as_known(descriptor, number, column, found)
        {
            return number;
        }
        let number = pg_sys::SPI_fnumber(descriptor, column.as_ptr());
        if number <= 0 {
            let (table, column) = (name_of(row_type), column.to_string_lossy());
            super::relations::refuse_older_schema(&format!("{table} has no column {column}"));
        }
        let found = (*attribute(descriptor, number)).atttypid;
        refuse_unless_fits(row_type, column, wanted, found);
        KNOWN.with_borrow_mut(|known| {
            known[bucket].retain(|one| !is_this(&one));
            known[bucket].push(Known {
                row_type,
                column: column.as_ptr(),
                wanted,
                found,
                number,
            });
        });
        number
    }
}

unsafe fn is_as_known(
    descriptor: pg_sys::TupleDesc,
    number: i32,
    column: &CStr,
    found: pg_sys::Oid,
) -> bool {
    // SAFETY: the caller passes a valid descriptor, and the number is bounds-checked.
    unsafe {
        number <= (*descriptor).natts && {
            let attribute = attribute(descriptor, number);
            (*attribute).atttypid == found
                && CStr::from_ptr((*attribute).attname.data.as_ptr()) == column
        }
    }
}

/// Raises 42804, naming table and column.
fn refuse_unless_fits(
    row_type: pg_sys::Oid,
    column: &CStr,
    wanted: pg_sys::Oid,
    found: pg_sys::Oid,
) {
    if fits(wanted, found) {
        return;
    }
    let (table, column) = (name_of(row_type), column.to_string_lossy());
    let wanted = match is_label(wanted) {
        true => "an enumerated type".to_owned(),
        false => name_of(wanted),
    };
    ereport!(
        ERROR,
        PgSqlErrorCode::ERRCODE_DATATYPE_MISMATCH,
        format!(
            "column {column} of {table} is of type {}, not {wanted}",
            name_of(found)
        ),
        "Give the column the type that devart's SQL gives it."
    );
}

/// Whether the column type `found` has the same representation as `wanted`. A domain has that of
/// its base type, and enum values are OIDs.
fn fits(wanted: pg_sys::Oid, found: pg_sys::Oid) -> bool {
    // SAFETY: look-ups in the catalog's caches.
    let base = unsafe { pg_sys::getBaseType(found) };
    let is_text = wanted == pg_sys::TEXTOID && base == pg_sys::VARCHAROID;
    // SAFETY: as above.
    let is_enumerated = is_label(wanted) && unsafe { pg_sys::type_is_enum(base) };
    wanted == base || is_text || is_enumerated
}

fn is_label(wanted: pg_sys::Oid) -> bool {
    wanted == pg_sys::OIDOID || wanted == Label::type_oid()
}

fn name_of(sql_type: pg_sys::Oid) -> String {
    // SAFETY: format_type_be returns a zero-terminated string or raises an error.
    let name = unsafe { CStr::from_ptr(pg_sys::format_type_be(sql_type)) };
    name.to_string_lossy().into_owned()
}

/// Returns a column's entry in a tuple descriptor.
///
/// # Safety
/// The descriptor must have a column with this 1-based number.
pub unsafe fn attribute(
    descriptor: pg_sys::TupleDesc,
    number: i32,
) -> *mut pg_sys::FormData_pg_attribute {
    // SAFETY: the caller guarantees that the column exists.
    unsafe {
        #[cfg(any(feature = "pg15", feature = "pg16", feature = "pg17"))]
        return (*descriptor).attrs.as_mut_ptr().add(number as usize - 1);
        #[cfg(not(any(feature = "pg15", feature = "pg16", feature = "pg17")))]
        pg_sys::TupleDescAttr(descriptor, number - 1)
    }
}

/// The enumerated type of a column. Raises 42804 for a column of another type.
///
/// # Safety
/// The descriptor must be that of an open table.
pub unsafe fn enumeration_of(descriptor: pg_sys::TupleDesc, column: &'static CStr) -> pg_sys::Oid {
    // SAFETY: the caller passes the descriptor of an open table.
    unsafe {
        let number = number::<Label>(descriptor, column);
        pg_sys::getBaseType((*attribute(descriptor, number)).atttypid)
    }
}

/// The value of a column of the row in a slot, `None` for SQL null. Raises 42804 for a column of
/// another type.
///
/// # Safety
/// The slot must hold a row of an open table.
pub unsafe fn get<T: FromDatum + IntoDatum>(
    slot: *mut pg_sys::TupleTableSlot,
    column: &'static CStr,
) -> Option<T> {
    let mut is_null = false;
    // SAFETY: the caller guarantees that the slot holds a row of an open table.
    unsafe {
        let number = number::<T>((*slot).tts_tupleDescriptor, column);
        let datum = pg_sys::slot_getattr(slot, number, &mut is_null);
        T::from_datum(datum, is_null)
    }
}
