//! Labels of enumerated types. A value of such a type is the OID of its label.

use std::ffi::{CStr, c_char};
use std::fmt::Display;
use std::rc::Rc;
use std::str::FromStr;

use pgrx::datum::{Datum, UnboxDatum};
use pgrx::enum_helper::lookup_enum_by_oid;
use pgrx::prelude::*;

use crate::pg::memo::Memo;

// These caches need no invalidation: labels cannot be dropped, and devart never renames its own.
thread_local! {
    /// By type, and by the address of the label.
    static OIDS: Memo<(pg_sys::Oid, *const c_char), pg_sys::Oid> = const { Memo::new() };
    static NAMES: Memo<pg_sys::Oid, Rc<str>> = const { Memo::new() };
}

/// The value for a label of the type `enumeration`.
pub fn oid(enumeration: pg_sys::Oid, label: &'static CStr) -> pg_sys::Oid {
    OIDS.with(|oids| {
        oids.get_or((enumeration, label.as_ptr()), || {
            look_up(enumeration, label)
        })
    })
}

fn look_up(enumeration: pg_sys::Oid, label: &CStr) -> pg_sys::Oid {
    // SAFETY: a look-up in the catalog's cache, whose entry is released after use.
    unsafe {
        let entry = pg_sys::SearchSysCache2(
            pg_sys::SysCacheIdentifier::ENUMTYPOIDNAME as _,
            enumeration.into(),
            label.as_ptr().into(),
        );
        assert!(!entry.is_null(), "the type has no label {label:?}");
        let oid = (*pg_sys::GETSTRUCT!(entry)
            .get()
            .cast::<pg_sys::FormData_pg_enum>())
        .oid;
        pg_sys::ReleaseSysCache(entry);
        oid
    }
}

/// A value of an enumerated type: the OID of its label.
#[derive(PartialEq, Eq, Clone, Copy)]
pub struct Label(pub pg_sys::Oid);

impl Label {
    /// The label itself.
    pub fn name(self) -> String {
        lookup_enum_by_oid(self.0).0
    }

    /// Parses the label into its Rust enum.
    pub fn parse<T: FromStr<Err: Display>>(self) -> T {
        let name = NAMES.with(|names| names.get_or(self.0, || self.name().into()));
        name.parse().unwrap_or_else(|error| panic!("{error}"))
    }
}

impl FromDatum for Label {
    unsafe fn from_polymorphic_datum(
        datum: pg_sys::Datum,
        is_null: bool,
        _type: pg_sys::Oid,
    ) -> Option<Self> {
        (!is_null).then(|| Label(pg_sys::Oid::from(datum.value() as u32)))
    }
}

impl IntoDatum for Label {
    fn into_datum(self) -> Option<pg_sys::Datum> {
        self.0.into_datum()
    }

    fn type_oid() -> pg_sys::Oid {
        pg_sys::ANYENUMOID
    }

    fn is_compatible_with(_other: pg_sys::Oid) -> bool {
        true
    }
}

unsafe impl UnboxDatum for Label {
    type As<'src> = Label;

    unsafe fn unbox<'src>(datum: Datum<'src>) -> Self::As<'src>
    where
        Self: 'src,
    {
        Label(pg_sys::Oid::from(datum.sans_lifetime().value() as u32))
    }
}
